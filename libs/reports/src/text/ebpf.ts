/** The note for a result from which the server has removed duplicate eBPF profiles. */
export const OMITTED_EBPF =
  "eBPF profiles are left out where an SDK or the scraper records the same program, so that nothing counts twice.";

/** This filter shows the eBPF profiles that were left out. */
export const EBPF_FILTER = 'profiler="ebpf"';
