import { compacted, type CompactionJob, failure, failureOfBlocks, type JobOutcome } from "../jobs/job.ts";
import type { Merged, Merger } from "../merge/merger.ts";
import { problemOfOutputs } from "./check-outputs.ts";
import type { OutputStore } from "./output-store.ts";

export interface CompactionDeps {
  readonly merger: Merger;
  readonly outputs: OutputStore;
}

/**
 * Merges the source blocks of a job and stores the output blocks. Faulty source blocks
 * are reported in the returned outcome.
 *
 * @throws any other error, including the abort reason if `signal` is aborted.
 */
export function runCompaction(
  job: CompactionJob,
  deps: CompactionDeps,
  signal: AbortSignal,
): Promise<JobOutcome> {
  return deps.merger.merge(job, (merged) => store(job, merged, deps, signal), signal);
}

async function store(
  job: CompactionJob,
  merged: Merged,
  { outputs }: CompactionDeps,
  signal: AbortSignal,
): Promise<JobOutcome> {
  if (merged.type === "faults") return failureOfBlocks(merged.faults);
  const problem = problemOfOutputs(job, merged);
  if (problem !== undefined) return failure("bad_input", problem);
  await outputs.store(merged.outputs, signal);
  const metas = merged.outputs.map(({ meta }) => meta);
  return compacted(metas, merged);
}
