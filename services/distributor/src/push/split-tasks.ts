import type { TenantLimits } from "@hearth/tenant-config/limits";
import { estimateDecompressedBytes } from "../prepare/estimate-size.ts";
import type { PushedProfile } from "../prepare/pprof/index.ts";

/**
 * The target size of a task, chosen to be large enough to justify the round trip to a worker
 * thread. Profiles below this size are batched together.
 */
const TASK_BYTES = 128 * 1024;
const TASK_PROFILES = 64;
/**
 * The typical compression ratio of a profile. We measure tasks in compressed bytes, but that
 * understates the work for a highly compressed profile. We therefore also divide each profile's
 * estimated decompressed size by this ratio, and use whichever size is larger.
 */
const USUAL_RATIO = 8;

/**
 * Returns the maximum number of tasks that a single push may run concurrently on the worker
 * threads.
 */
export function concurrencyOf({ pushMaxConcurrency }: TenantLimits): number {
  return pushMaxConcurrency > 0 ? pushMaxConcurrency : Infinity;
}

/** Groups profiles, in order, into tasks for worker threads. */
export function splitIntoTasks(profiles: readonly PushedProfile[]): PushedProfile[][] {
  const tasks: PushedProfile[][] = [];
  let taskBytes = 0;
  for (const profile of profiles) {
    const { body } = profile;
    const last = tasks.at(-1);
    const sizeBytes = Math.max(body.length, estimateDecompressedBytes(body) / USUAL_RATIO);
    if (last && taskBytes + sizeBytes <= TASK_BYTES && last.length < TASK_PROFILES) {
      last.push(profile);
      taskBytes += sizeBytes;
    } else {
      tasks.push([profile]);
      taskBytes = sizeBytes;
    }
  }
  return tasks;
}
