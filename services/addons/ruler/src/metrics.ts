import { counter, gauge, type MetricRegistry } from "@hearth/telemetry";

export type RulerMetrics = ReturnType<typeof rulerMetrics>;

/** Defines the ruler's metrics. Their names are exported with the prefix `pyroscope_`. */
export function rulerMetrics(registry: MetricRegistry) {
  const metrics = registry.define({
    evaluations: counter(
      "ruler_evaluations_total",
      "Attempts to evaluate one window of one recording rule, by result: success or failure.",
      ["result"],
    ),
    requests: counter(
      "ruler_remote_write_requests_total",
      "Remote write requests, by result: accepted, rejected, or failed and to be retried.",
      ["result"],
    ),
    sentSamples: counter("ruler_sent_samples_total", "Samples that the receiver has accepted."),
    missedWindows: counter(
      "ruler_missed_windows_total",
      "Windows of recording rules that were skipped, by reason: too_old, rejected by the receiver, or invalid, as when a rule exceeds a limit.",
      ["reason"],
    ),
    lateWindows: counter(
      "ruler_late_windows_total",
      "Windows of recording rules whose samples are too low, because profiles arrived after the evaluation.",
    ),
    lag: gauge(
      "ruler_lag_seconds",
      "For how long the most overdue window of any recording rule has been waiting to be evaluated or delivered.",
    ),
    tenants: gauge("ruler_tenants", "Tenants that have recording rules."),
  });
  // Without a first value of 0, `increase` would miss the first event.
  for (const result of ["success", "failure"]) metrics.evaluations.inc({ result }, 0);
  for (const result of ["accepted", "rejected", "failed"]) metrics.requests.inc({ result }, 0);
  for (const reason of ["too_old", "rejected", "invalid"]) metrics.missedWindows.inc({ reason }, 0);
  return metrics;
}
