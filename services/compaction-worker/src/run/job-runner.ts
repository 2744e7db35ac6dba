import { DeadlineExceededError, DomainError, failureClassOf, InvariantError } from "@hearth/errors";
import { type JobFailed, SourceFaultKind } from "@hearth/proto/hearth/metastore/v1";
import { ulidTimeMs, withTimeLimit, type Clock } from "@hearth/runtime";
import { withSpan, type Logger } from "@hearth/telemetry";

import {
  type CompactionJob,
  failure,
  type Job,
  type JobOutcome,
  type ObjectRemovalJob,
  RETURNED,
  sourceBytesOf,
} from "../jobs/job.ts";
import type { CompactionWorkerMetrics } from "../metrics.ts";
import { runCompaction, type CompactionDeps } from "./run-compaction.ts";
import { runObjectRemoval, type ObjectRemovalDeps } from "./run-object-removal.ts";

export interface JobRunnerSettings {
  readonly jobTimeoutMs: number;
  readonly cleanupMaxDurationMs: number;
}

export interface JobRunnerDeps extends CompactionDeps, Omit<ObjectRemovalDeps, "merger"> {
  readonly clock: Clock;
  readonly metrics: CompactionWorkerMetrics;
  readonly logger: Logger;
}

/** The possible values of the `status` label in the job metrics. */
type Status = "success" | "failure" | "canceled" | "block_not_found";

/** Runs compaction and object removal jobs, and records logs and metrics for each job. */
export class JobRunner {
  readonly #settings: JobRunnerSettings;
  readonly #deps: JobRunnerDeps;

  constructor(settings: JobRunnerSettings, deps: JobRunnerDeps) {
    this.#settings = settings;
    this.#deps = deps;
  }

  /**
   * Runs a job and returns its outcome. The promise never rejects. If `signal` is aborted, the job
   * stops shortly afterwards with the outcome `returned`, which hands it back to the metastore.
   */
  async run(job: Job, signal: AbortSignal): Promise<JobOutcome> {
    try {
      return await (job.type === "compaction"
        ? this.#compact(job, signal)
        : this.#removeObjects(job, signal));
    } catch (error) {
      if (signal.aborted) return RETURNED;
      // A slow bucket throws `UnavailableError`, so this error is from the job's own time limit.
      const isTooSlow = error instanceof DeadlineExceededError;
      return failure(isTooSlow ? "too_large" : failureClassOf(error), reasonOf(error));
    }
  }

  async #compact(job: CompactionJob, signal: AbortSignal): Promise<JobOutcome> {
    const { clock, metrics } = this.#deps;
    const labels = {
      tenant: job.kind.type === "segment" ? "" : (job.sources[0]?.tenant ?? ""),
      level: String(job.kind.storedLevel),
    };
    const startedMs = clock.monotonicMs();
    let status: Status = "failure";
    metrics.jobsInProgress.inc(labels);
    try {
      const outcome = await this.#merge(job, signal);
      status = statusOf(outcome);
      this.#note(job, outcome, labels, startedMs);
      return outcome;
    } catch (error) {
      status = signal.aborted ? "canceled" : "failure";
      this.#log(job, signal.aborted ? "debug" : "warn", "compaction failed", { error });
      throw error;
    } finally {
      metrics.jobsInProgress.dec(labels);
      metrics.jobsCompleted.inc({ ...labels, status });
      metrics.jobSeconds.observe({ ...labels, status }, (clock.monotonicMs() - startedMs) / 1000);
    }
  }

  #merge(job: CompactionJob, signal: AbortSignal): Promise<JobOutcome> {
    const attributes = { shard: job.shard, level: job.kind.storedLevel, sources: job.sources.length };
    const limit = { ms: this.#settings.jobTimeoutMs, what: "compaction" };
    const work = (limited: AbortSignal): Promise<JobOutcome> => runCompaction(job, this.#deps, limited);
    return withSpan("compaction", attributes, () => withTimeLimit(limit, this.#deps.clock, work, signal));
  }

  async #removeObjects(job: ObjectRemovalJob, signal: AbortSignal): Promise<JobOutcome> {
    const outcome = await runObjectRemoval(job, this.#settings.cleanupMaxDurationMs, this.#deps, signal);
    const fields = { job: job.claim.job, objects: job.objects.length };
    if (outcome.case === "failed")
      this.#deps.logger.warn("could not remove all objects", { ...fields, ...fieldsOf(outcome.value) });
    else this.#deps.logger.debug("objects removed", fields);
    return outcome;
  }

  #note(
    job: CompactionJob,
    outcome: JobOutcome,
    labels: { readonly tenant: string; readonly level: string },
    startedMs: number,
  ): void {
    const { clock, metrics } = this.#deps;
    if (outcome.case === "failed") {
      this.#log(job, "warn", "compaction failed", fieldsOf(outcome.value));
    } else if (outcome.case === "compacted") {
      const { level } = labels;
      const report = outcome.value;
      const [duplicateRows, summedRows] = [Number(report.duplicateRows), Number(report.summedRows)];
      const outputBytes = report.outputs.reduce((sum, { sizeBytes }) => sum + Number(sizeBytes), 0);
      metrics.sourceBytes.inc({ level }, sourceBytesOf(job));
      metrics.outputBytes.inc({ level }, outputBytes);
      metrics.duplicateRows.inc({ level }, duplicateRows);
      const deletedRows = report.deletedRows.reduce((sum, { rows }) => sum + Number(rows), 0);
      metrics.deletedRows.inc({ level }, deletedRows);
      metrics.summedRows.inc({ level }, summedRows);
      const oldestMs = Math.min(...job.sources.map(({ id }) => ulidTimeMs(id)));
      metrics.timeToCompactionSeconds.observe(labels, Math.max(0, clock.nowMs() - oldestMs) / 1000);
      this.#log(job, "debug", "compacted", {
        outputs: report.outputs.length,
        outputBytes,
        duplicateRows,
        deletedRows,
        summedRows,
        elapsedMs: Math.round(clock.monotonicMs() - startedMs),
      });
    }
  }

  #log(job: CompactionJob, level: "debug" | "warn", message: string, fields: object): void {
    if (!this.#deps.logger.isEnabled(level)) return;
    this.#deps.logger[level](message, {
      job: job.claim.job,
      shard: job.shard,
      sourceLevel: job.kind.storedLevel,
      ...(job.targetKind && { outputLevel: job.targetKind.storedLevel }),
      sources: job.sources.length,
      sourceBytes: sourceBytesOf(job),
      ...fields,
    });
  }
}

function fieldsOf({ reason, faults }: JobFailed): { reason: string; faultyBlocks: string[] } {
  return { reason, faultyBlocks: faults.map(({ block }) => block) };
}

function statusOf(outcome: JobOutcome): Status {
  if (outcome.case === "compacted") return "success";
  const isMissing =
    outcome.case === "failed" && outcome.value.faults.some(({ kind }) => kind === SourceFaultKind.MISSING);
  return isMissing ? "block_not_found" : "failure";
}

/**
 * Describes an error in a form that is safe to send to another process. The details of unexpected
 * errors appear only in the local log.
 */
function reasonOf(error: unknown): string {
  if (error instanceof DomainError || error instanceof InvariantError) return error.message;
  return `internal error: name=${error instanceof Error ? error.name : typeof error}`;
}
