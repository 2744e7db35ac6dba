/**
 * The `Accept` header of the UI, the CLI and MCP. Without its options, the server would hide labels
 * with dots, count a program twice if an eBPF profiler records it besides its SDK, and add up the
 * instances in the chart of a gauge.
 */
export const CLIENT_ACCEPT = "*/*; allow-utf8-labelnames=true; prefer-sdk=true; hearth-charts=true";
