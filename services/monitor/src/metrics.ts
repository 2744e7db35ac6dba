import { counter, gauge, type MetricRegistry } from "@hearth/telemetry";

export type MonitorMetrics = ReturnType<typeof monitorMetrics>;

/** Defines the monitor's metrics. Their names are exported with the prefix `pyroscope_`. */
export function monitorMetrics(registry: MetricRegistry) {
  return registry.define({
    serviceChange: gauge(
      "service_change_ratio",
      "Lasting change of a service in the last six hours: 0.46 means 46% more. The version is the release that explains the change.",
      ["tenant", "service_name", "profile_type", "version"],
    ),
    changeChecks: counter(
      "query_frontend_change_checks_total",
      "Checks for lasting changes, by result: success or failure.",
      ["result"],
    ),
  });
}
