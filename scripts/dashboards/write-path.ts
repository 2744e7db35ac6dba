import type { Dashboard, Panel } from "./model.ts";
import { percentiles, perProcess, PUSH_ROUTES, quantile, rate, series } from "./promql.ts";

const ARRIVALS = "pyroscope_distributor_arrivals_total";

export const profilesByOutcome: Panel = {
  title: "Profiles by outcome",
  shows:
    "Accepted profiles are stored. Dropped ones are discarded without an error, and rejected ones get one.",
  normal: "None are rejected. Idle processes send empty profiles, which are dropped.",
  action: "Look up the reason under Profiles not stored, on the dashboard Write path.",
  unit: "profilesPerSecond",
  queries: { "{{outcome}}": rate(series(ARRIVALS), "outcome") },
};

export const writePath: Dashboard = {
  name: "write-path",
  title: "Write path",
  description: "Follows profiles through the distributors and segment writers into the bucket.",
  rows: {
    Pushes: [
      profilesByOutcome,
      {
        title: "Pushes by status",
        shows: "The requests that carry profiles, by HTTP status. gRPC reports even errors with 200.",
        normal: "All have the status 200.",
        action: "For 5xx, check the bucket and the segment writers. For 4xx, see Profiles not stored.",
        unit: "perSecond",
        queries: {
          "{{status_code}}": rate(
            series("pyroscope_request_duration_seconds_count", PUSH_ROUTES),
            "status_code",
          ),
        },
      },
      {
        title: "Push latency",
        shows: "The time until a push gets its response, which includes storing it in the bucket.",
        normal: "It is below a second. Most of it is the wait for the segment to close.",
        action: "Find the slow step under Steps of a push.",
        unit: "seconds",
        queries: percentiles(series("pyroscope_request_duration_seconds_bucket", PUSH_ROUTES)),
      },
    ],
    "Rejected profiles": [
      {
        title: "Profiles not stored",
        shows: "The profiles that are rejected or dropped, by reason.",
        normal: "The only reasons are `empty` and the rules that you have configured.",
        action: "Hearth's arrival log names the service, the limit and the remedy for each reason.",
        unit: "profilesPerSecond",
        whenEmpty: "None",
        queries: {
          "{{outcome}}: {{reason}}": rate(series(ARRIVALS, 'outcome!="accepted"'), "outcome, reason"),
        },
      },
      {
        title: "Pushes rejected for their token",
        shows: "The pushes whose token is missing, unknown or expired, or lacks the role `write`.",
        normal: "There are none.",
        action: "Hearth's Server view lists the senders. Give them a valid token.",
        unit: "perSecond",
        whenEmpty: "None",
        queries: { "{{reason}}": rate(series("pyroscope_auth_rejections_total", 'role="write"'), "reason") },
      },
      {
        title: "Pushes rejected by writers",
        shows: "The pushes that segment writers reject because too much data waits for the bucket.",
        normal: "There are none.",
        action: "Add segment writers, unless Steps of a push shows slow uploads.",
        unit: "perSecond",
        whenEmpty: "None",
        queries: { rejected: rate(series("pyroscope_segment_writer_rejected_pushes_total")) },
      },
    ],
    Scraping: [
      {
        title: "Targets by state",
        shows: "The profiles of programs that Hearth scrapes, by their last result.",
        normal: "All are up, except while a program starts or stops.",
        action: "Hearth's Server view lists each target with its error and the remedy.",
        unit: "count",
        whenEmpty: "Nothing is scraped",
        queries: { "{{state}}": `sum by (state) (${series("pyroscope_scraper_targets")})` },
      },
      {
        title: "Scrapes by result",
        shows: "The scrapes that succeed, and the reasons of those that fail.",
        normal: "All succeed.",
        action: "For `overloaded`, add scrapers. Hearth's Server view explains the other reasons.",
        unit: "perSecond",
        whenEmpty: "Nothing is scraped",
        queries: { "{{result}}": rate(series("pyroscope_scraper_scrapes_total"), "result") },
      },
    ],
    Segments: [
      {
        title: "Data volume",
        shows: "The size of the profiles as received and after decompression, and of the stored segments.",
        normal: "All three follow the number of profiles.",
        action: "The dashboard Tenants shows who sends more.",
        unit: "bytesPerSecond",
        queries: {
          received: rate(series("pyroscope_distributor_received_compressed_bytes_sum")),
          decompressed: rate(series("pyroscope_distributor_received_decompressed_bytes_sum")),
          stored: rate(series("pyroscope_segment_writer_segment_size_bytes_sum")),
        },
      },
      {
        title: "Steps of a push",
        shows:
          "The 99th percentile of the time to parse a profile, and to build, upload and register a segment.",
        normal: "Uploading and registering each take well under their limit of 2 seconds.",
        action:
          "Parsing and building need CPU. Uploading depends on the bucket, and registering on the metastore.",
        unit: "seconds",
        queries: {
          parse: quantile(0.99, series("pyroscope_distributor_parse_duration_seconds_bucket")),
          build: quantile(0.99, series("pyroscope_segment_flush_heads_duration_seconds_bucket")),
          upload: quantile(0.99, series("pyroscope_segment_writer_upload_duration_seconds_bucket")),
          register: quantile(0.99, series("pyroscope_segment_writer_store_metadata_duration_seconds_bucket")),
        },
      },
      {
        title: "Segments by reason",
        shows: "The segments that writers close per second, and why. Each one is an upload.",
        normal: "A busy writer closes two per second, or four with a local directory.",
        action: "If most are closed because they are full, add segment writers.",
        unit: "perSecond",
        queries: { "{{reason}}": rate(series("pyroscope_segment_writer_flushes_total"), "reason") },
      },
      {
        title: "Load per writer",
        shows: "The data that each segment writer receives.",
        normal: "A light load goes to one writer. A heavy load of many services spreads evenly.",
        action: "Adaptive placement spreads a busy service over more shards. Check its settings.",
        unit: "bytesPerSecond",
        queries: {
          "{{process}}": perProcess(
            rate(series("pyroscope_segment_writer_segment_ingest_bytes_sum"), "instance, pod"),
          ),
        },
      },
      {
        title: "Data waiting in writers",
        shows: "The size of the pushes that each segment writer has not stored yet.",
        normal: "It is far below `-segment-writer.max-in-flight-bytes`, at which pushes are rejected.",
        action: "Check the bucket's latency. If that is normal, add segment writers.",
        unit: "bytes",
        queries: { "{{process}}": perProcess(series("pyroscope_segment_writer_in_flight_bytes")) },
      },
      {
        title: "Dead letters",
        shows: "The segments that writers could not register. After `success`, their profiles appear late.",
        normal: "There are none, except for a few while the metastore elects a leader.",
        action: "Check the metastore, and the free space on its volumes.",
        unit: "perSecond",
        whenEmpty: "None",
        queries: { "{{status}}": rate(series("pyroscope_segment_writer_store_metadata_dlq"), "status") },
      },
    ],
  },
};
