import { availableParallelism } from "node:os";

import { defineSettings, setting, type SettingsOf } from "@hearth/config";

export type SegmentWriterSettings = SettingsOf<typeof segmentWriterSettings>;

export const segmentWriterSettings = defineSettings(
  "Segment writer",
  {
    segmentDurationMs: setting.durationMs({
      flag: "segment-writer.segment-duration",
      default: "500ms",
      min: "1ms",
      max: "1m",
      category: "basic",
      doc: "A busy shard writes at least one segment per duration, and more within -segment-writer.uploads-per-hour. Beyond that budget, a segment with fewer than 10 profiles waits up to twice as long.",
    }),
    uploadsPerHour: setting.int({
      flag: "segment-writer.uploads-per-hour",
      default: 3600,
      min: 0,
      category: "basic",
      doc: "A writer flushes segments early, which shortens the wait of pushes, as long as it stores fewer segments per hour than this. Each segment is one PUT request. With the filesystem backend, where requests are free, the default is 12000. If -segment-writer.segment-duration is set, the default is at least one upload per duration. 0: never flush early, and never later than -segment-writer.segment-duration.",
    }),
    maxSegmentBytes: setting.sizeBytes({
      flag: "segment-writer.max-segment-bytes",
      default: 8 << 20,
      min: 1 << 10,
      max: 256 << 20,
      doc: "A segment is flushed immediately when it contains this many bytes of buffered profiles.",
    }),
    maxInFlightBytes: setting.sizeBytes({
      flag: "segment-writer.max-in-flight-bytes",
      default: 256 << 20,
      min: 1 << 20,
      doc: "Maximum size of pushed profiles that wait to be stored. When it is exceeded, pushes are rejected with resource_exhausted.",
    }),
    flushConcurrency: setting.int({
      flag: "segment-writer.flush-concurrency",
      default: 0,
      min: 0,
      max: 1024,
      doc: "Number of segments that are built and stored at the same time. 0: the number of processors, at least 8.",
    }),
    buildThreads: setting.int({
      flag: "segment-writer.build-threads",
      default: 0,
      min: 0,
      max: 1024,
      doc: "Number of threads that build segments. 0: derived from the processors and -memory-limit. If the distributor runs in the same process, both share their threads, and the larger of the two numbers applies.",
    }),
    uploadTimeoutMs: setting.durationMs({
      flag: "segment-writer.upload-timeout",
      yamlAliases: ["segment_writer.upload-timeout"],
      default: "2s",
      min: "1ms",
      doc: "Time limit for storing a segment, including retries.",
    }),
    uploadMaxRetries: setting.int({
      flag: "segment-writer.upload-max-retries",
      yamlAliases: ["segment_writer.upload-retry_max_retries"],
      default: 3,
      min: 0,
      max: 100,
      doc: "Number of retries when storing a segment in S3, GCS or Azure fails. It takes the place of -storage.max-retries.",
    }),
    uploadRetryMinPeriodMs: setting.durationMs({
      flag: "segment-writer.upload-retry-min-period",
      yamlAliases: ["segment_writer.upload-retry_min_period"],
      default: "50ms",
      doc: "Maximum random delay before the first retry. It doubles with each further retry.",
    }),
    uploadRetryMaxPeriodMs: setting.durationMs({
      flag: "segment-writer.upload-retry-max-period",
      yamlAliases: ["segment_writer.upload-retry_max_period"],
      default: "500ms",
      doc: "Maximum random delay before any retry.",
    }),
    uploadHedgeAfterMs: setting.durationMs({
      flag: "segment-writer.upload-hedge-after",
      yamlAliases: ["segment_writer.upload-hedge_upload_after"],
      default: "500ms",
      doc: "Time after which a segment that is not stored yet is uploaded a second time in parallel. The first upload to finish counts.",
    }),
    uploadHedgeRateMax: setting.float({
      flag: "segment-writer.upload-hedge-rate-max",
      yamlAliases: ["segment_writer.upload-hedge_rate_max"],
      default: 2,
      min: 0,
      doc: "Number of second uploads per second. 0: none after the initial burst.",
    }),
    uploadHedgeRateBurst: setting.int({
      flag: "segment-writer.upload-hedge-rate-burst",
      yamlAliases: ["segment_writer.upload-hedge_rate_burst"],
      default: 10,
      min: 0,
      doc: "Number of second uploads that may start at once.",
    }),
    metadataUpdateTimeoutMs: setting.durationMs({
      flag: "segment-writer.metadata-update-timeout",
      default: "2s",
      min: "1ms",
      doc: "Time limit for registering a segment with the metastore, including retries.",
    }),
    metadataDlqEnabled: setting.bool({
      flag: "segment-writer.metadata-dlq-enabled",
      default: true,
      doc: "Whether to write a dead letter to object storage when a segment cannot be registered. The metastore registers it later. If disabled, the pushes fail instead.",
    }),
    bucketHealthCheckEnabled: setting.bool({
      flag: "segment-writer.bucket-health-check-enabled",
      default: true,
      doc: "Whether to check access to object storage at startup. A failure is logged and does not prevent the startup.",
    }),
    bucketHealthCheckTimeoutMs: setting.durationMs({
      flag: "segment-writer.bucket-health-check-timeout",
      default: "10s",
      doc: "Time limit for the check of object storage at startup.",
    }),
  },
  (values) => [
    ...(values.uploadRetryMinPeriodMs <= values.uploadRetryMaxPeriodMs
      ? []
      : [
          "-segment-writer.upload-retry-min-period must not be longer than -segment-writer.upload-retry-max-period",
        ]),
    ...(values.maxSegmentBytes <= values.maxInFlightBytes
      ? []
      : ["-segment-writer.max-segment-bytes must not be more than -segment-writer.max-in-flight-bytes"]),
  ],
);

/** Returns how many segments may be flushed at once: by default one per CPU, but at least 8. */
export function flushConcurrency(settings: SegmentWriterSettings): number {
  return settings.flushConcurrency || Math.max(availableParallelism(), 8);
}
