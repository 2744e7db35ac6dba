import type { Dashboard, Panel } from "./model.ts";
import { percentiles, perProcess, QUERY_ROUTES, quantile, rate, series } from "./promql.ts";

const durations = series("pyroscope_request_duration_seconds_bucket", QUERY_ROUTES);

export const queryLatency: Panel = {
  title: "Query latency",
  shows: "The time until a client's query is served.",
  normal: "It is a few seconds at most. Queries over weeks take longer.",
  action: "Find the slow step under Steps of a query, on the dashboard Read path.",
  unit: "seconds",
  whenEmpty: "No queries",
  queries: percentiles(durations),
};

export const readPath: Dashboard = {
  name: "read-path",
  title: "Read path",
  description: "Follows queries through the query frontends and backends.",
  rows: {
    Queries: [
      {
        title: "Queries by status",
        shows: "The queries on all protocols, including those that Hearth's own services make.",
        normal:
          "Most end in `success`. `cancel` means that the client left, and `InvalidArgument` is its fault.",
        action: "Read the log of a query frontend, and check whether backends ran out of memory.",
        unit: "perSecond",
        whenEmpty: "No queries",
        queries: { "{{status}}": rate(series("pyroscope_query_frontend_queries_total"), "status") },
      },
      {
        title: "Requests by status",
        shows: "The queries of clients, by HTTP status. gRPC reports even errors with 200.",
        normal: "All have the status 200, apart from an occasional 400 or 499.",
        action: "For 5xx, read the log of a query frontend. 401 and 403 mean that a client's token is wrong.",
        unit: "perSecond",
        whenEmpty: "No queries",
        queries: {
          "{{status_code}}": rate(
            series("pyroscope_request_duration_seconds_count", QUERY_ROUTES),
            "status_code",
          ),
        },
      },
      queryLatency,
      {
        title: "Latency by method",
        shows: "The 99th percentile of the duration of each kind of query.",
        normal: "Flame graphs and comparisons take the longest, and label lookups are fast.",
        action: "If all are slow, check compaction and the bucket. If one is, narrow its range or selector.",
        unit: "seconds",
        whenEmpty: "No queries",
        queries: { "{{route}}": quantile(0.99, durations, "route") },
      },
    ],
    Backends: [
      {
        title: "Steps of a query",
        shows: "The 99th percentile of the time to read blocks in a backend, and to merge the results.",
        normal: "Reading takes the longest.",
        action:
          "For slow reads, check the bucket and add backends. For slow merges, give frontends more CPU.",
        unit: "seconds",
        whenEmpty: "No queries",
        queries: {
          read: quantile(0.99, series("pyroscope_query_backend_read_duration_seconds_bucket")),
          merge: quantile(0.99, series("pyroscope_query_frontend_merge_duration_seconds_bucket")),
        },
      },
      {
        title: "Data read",
        shows: "The data that queries fetch from the bucket and from the metastore. Cache hits do not count.",
        normal: "It rises with new queries, and repeated ones add little.",
        action: "The dashboard Tenants shows who reads the most.",
        unit: "bytesPerSecond",
        whenEmpty: "No queries",
        queries: { "{{kind}}": rate(series("pyroscope_query_frontend_fetched_bytes_total"), "kind") },
      },
      {
        title: "Running reads",
        shows: "The reads that run or wait in each backend. A large query is divided into several reads.",
        normal: "It is far below `-query-backend.max-concurrent-reads`, which is 100 by default.",
        action: "Add query backends.",
        unit: "count",
        queries: { "{{process}}": perProcess(series("pyroscope_query_backend_inflight_reads")) },
      },
      {
        title: "Cache size",
        shows: "The memory that the caches of each backend use.",
        normal: "It grows up to `-query-backend.cache-size`.",
        action: "If it is full and repeated queries still read much data, give the backends more memory.",
        unit: "bytes",
        queries: { "{{process}}": perProcess(series("pyroscope_query_backend_cache_bytes")) },
      },
    ],
    Problems: [
      {
        title: "Reads rejected by backends",
        shows: "The reads that backends reject because too many are running. Frontends then try another one.",
        normal: "There are none.",
        action: "Add query backends.",
        unit: "perSecond",
        queries: { rejected: rate(series("pyroscope_query_backend_rejected_reads_total")) },
      },
      {
        title: "Incomplete queries",
        shows: "The queries whose results lack the data of missing or corrupt blocks.",
        normal: "There are none.",
        action:
          "The page `/corrupt-blocks` of a query frontend lists the blocks. Restore them, or discard them.",
        unit: "perSecond",
        queries: { incomplete: rate(series("pyroscope_query_frontend_incomplete_queries_total")) },
      },
      {
        title: "Corrupt blocks",
        shows: "The blocks that each frontend could not read within the last hour.",
        normal: "There are none.",
        action: "Open the page `/corrupt-blocks` of that frontend. Restore the blocks, or discard them.",
        unit: "count",
        queries: { "{{process}}": perProcess(series("pyroscope_query_frontend_corrupt_blocks")) },
      },
    ],
    "Recording rules": [
      {
        title: "Rule evaluations",
        shows: "The attempts to evaluate one window of one recording rule, by result.",
        normal: "Each rule succeeds once per window.",
        action: "The command `hearth rules list` shows the error of each rule.",
        unit: "perSecond",
        whenEmpty: "The ruler is off",
        queries: { "{{result}}": rate(series("pyroscope_ruler_evaluations_total"), "result") },
      },
      {
        title: "Lag of rules",
        shows: "For how long the most overdue window has been waiting to be evaluated or delivered.",
        normal: "It is below one window.",
        action: "Check the receiver. The logs of the query frontends name the tenant and the cause.",
        unit: "seconds",
        whenEmpty: "The ruler is off",
        queries: { "{{process}}": perProcess(series("pyroscope_ruler_lag_seconds")) },
      },
      {
        title: "Skipped windows",
        shows: "The windows for which a rule has no samples, by reason.",
        normal: "There are none.",
        action: "The command `hearth rules list` shows the limit or the receiver's response.",
        unit: "perSecond",
        whenEmpty: "The ruler is off",
        queries: { "{{reason}}": rate(series("pyroscope_ruler_missed_windows_total"), "reason") },
      },
    ],
  },
};
