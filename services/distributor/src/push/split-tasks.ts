import type { TenantLimits } from "@hearth/tenant-limits";
import type { PushedProfile } from "../prepare/index.ts";
import { estimateDecompressedBytes } from "./estimate-size.ts";

/**
 * The target size of a task, large enough to justify the round trip to a worker thread. Smaller
 * profiles are combined into one task.
 */
const TASK_BYTES = 128 * 1024;
const TASK_PROFILES = 64;
/**
 * The typical compression ratio of a profile. Tasks are sized in compressed bytes, which would
 * understate the work for a highly compressed profile. We therefore count each profile as at least
 * its estimated decompressed size divided by this ratio.
 */
const USUAL_RATIO = 8;

/** Returns the maximum number of worker thread tasks that a single push may run concurrently. */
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
