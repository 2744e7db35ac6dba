import { LOOP_SAMPLE_MS } from "@hearth/telemetry";

import type { Dashboard } from "./model.ts";
import {
  LEADER,
  orZero,
  perProcess,
  QUERY_ROUTES,
  quantile,
  rate,
  recentCount,
  series,
  TARGET,
} from "./promql.ts";
import { oldestWaitingBlock } from "./metastore.ts";
import { queryLatency } from "./read-path.ts";
import { profilesByOutcome } from "./write-path.ts";

const clockTime = series("pyroscope_clock_timestamp_seconds");
const ARRIVALS = "pyroscope_distributor_arrivals_total";
const QUERIES = "pyroscope_query_frontend_queries_total";
const SERVER_ERRORS = 'status=~"Internal|Unknown|Unavailable|DeadlineExceeded|DataLoss|ResourceExhausted"';

const rejected = recentCount(series(ARRIVALS, 'outcome="rejected"'));
const unauthorized = recentCount(series("pyroscope_auth_rejections_total", 'role="write"'));
const failed = recentCount(series(QUERIES, SERVER_ERRORS));
const oldestSegment = series("pyroscope_metastore_compaction_oldest_waiting_seconds", 'level="0"');
const memory = series("process_resident_memory_bytes");

export const overview: Dashboard = {
  name: "overview",
  title: "Overview",
  description: "Shows whether Hearth stores profiles, answers queries and keeps up with compaction.",
  rows: {
    "At a glance": [
      {
        title: "Is data arriving?",
        shows: "The number of profiles that are accepted per second.",
        normal: "It is steady, because agents push at fixed intervals.",
        action: "If nothing is rejected either, the agents do not reach Hearth. Check their logs.",
        unit: "profilesPerSecond",
        stat: ["red", [0.001, "green"]],
        queries: { accepted: orZero(rate(series(ARRIVALS, 'outcome="accepted"'))) },
      },
      {
        title: "Is any being rejected?",
        shows: "The profiles that got an error in the last five minutes. An unread request counts as one.",
        normal: "It is 0.",
        action: "The dashboard Write path shows the reasons, and Tenants shows who is affected.",
        unit: "count",
        stat: ["green", [0.5, "red"]],
        queries: { "rejected in 5 minutes": `round(${orZero(rejected)} + ${orZero(unauthorized)})` },
      },
      {
        title: "Are queries fast?",
        shows: "The time within which 99% of the clients' queries are served.",
        normal: "It is a few seconds at most. Queries over weeks take longer.",
        action: "Check whether compaction keeps up, and then open the dashboard Read path.",
        unit: "seconds",
        stat: ["green", [5, "orange"], [15, "red"]],
        whenEmpty: "No queries",
        queries: {
          // The comparison removes the NaN that stands for a period without queries.
          "99th percentile": `${quantile(0.99, series("pyroscope_request_duration_seconds_bucket", QUERY_ROUTES))} >= 0`,
        },
      },
      {
        title: "Do queries fail?",
        shows: "The queries that failed in the last five minutes, except for invalid and canceled ones.",
        normal: "It is 0.",
        action: "Open the dashboard Read path, and read the log of a query frontend.",
        unit: "count",
        stat: ["green", [0.5, "red"]],
        queries: { "failed in 5 minutes": `round(${orZero(failed)})` },
      },
      {
        title: "Is compaction keeping up?",
        shows: "The age of the oldest segment that waits for compaction.",
        normal: "It stays below five minutes.",
        action: "Check that compaction workers run, and add more. Until then, queries get slower.",
        unit: "seconds",
        stat: ["green", [120, "orange"], [300, "red"]],
        whenEmpty: "No leader",
        queries: { "oldest segment": orZero(`max(${oldestSegment} and on (${TARGET}) ${LEADER})`, LEADER) },
      },
      {
        title: "Are all processes up?",
        shows: "The number of processes that Prometheus cannot scrape.",
        normal: "It is 0, except during a restart.",
        action: "The panel Unreachable processes names them.",
        unit: "count",
        stat: ["green", [1, "red"]],
        queries: { unreachable: `sum(1 - ${series("up")})` },
      },
      profilesByOutcome,
      queryLatency,
      oldestWaitingBlock,
    ],
    Processes: [
      {
        title: "CPU",
        shows: "The CPU time that each process uses per second, in all its threads.",
        normal: "It follows the load, and stays below the process's CPU limit.",
        action: "Raise the limit, or add replicas of the busy service.",
        unit: "cores",
        queries: {
          "{{process}}": perProcess(`rate(${series("process_cpu_seconds_total")}[$__rate_interval])`),
        },
      },
      {
        title: "Memory",
        shows: "The resident memory of each process.",
        normal: "It grows while caches fill, and then levels off.",
        action: "Set a memory limit. Hearth sizes its caches and queues to fit it.",
        unit: "bytes",
        queries: { "{{process}}": perProcess(memory) },
      },
      {
        title: "Share of the memory limit",
        shows: "The resident memory of each process that has a limit, as a share of that limit.",
        normal: "It stays clearly below 100%.",
        action: "Raise the limit. A process that comes close to it sheds caches, and then ends threads.",
        unit: "share",
        whenEmpty: "No limits",
        queries: { "{{process}}": perProcess(`${memory} / (${series("pyroscope_memory_limit_bytes")} > 0)`) },
      },
      {
        title: "Event loop delay",
        shows: "The 99th percentile of the time that work waits for the main thread of each process.",
        normal: "It is a few milliseconds.",
        action: "The process is short of CPU. Raise its limit, or add replicas.",
        unit: "seconds",
        queries: {
          "{{process}}": `clamp_min(${perProcess(series("nodejs_eventloop_lag_p99_seconds"))} - ${LOOP_SAMPLE_MS / 1000}, 0)`,
        },
      },
      {
        title: "Lost threads",
        shows: "The worker threads that stalled, ran out of memory or crashed, and were replaced.",
        normal: "The panel is empty.",
        action: 'The log line "lost a worker thread" names the tenant whose work was running.',
        unit: "perSecond",
        whenEmpty: "None",
        queries: {
          "{{role}}: {{reason}}": `${rate(series("pyroscope_threads_lost_total"), "role, reason")} > 0`,
        },
      },
      {
        title: "Uptime",
        shows: "The time since each process started.",
        normal: "It drops to 0 only during an upgrade.",
        action: "Find out why the process ended. If it ran out of memory, raise its limit.",
        unit: "seconds",
        queries: { "{{process}}": `time() - ${perProcess(series("process_start_time_seconds"))}` },
      },
      {
        title: "Clock difference",
        shows: "How far the clock of each process is ahead of that of Prometheus.",
        normal: "It is within a few seconds of 0.",
        action: "Follow the runbook of HearthClockWrong.",
        unit: "seconds",
        queries: { "{{process}}": perProcess(`${clockTime} - timestamp(${clockTime})`) },
      },
      {
        title: "Unreachable processes",
        shows: "A process has the value 1 while Prometheus cannot scrape it.",
        normal: "The panel is empty, except during a restart.",
        action: "Check that the process runs, and that network policies and tokens admit Prometheus.",
        unit: "count",
        whenEmpty: "None",
        queries: { "{{process}}": perProcess(`1 - (${series("up")} == 0)`) },
      },
    ],
    Bucket: [
      {
        title: "Bucket operations",
        shows: "The requests to object storage per second. Cloud providers bill for each of them.",
        normal:
          "Uploads follow the load, up to two per second and segment writer, and reads follow queries and compaction.",
        action: "To save uploads, raise `-segment-writer.segment-duration`.",
        unit: "perSecond",
        queries: { "{{operation}}": rate(series("objstore_bucket_operations_total"), "operation") },
      },
      {
        title: "Bucket latency",
        shows: "The 99th percentile of the duration of successful operations.",
        normal: "Uploads take well under the 2 seconds of `-segment-writer.upload-timeout`.",
        action: "Check the storage service and the network. More replicas of Hearth do not help.",
        unit: "seconds",
        queries: {
          "{{operation}}": quantile(
            0.99,
            series("objstore_bucket_operation_duration_seconds_bucket"),
            "operation",
          ),
        },
      },
      {
        title: "Bucket failures",
        shows: "The share of operations that fail. Missing objects and canceled operations do not count.",
        normal: "It is 0. Single failures are retried.",
        action: "Run `hearth storage check` in a pod.",
        unit: "share",
        whenEmpty: "None",
        queries: {
          "{{operation}}": `${rate(series("objstore_bucket_operation_failures_total"), "operation")} / ${rate(series("objstore_bucket_operations_total"), "operation")}`,
        },
      },
    ],
    "Configuration and access": [
      {
        title: "Files that cannot be reloaded",
        shows: "The number of processes that keep an earlier version of a file, because it is invalid.",
        normal: "It is 0.",
        action: "Correct the file that the log names, before the processes restart.",
        unit: "count",
        whenEmpty: "No such files",
        queries: {
          "tenant overrides": `sum(1 - ${series("pyroscope_runtime_config_last_reload_successful")})`,
          "{{file}}": `sum by (file) (1 - ${series("pyroscope_auth_last_reload_successful")})`,
          "{{certificate}} certificate": `sum by (certificate) (1 - ${series("pyroscope_tls_last_reload_successful")})`,
        },
      },
      {
        title: "Time until expiry",
        shows: "The time that is left for each certificate, and for each token that expires.",
        normal: "Tokens have over 14 days left, and certificates over 7.",
        action: "Rotate the token with `hearth token new NAME --rotate`, or replace the certificate.",
        unit: "seconds",
        whenEmpty: "Nothing expires",
        queries: {
          "token {{token}}": `min by (token) (${series("pyroscope_auth_token_expiry_timestamp_seconds")}) - time()`,
          "{{certificate}} certificate": `min by (certificate) (${series("pyroscope_tls_certificate_expiry_timestamp_seconds")}) - time()`,
        },
      },
      {
        title: "Rejected internal calls",
        shows: "The calls of each process that other processes reject because of its shared secret.",
        normal: "There are none.",
        action: "Give all processes the same `-auth.secret-file`.",
        unit: "perSecond",
        whenEmpty: "None",
        queries: {
          "{{process}}": perProcess(
            `rate(${series("pyroscope_auth_internal_rejections_total", 'direction="outgoing"')}[$__rate_interval])`,
          ),
        },
      },
    ],
  },
};
