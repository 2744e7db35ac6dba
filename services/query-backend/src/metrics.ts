import { buckets, counter, gauge, histogram, type MetricRegistry } from "@hearth/telemetry";

export type QueryBackendMetrics = ReturnType<typeof queryBackendMetrics>;

/** Defines the query backend's metrics. Their names are exported with the prefix `pyroscope_`. */
export function queryBackendMetrics(registry: MetricRegistry) {
  return registry.define({
    runningLeaves: gauge("query_backend_inflight_reads", "Reads that are running."),
    threads: gauge("query_backend_threads", "Query threads that are running."),
    cacheBytes: gauge("query_backend_cache_bytes", "Memory of the caches of all query threads."),
    refusedLeaves: counter(
      "query_backend_refused_reads_total",
      "Reads refused because too many were running.",
    ),
    leafSeconds: histogram(
      "query_backend_read_duration_seconds",
      "Duration of a read, by outcome.",
      buckets.storeSeconds,
      ["status"],
    ),
    fetchedBytes: counter(
      "query_backend_fetched_bytes_total",
      "Bytes read from object storage. Cache hits do not count.",
    ),
  });
}
