/** Says what a view lacks if the server has preferred another profiler's data to eBPF. */
export const OMITTED_EBPF =
  "eBPF profiles are left out where an SDK or the scraper records the same program, so that nothing counts twice.";

/** This filter shows the eBPF profiles that were left out. */
export const EBPF_FILTER = 'profiler="ebpf"';
