/**
 * The `Accept` header of the UI, the command and MCP. Without its options, the server would hide
 * labels with dots, and count a program twice if an eBPF profiler records it besides its SDK.
 */
export const CLIENT_ACCEPT = "*/*; allow-utf8-labelnames=true; prefer-sdk=true";
