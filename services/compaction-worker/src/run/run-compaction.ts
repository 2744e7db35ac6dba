import { isRetryable, MemoryLimitError } from "@hearth/errors";
import type { CompactionJob, JobOutcome } from "../jobs/job.ts";
import type { Merged, Merger } from "../merge/merger.ts";
import { problemOfOutputs } from "./check-outputs.ts";
import type { OutputStore } from "./output-store.ts";

export interface CompactionDeps {
  readonly merger: Merger;
  readonly outputs: OutputStore;
}

/**
 * Merges the source blocks of a job and stores the output blocks. Missing or damaged source blocks
 * and storage outages are reported in the returned outcome.
 *
 * @throws any other error, including the abort reason if `signal` is aborted.
 */
export async function runCompaction(
  job: CompactionJob,
  deps: CompactionDeps,
  signal: AbortSignal,
): Promise<JobOutcome> {
  try {
    return await deps.merger.merge(job, (merged) => store(job, merged, deps, signal), signal);
  } catch (error) {
    // A job that keeps failing is split, which helps if it is too large. But a single block would
    // be quarantined, although nothing is wrong with it.
    if (!(error instanceof MemoryLimitError) || job.sources.length > 1) throw error;
    return { type: "returned", why: "memory", detail: error.message };
  }
}

async function store(
  job: CompactionJob,
  merged: Merged,
  { outputs }: CompactionDeps,
  signal: AbortSignal,
): Promise<JobOutcome> {
  if (merged.type === "unavailable") return { type: "returned", why: "storage", detail: merged.reason };
  if (merged.type === "faults") {
    const reason = merged.faults.map((fault) => fault.reason).join("; ");
    return { type: "failed", reason, faults: merged.faults };
  }
  const problem = problemOfOutputs(job, merged);
  if (problem !== undefined) return { type: "failed", reason: problem, faults: [] };
  try {
    await outputs.store(merged.outputs, signal);
  } catch (error) {
    if (signal.aborted || !isRetryable(error)) throw error;
    return { type: "returned", why: "storage", detail: String(error) };
  }
  const { repeatedRows, deletedRows, summedRows } = merged;
  const metas = merged.outputs.map(({ meta }) => meta);
  return { type: "compacted", outputs: metas, repeatedRows, deletedRows, summedRows };
}
