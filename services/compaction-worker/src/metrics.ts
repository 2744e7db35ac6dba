import { buckets, counter, gauge, histogram, type MetricRegistry } from "@hearth/telemetry";

export type CompactionWorkerMetrics = ReturnType<typeof compactionWorkerMetrics>;

/**
 * Defines the compaction worker's metrics. The `tenant` label is empty for level 0 jobs, because
 * they cover many tenants.
 */
export function compactionWorkerMetrics(registry: MetricRegistry) {
  return registry.define({
    jobsInProgress: gauge("compaction_worker_jobs_in_progress", "Number of running compactions.", [
      "tenant",
      "level",
    ]),
    jobsCompleted: counter(
      "compaction_worker_jobs_completed_total",
      "Number of completed compactions, by outcome.",
      ["tenant", "level", "status"],
    ),
    jobSeconds: histogram(
      "compaction_worker_job_duration_seconds",
      "Duration of compactions, by outcome.",
      buckets.jobSeconds,
      ["tenant", "level", "status"],
    ),
    timeToCompactionSeconds: histogram(
      "compaction_worker_time_to_compaction_seconds",
      "Age of the oldest source when its compaction completed.",
      buckets.timeToCompactionSeconds,
      ["tenant", "level"],
    ),
    blocksDeleted: counter(
      "compaction_worker_blocks_deleted_total",
      "Number of removed objects, by outcome.",
      ["status"],
    ),
    sourceBytes: counter("compaction_worker_source_bytes_total", "Total size of compacted source blocks.", [
      "level",
    ]),
    outputBytes: counter(
      "compaction_worker_output_bytes_total",
      "Total size of blocks written by compactions.",
      ["level"],
    ),
    verifiedBytes: counter(
      "compaction_worker_verified_bytes_total",
      "Total size of blocks that were read back and found intact before their sources were removed.",
    ),
    duplicateRows: counter(
      "compaction_worker_duplicate_rows_total",
      "Duplicate rows dropped by compactions.",
      ["level"],
    ),
    deletedRows: counter(
      "compaction_worker_deleted_rows_total",
      "Rows dropped by compactions because they were deleted on request.",
      ["level"],
    ),
    summedRows: counter(
      "compaction_worker_summed_rows_total",
      "Rows that were added to another row by downsampling.",
      ["level"],
    ),
    polls: counter("compaction_worker_polls_total", "Polls for jobs, by outcome.", ["status"]),
    rejectedReports: counter(
      "compaction_worker_rejected_reports_total",
      "Job reports that the metastore rejected.",
    ),
    stoppedJobs: counter(
      "compaction_worker_stopped_jobs_total",
      "Running jobs that were stopped because their lease was lost or the process is shutting down.",
    ),
  });
}
