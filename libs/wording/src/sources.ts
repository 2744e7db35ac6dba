/**
 * The `Accept` header of the UI, the command and MCP. Without its options, the server would hide
 * labels with dots, and count a program twice if an eBPF profiler records it besides its SDK.
 */
export const CLIENT_ACCEPT = "*/*; allow-utf8-labelnames=true; prefer-sdk=true";

/** Says what a view lacks if the server has preferred one source to another. */
export const OMITTED_EBPF =
  "eBPF profiles are left out where an SDK or the scraper records the same program, so that nothing counts twice.";

/** This filter shows the eBPF profiles that were left out. */
export const EBPF_FILTER = 'profiler="ebpf"';
