import { counter, gauge, histogram, linearBuckets, type MetricRegistry } from "@hearth/telemetry";

export type QueryFrontendMetrics = ReturnType<typeof queryFrontendMetrics>;

/** Defines the query frontend's metrics. Their names are exported with the prefix `pyroscope_`. */
export function queryFrontendMetrics(registry: MetricRegistry) {
  return registry.define({
    queries: counter(
      "query_frontend_queries_total",
      "Queries on all protocols, by status: success, cancel, or the name of the gRPC code.",
      ["tenant", "status"],
    ),
    querySeconds: counter("query_frontend_query_seconds_total", "Total duration of queries.", ["tenant"]),
    fetchedBytes: counter(
      "query_frontend_fetched_bytes_total",
      "Bytes read for queries, by source: object_storage (read by query backends) or metastore (block metadata from another process).",
      ["tenant", "kind"],
    ),
    estimationAccuracy: histogram(
      "query_frontend_estimation_accuracy_ratio",
      "Ratio of planned to fetched bytes of a query.",
      linearBuckets({ start: 0.25, step: 0.25, count: 16 }),
    ),
    corruptBlocks: gauge(
      "query_frontend_corrupt_blocks",
      "Blocks that queries could not read within the last hour; /corrupt-blocks lists them.",
    ),
    incompleteQueries: counter(
      "query_frontend_incomplete_queries_total",
      "Queries that omitted data because a block is corrupt or missing.",
    ),
    mergeSeconds: histogram(
      "query_frontend_merge_duration_seconds",
      "Time to merge, truncate and encode a response, by thread: main or worker.",
      [0.001, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10],
      ["place"],
    ),
  });
}
