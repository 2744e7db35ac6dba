import { buckets, counter, histogram, type MetricRegistry } from "@hearth/telemetry";

export type DistributorMetrics = ReturnType<typeof distributorMetrics>;

/** All metrics of the distributor. The prefix `pyroscope_` is added to their names. */
export function distributorMetrics(registry: MetricRegistry) {
  return registry.define({
    receivedCompressedBytes: histogram(
      "distributor_received_compressed_bytes",
      "Size of pushed profiles as received.",
      buckets.messageBytes,
      ["type", "tenant"],
    ),
    receivedDecompressedBytes: histogram(
      "distributor_received_decompressed_bytes",
      "Size of pushed profiles after decompression.",
      buckets.messageBytes,
      ["type", "tenant"],
    ),
    decompressedBytesByStage: histogram(
      "distributor_received_decompressed_bytes_total",
      "Size of profiles by stage: received, kept by sampling (sampled), and sent to segment writers (normalized).",
      buckets.messageBytes,
      ["tenant", "stage"],
    ),
    receivedSamples: histogram(
      "distributor_received_samples",
      "Number of samples per pushed profile.",
      [10, 30, 100, 300, 1000, 3000, 10_000, 30_000],
      ["type", "tenant"],
    ),
    profilesReceived: counter(
      "distributor_profiles_received_total",
      "Number of received profiles, by the library that recorded them.",
      ["tenant", "scope_name", "scope_version"],
    ),
    pushBatchSeries: histogram(
      "distributor_push_batch_series",
      "Number of profiles per request.",
      [1, 2, 5, 10, 30, 100, 300, 1000, 3000],
      ["tenant"],
    ),
    parseSeconds: histogram(
      "distributor_parse_duration_seconds",
      "Time to decompress, decode and prepare a profile.",
      buckets.storeSeconds,
      ["type", "tenant"],
    ),
    arrivals: counter(
      "distributor_arrivals_total",
      "Number of profiles by outcome (accepted, dropped or rejected) and reason. A request that was not read counts as one.",
      ["outcome", "reason", "tenant"],
    ),
    discardedSamples: counter("discarded_samples_total", "Number of discarded profiles, by reason.", [
      "reason",
      "tenant",
    ]),
    discardedBytes: counter("discarded_bytes_total", "Size of discarded profiles, by reason.", [
      "reason",
      "tenant",
    ]),
    usageGroupReceivedBytes: counter(
      "usage_group_received_decompressed_total",
      "Size of profiles after decompression, by usage group. Profiles without a group count as other.",
      ["type", "tenant", "usage_group"],
    ),
    usageGroupDiscardedBytes: counter(
      "usage_group_discarded_bytes_total",
      "Size of discarded profiles, by usage group.",
      ["reason", "tenant", "usage_group"],
    ),
    mirroredRequests: counter(
      "distributor_mirrored_requests_total",
      "Copies of requests for -distributor.mirror.url by outcome: sent, failed or dropped.",
      ["outcome"],
    ),
    backgroundFailures: counter(
      "distributor_background_failures_total",
      "Number of profiles that could not be stored after they were acknowledged or aggregated.",
      ["tenant"],
    ),
    // The labels `route` and `primary` are always "segment-writer" and "1".
    downstreamSeconds: histogram(
      "write_path_downstream_request_duration_seconds",
      "Time until the segment writers have stored the batches of a push.",
      buckets.storeSeconds,
      ["route", "primary", "status"],
    ),
    sentBytes: histogram(
      "segment_writer_client_sent_bytes",
      "Size of requests to segment writers, including retried ones.",
      buckets.messageBytes,
      ["shard", "tenant", "addr"],
    ),
    profileDefects: counter(
      "distributor_profile_defects_total",
      "Number of repaired, truncated or removed parts of profiles that were stored nevertheless, by defect.",
      ["defect", "tenant"],
    ),
    numericLabels: counter(
      "distributor_numeric_sample_labels_total",
      "Number of numeric sample labels. They are not stored.",
      ["tenant"],
    ),
  });
}
