import { buckets, counter, gauge, histogram, type MetricRegistry } from "@hearth/telemetry";

export type SegmentWriterMetrics = ReturnType<typeof segmentWriterMetrics>;

/** The possible values of the `status` metric label. */
export type Status = "success" | "error";

const SEGMENT_BYTES = [1, 4, 16, 64, 256, 1024, 4096, 16_384, 65_536].map((kib) => kib * 1024);

/**
 * Defines the segment writer's metrics. Each writer is assigned only a few shards and tenants, so
 * the metrics can have shard and tenant labels without reaching a high cardinality.
 */
export function segmentWriterMetrics(registry: MetricRegistry) {
  return registry.define({
    ingestBytes: histogram(
      "segment_writer_segment_ingest_bytes",
      "Size of a push as received.",
      SEGMENT_BYTES,
      ["shard", "tenant"],
    ),
    segmentBytes: histogram(
      "segment_writer_segment_size_bytes",
      "Size of a segment as stored.",
      SEGMENT_BYTES,
      ["shard"],
    ),
    uploadSeconds: histogram(
      "segment_writer_upload_duration_seconds",
      "Time to store a segment, including retries and second uploads.",
      buckets.storeSeconds,
      ["status"],
    ),
    // If an upload is slow, the writer starts a second one in parallel.
    hedgedUploadSeconds: histogram(
      "segment_writer_hedged_upload_duration_seconds",
      "Duration of second uploads.",
      buckets.storeSeconds,
      ["status"],
    ),
    storeMetadataSeconds: histogram(
      "segment_writer_store_metadata_duration_seconds",
      "Time to register a segment with the metastore.",
      buckets.storeSeconds,
      ["status"],
    ),
    // A dead letter is a segment's metadata, left in the bucket if the metastore cannot register
    // it.
    deadLetters: counter("segment_writer_store_metadata_dlq", "Number of attempts to write a dead letter.", [
      "status",
    ]),
    waitSeconds: histogram(
      "segment_ingester_wait_duration_seconds",
      "Time from a push to its response.",
      buckets.segmentWaitSeconds,
      ["tenant"],
    ),
    waitTimeouts: counter(
      "segment_ingester_wait_timeouts",
      "Number of pushes whose caller gave up before the response.",
      ["tenant"],
    ),
    flushHeadsSeconds: histogram(
      "segment_flush_heads_duration_seconds",
      "Time to build a segment, including the wait for a thread.",
      buckets.storeSeconds,
      ["shard"],
    ),
    flushSegmentSeconds: histogram(
      "segment_flush_segment_duration_seconds",
      "Time from closing a segment to responding to its pushes.",
      buckets.storeSeconds,
      ["shard"],
    ),
    flushes: counter("segment_writer_flushes_total", "Number of flushed segments, by reason.", ["reason"]),
    rejectedPushes: counter(
      "segment_writer_rejected_pushes_total",
      "Number of pushes rejected because too many bytes were waiting.",
      ["tenant"],
    ),
    failedDatasets: counter(
      "segment_writer_failed_datasets_total",
      "Number of datasets that could not be built.",
      ["tenant"],
    ),
    blockFormat: gauge(
      "segment_writer_block_format",
      "The newest block format that the last segment was allowed to have.",
    ),
    inFlightBytes: gauge("segment_writer_in_flight_bytes", "Size of pushes that wait to be stored."),
  });
}
