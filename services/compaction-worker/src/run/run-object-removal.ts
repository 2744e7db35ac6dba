import { maySucceed } from "@hearth/block";
import { commandLine } from "@hearth/config";
import {
  blockObjectKey,
  type BlockLocation,
  type ObjectStore,
  ObjectNotFoundError,
} from "@hearth/object-store";
import { retry, Semaphore, withTimeLimit, type Clock, type Random } from "@hearth/runtime";

import { failure, type ObjectRemovalJob, type JobOutcome } from "../jobs/job.ts";
import type { CompactionWorkerMetrics } from "../metrics.ts";
import { STORAGE_RETRIES } from "../storage-retry.ts";

export interface ObjectRemovalDeps {
  readonly objectStore: ObjectStore;
  readonly clock: Clock;
  readonly random: Random;
  readonly metrics: Pick<CompactionWorkerMetrics, "blocksDeleted">;
}

const MAX_CONCURRENT_REMOVALS = 16;

/**
 * Removes the objects listed in a job. An object that does not exist counts as removed. A failure
 * to remove one object does not stop the remaining removals. Nothing is removed unless all
 * successors are in the bucket, since the objects could otherwise be the last copy.
 *
 * @throws the signal's reason if it is aborted, and the bucket's error if a lookup fails.
 */
export async function runObjectRemoval(
  job: ObjectRemovalJob,
  limitMs: number,
  deps: ObjectRemovalDeps,
  signal: AbortSignal,
): Promise<JobOutcome> {
  const slots = new Semaphore(MAX_CONCURRENT_REMOVALS);
  const limit = { ms: limitMs, what: "object removal" };
  const found = await Promise.all(
    job.successors.map((block) => slots.run(() => isWhole(block, deps, signal), signal)),
  );
  const missing = job.successors.filter((_, position) => !found[position]);
  if (missing.length > 0) return keptForMissing(job, missing);
  const problems: string[] = [];
  const removeAll = async (limited: AbortSignal): Promise<void> => {
    const one = (object: BlockLocation): Promise<void> =>
      slots.run(() => removeOne(object, deps, limited), limited);
    const results = await Promise.allSettled(job.objects.map(one));
    problems.push(
      ...results.flatMap((result) => (result.status === "rejected" ? [String(result.reason)] : [])),
    );
  };
  try {
    await withTimeLimit(limit, deps.clock, removeAll, signal);
  } catch (error) {
    problems.push(String(error));
  }
  signal.throwIfAborted();
  const [first] = problems;
  if (first === undefined) return { type: "removed" };
  // A removal reads no data, so only the bucket can be at fault.
  return failure("transient", `cannot remove objects: first_problem=${first}`);
}

/** Names the objects that must stay, so that the metastore can move the others to a new job. */
export function keptForMissing(job: ObjectRemovalJob, missing: readonly BlockLocation[]): JobOutcome {
  const reason =
    "a block that may have replaced these objects is missing or truncated, so they are kept: " +
    `restore it, or run '${commandLine("rebuild-index", "-after-restore")}': key=${blockObjectKey(missing[0]!)}`;
  const kept = job.objects.filter((object) => missing.some((block) => maySucceed(block, object)));
  return failure(
    "transient",
    reason,
    kept.map(({ id }) => ({ block: id, kind: "unreadable", reason: "it may be the last copy" })),
  );
}

/** Checks only the size of the object, so damage inside it goes unnoticed. */
async function isWhole(
  block: ObjectRemovalJob["successors"][number],
  deps: ObjectRemovalDeps,
  signal: AbortSignal,
): Promise<boolean> {
  try {
    const head = () => deps.objectStore.head(blockObjectKey(block), signal);
    return (await retry(head, STORAGE_RETRIES, deps, signal)).sizeBytes >= block.sizeBytes;
  } catch (error) {
    if (error instanceof ObjectNotFoundError) return false;
    throw error;
  }
}

async function removeOne(object: BlockLocation, deps: ObjectRemovalDeps, signal: AbortSignal): Promise<void> {
  const { clock, metrics, objectStore, random } = deps;
  try {
    const key = blockObjectKey(object);
    await retry(() => objectStore.delete(key, signal), STORAGE_RETRIES, { clock, random }, signal);
    metrics.blocksDeleted.inc({ status: "success" });
  } catch (error) {
    metrics.blocksDeleted.inc({ status: "failure" });
    throw error;
  }
}
