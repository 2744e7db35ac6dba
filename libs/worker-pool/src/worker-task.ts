/**
 * Helpers for writing a worker's entry file, in which each task is a named export:
 *
 *     export const build = workerTask((input: BuildInput) => {
 *       const built = buildSegment(input);
 *       return transferring(built, [built.bytes.buffer]);
 *     });
 */
import { pathToFileURL } from "node:url";

import { measureOwnMemory } from "./memory/thread-memory.ts";
import { beginWork, reportProgress, whileLoading } from "./progress.ts";

/** A function that {@link WorkerPool.run} can call in a worker. */
export type WorkerTask<I, O> = (
  input: I,
  context: TaskContext,
) => O | Transferring<O> | Promise<O | Transferring<O>>;

/** A long task needs these to run in a thread that has other work too, and that it must not end. */
export interface TaskContext {
  /** Aborts when the caller does. */
  readonly signal: AbortSignal;
  /** Await this before each step. */
  readonly yieldIfDue: () => Promise<void>;
}

/**
 * Wraps a task's result and lists the buffers that should be transferred to the main thread instead
 * of copied.
 */
export class Transferring<O> {
  readonly value: O;
  readonly buffers: readonly ArrayBufferLike[];

  constructor(value: O, buffers: readonly ArrayBufferLike[]) {
    this.value = value;
    this.buffers = buffers;
  }
}

/**
 * Wraps a task's result so that its buffers are transferred to the main thread instead of being
 * copied. The worker can no longer use the buffers afterward.
 *
 * @param buffers - the buffers in `value` to transfer. The list must not contain duplicates.
 */
export function transferring<O>(value: O, buffers: readonly ArrayBufferLike[]): Transferring<O> {
  return new Transferring(value, buffers);
}

/**
 * Declares a function as a task that the main thread can call, and infers its types. If the
 * function throws, the error is sent back and rethrown on the main thread.
 */
export function workerTask<I, O>(task: WorkerTask<I, O>): WorkerTask<I, O> {
  return task;
}

/** Names a task, its input and its fairness key. */
export interface TaskCall {
  /** Path of the file that exports the task. */
  readonly entryPath: string;
  readonly name: string;
  readonly input: unknown;
  /** Usually the task's tenant, or an empty string for work that several tenants share. */
  readonly fairnessKey: string;
}

type Tasks = Record<string, WorkerTask<unknown, unknown>>;

const tasksByPath = new Map<string, Tasks>();

/**
 * Runs a pool's task in this thread. A thread of `StatefulThreads` can use it to stand in for
 * `Threads`, if its handler returns the result as it is.
 */
export async function runPoolTask(
  { entryPath, name, input, fairnessKey }: TaskCall,
  context: TaskContext,
): Promise<unknown> {
  const tasks = tasksByPath.get(entryPath) ?? (await loadTasks(entryPath));
  beginWork(fairnessKey);
  reportProgress(bytesIn(input));
  return await tasks[name]!(input, context);
}

/** Loads a file of tasks. The thread cannot be ended meanwhile. */
export async function loadTasks(entryPath: string): Promise<Tasks> {
  try {
    const tasks = (await whileLoading(() => import(pathToFileURL(entryPath).href))) as Tasks;
    tasksByPath.set(entryPath, tasks);
    // The loaded code outlives the task, so don't count it toward the task's memory.
    measureOwnMemory().restart();
    return tasks;
  } catch (error) {
    // This is no fault of the task. Dying makes it a failure of the thread, which is logged.
    return await new Promise(() => {
      queueMicrotask(() => {
        throw error;
      });
    });
  }
}

/** Adds up the sizes of the byte arrays and strings in an input, which make a task take long. */
export function bytesIn(value: unknown): number {
  if (typeof value === "string") return value.length;
  if (typeof value !== "object" || value === null) return 0;
  if (ArrayBuffer.isView(value)) return value.byteLength;
  let bytes = 0;
  for (const part of Array.isArray(value) || value instanceof Map ? value.values() : Object.values(value))
    bytes += bytesIn(part);
  return bytes;
}
