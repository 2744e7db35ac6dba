import { estimateDecompressedBytes } from "@hearth/formats/pprof";
import type { TenantLimits } from "@hearth/limits";
import type { PushedProfile } from "../prepare/pprof/prepare-input.ts";

/**
 * The largest decompressed size of a task with several profiles. Such a task takes about 20 ms,
 * which justifies the round trip to a worker thread and does not keep other tenants waiting.
 */
const TASK_BYTES = 2 ** 20;
const TASK_PROFILES = 64;
/** The cost of a label besides its text. */
const LABEL_BYTES = 256;

/** Returns how many tasks of a single push may run concurrently on the worker threads. */
export function concurrencyOf({ pushMaxConcurrency }: TenantLimits): number {
  return pushMaxConcurrency > 0 ? pushMaxConcurrency : Infinity;
}

/** Groups profiles, in order, into tasks for worker threads. */
export function splitIntoTasks<T extends PushedProfile>(profiles: readonly T[]): T[][] {
  const tasks: T[][] = [];
  let taskBytes = 0;
  for (const profile of profiles) {
    const last = tasks.at(-1);
    const sizeBytes = workBytesOf(profile);
    if (last && fitsOneTask(last.length + 1, taskBytes + sizeBytes)) {
      last.push(profile);
      taskBytes += sizeBytes;
    } else {
      tasks.push([profile]);
      taskBytes = sizeBytes;
    }
  }
  return tasks;
}

/**
 * Estimates the number of bytes that a task has to process for a profile. Labels count too, because
 * the main thread copies those of a whole task at once.
 */
export function workBytesOf({ body, labels, id = "" }: PushedProfile): number {
  let sizeBytes = Math.max(body.length, estimateDecompressedBytes(body)) + id.length;
  for (const { name, value } of labels) sizeBytes += name.length + value.length + LABEL_BYTES;
  return sizeBytes;
}

export function fitsOneTask(profileCount: number, workBytes: number): boolean {
  return profileCount <= TASK_PROFILES && workBytes <= TASK_BYTES;
}
