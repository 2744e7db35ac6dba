import { buckets, counter, gauge, histogram, type MetricRegistry } from "@hearth/telemetry";

export type DebugInfoMetrics = ReturnType<typeof debugInfoMetrics>;

export function debugInfoMetrics(registry: MetricRegistry) {
  return registry.define({
    debuginfodSeconds: histogram(
      "symbolizer_debuginfod_request_duration_seconds",
      "Duration of a request to debuginfod, with storing the file, by outcome.",
      buckets.storeSeconds,
      ["status"],
    ),
    offers: counter(
      "debuginfo_offers_total",
      "Files that clients offered to upload, by the response they got.",
      ["outcome"],
    ),
    uploads: counter("debuginfo_uploads_total", "Uploads of debug information, by outcome.", ["outcome"]),
    receivedBytes: counter(
      "debuginfo_received_bytes_total",
      "Bytes of debug information received, including those of rejected files.",
    ),
    running: gauge("debuginfo_uploads_current", "Files that are being received."),
    markFailures: counter(
      "debuginfo_mark_failures_total",
      "Failures to record in the bucket that a binary is still in use.",
    ),
  });
}
