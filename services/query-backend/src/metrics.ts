import type { SymbolizationUsage } from "@hearth/proto/hearth/query/v1";
import { buckets, counter, gauge, histogram, type MetricRegistry } from "@hearth/telemetry";

export type QueryBackendMetrics = ReturnType<typeof queryBackendMetrics>;

/**
 * Defines the query backend's metrics. Their names are exported with the prefix `pyroscope_`. A
 * leaf, or read, is the part of a query that one backend call handles.
 */
export function queryBackendMetrics(registry: MetricRegistry) {
  return registry.define({
    runningLeaves: gauge("query_backend_inflight_reads", "Reads that are running."),
    threads: gauge("query_backend_threads", "Query threads that are running."),
    cacheBytes: gauge("query_backend_cache_bytes", "Memory of the caches of all query threads."),
    rejectedLeaves: counter(
      "query_backend_rejected_reads_total",
      "Reads rejected because too many were running.",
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
    symbolizationSeconds: histogram(
      "debug_symbol_resolution_duration_seconds",
      "Time that a read spent on naming native frames. Cached results do not count.",
      buckets.storeSeconds,
    ),
    symbolizationErrors: counter(
      "debug_symbol_resolution_errors_total",
      "Failures to name native frames, by cause.",
      ["error_type"],
    ),
    indexPages: counter(
      "symbolizer_cache_operations_total",
      "Pages of debug indexes that queries needed, by whether they were cached.",
      ["cache_type", "operation", "status"],
    ),
  });
}

export function countSymbolization(metrics: QueryBackendMetrics, usage: SymbolizationUsage): void {
  if (usage.seconds > 0) metrics.symbolizationSeconds.observe(usage.seconds);
  metrics.symbolizationErrors.inc({ error_type: "limit" }, usage.limitErrors);
  metrics.symbolizationErrors.inc({ error_type: "storage" }, usage.readErrors);
  const pages = { cache_type: "memory", operation: "get" };
  metrics.indexPages.inc({ ...pages, status: "hit" }, usage.pages - usage.loadedPages);
  metrics.indexPages.inc({ ...pages, status: "miss" }, usage.loadedPages);
}
