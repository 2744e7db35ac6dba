import { counter, type MetricRegistry } from "@hearth/telemetry";

/** Defines the self-profiler's metrics. Their names are exported with the prefix `pyroscope_`. */
export function selfProfilerMetrics(registry: MetricRegistry) {
  return registry.define({
    pushes: counter(
      "self_profiling_pushes_total",
      "Profiles of this process that it tried to store, by result: success or failure.",
      ["result"],
    ),
  });
}
