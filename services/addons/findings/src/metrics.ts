import { counter, gauge, type MetricRegistry } from "@hearth/telemetry";

export type CheckMetrics = ReturnType<typeof checkMetrics>;
export type MonitorMetrics = ReturnType<typeof monitorMetrics>;

/**
 * Defines the metrics of the checks for regressions, which run only in a process with a query
 * frontend.
 */
export function checkMetrics(registry: MetricRegistry) {
  return registry.define({
    checks: counter(
      "query_frontend_regression_checks_total",
      "Checks for regressions, by type (release, step, recovery, drift, scan or anomaly) and result (success or failure).",
      ["type", "result"],
    ),
  });
}

/**
 * Defines the metrics of the monitor, which has the checks run periodically and sends alerts. Their
 * names are exported with the prefix `pyroscope_`.
 */
export function monitorMetrics(registry: MetricRegistry) {
  return registry.define({
    serviceChange: gauge(
      "service_change_ratio",
      "How much more a service needs for the same work, or how much its live heap has grown through a leak: 0.46 means 46% more. The version is the release that is responsible.",
      ["tenant", "service_name", "profile_type", "version"],
    ),
    changeChecks: counter(
      "query_frontend_change_checks_total",
      "Attempts to refresh or to read the findings of a tenant, by result: success or failure.",
      ["result"],
    ),
    alertsSent: counter(
      "alerts_sent_total",
      "Alerts that an Alertmanager accepted, including repetitions and resolutions.",
      ["alertmanager"],
    ),
    alertsFailed: counter("alerts_failed_total", "Alerts that could not be sent to an Alertmanager.", [
      "alertmanager",
    ]),
  });
}
