import { fileURLToPath } from "node:url";
import type { MessagePort } from "node:worker_threads";

import { ResourceExhaustedError, UnavailableError } from "@hearth/errors";
import { ResourcePool, type Stepwise, untilAborted } from "@hearth/runtime";

import type { MemoryNeed } from "./memory/memory-pool.ts";
import type { TaskThreads } from "./threads.ts";
import { bytesIn, type WorkerTask } from "./worker-task.ts";

export interface WorkerPoolSettings<Tasks = unknown> {
  /** File that exports the tasks. */
  readonly entry: URL;
  /**
   * The maximum number of queued tasks. Once the queue is full, new tasks are rejected unless their
   * fairness key is below its fair share (see {@link FairShareLimiter}).
   */
  readonly maxQueued: number;
  /**
   * Whether this pool's tasks take priority over tasks from other pools that share the same
   * threads.
   */
  readonly isUrgent?: boolean;
  /**
   * Whether to terminate a running task's thread when the caller aborts. Enable this only for tasks
   * that can take seconds. For short tasks, replacing the terminated thread costs more than letting
   * the task finish.
   */
  readonly endsAbandonedTasks?: boolean;
  /** How long a thread is kept after one of these tasks, instead of the time that its set has. */
  readonly idleTimeoutMs?: number;
  /**
   * Predicts the memory of a task, which is reserved before it starts.
   *
   * @param inputBytes - the size of all arrays of bytes and strings in its input.
   */
  readonly predict?: (task: PoolTask<Tasks>, inputBytes: number) => MemoryNeed;
  /**
   * The tasks that run on the main thread while they are small. The entry file runs the same steps
   * at once. `main-thread.ts` says what such a task must promise.
   */
  readonly inSteps?: {
    readonly [K in keyof Tasks]?: (input: InputOf<Tasks[K]>) => Stepwise<OutputOf<Tasks[K]>>;
  };
}

/** The name of any of a pool's tasks, together with its input. */
export type PoolTask<Tasks> = {
  [K in keyof Tasks]: { readonly name: K; readonly input: InputOf<Tasks[K]> };
}[keyof Tasks];

export type InputOf<T> = T extends WorkerTask<infer I, infer _O> ? I : never;
export type OutputOf<T> = T extends WorkerTask<infer _I, infer O> ? O : never;

/**
 * Runs the tasks exported by one entry file in worker threads. Pass the type of that module as
 * `Tasks`, so that task names, inputs and outputs are type-checked:
 *
 *     import type * as tasks from "./build-worker.ts";
 *     new WorkerPool<typeof tasks>({ entry, maxQueued: 100 }, threads);
 *
 * Use a pool only for tasks that take at least a millisecond, and transfer large buffers instead of
 * copying them. The pool does not own its threads. Whoever created them must close all pools first,
 * and then the threads.
 */
export class WorkerPool<Tasks> implements AsyncDisposable {
  readonly #settings: WorkerPoolSettings<Tasks>;
  readonly #threads: TaskThreads;
  readonly #entryPath: string;
  /** Counts the running and queued tasks, including tasks whose callers have already aborted. */
  readonly #outstanding: FairShareLimiter;
  /** Tasks whose callers are still waiting. */
  readonly #awaited = new Set<Promise<unknown>>();
  #isClosed = false;

  constructor(settings: WorkerPoolSettings<Tasks>, threads: TaskThreads) {
    this.#settings = settings;
    this.#threads = threads;
    this.#outstanding = new FairShareLimiter(settings.maxQueued + threads.maxThreads);
    this.#entryPath = fileURLToPath(settings.entry);
  }

  /**
   * Runs the task `name` with `input`.
   *
   * @param transfer - the buffers in `input` to transfer to the worker. The calling thread can no
   *   longer use them afterward.
   * @param signal - makes the call reject with the abort reason. A task that has already started
   *   keeps running, unless `endsAbandonedTasks` is set.
   * @param fairnessKey - usually the task's tenant. All keys share the time equally. Omit it for
   *   work that several tenants share.
   * @throws any error that the task throws. A `DomainError` keeps its code.
   * @throws {ResourceExhaustedError} if too many tasks are queued, or memory has run out.
   * @throws {InvalidArgumentError} if the task can never fit into memory.
   * @throws {StalledError} if the watchdog has stopped the task.
   * @throws {UnavailableError} if the pool is closed or the thread has died.
   */
  async run<K extends keyof Tasks & string>(
    name: K,
    input: InputOf<Tasks[K]>,
    transfer: readonly (ArrayBuffer | MessagePort)[],
    signal: AbortSignal,
    fairnessKey = "",
  ): Promise<OutputOf<Tasks[K]>> {
    if (signal.aborted) throw signal.reason;
    if (this.#isClosed) throw new UnavailableError("worker pool is shut down");
    if (!this.#outstanding.hasCapacityFor(fairnessKey)) {
      throw new ResourceExhaustedError({
        reason: "overloaded",
        problem: `worker queue is full: limit=${this.#settings.maxQueued}`,
        remedy: "retry in a moment",
      });
    }
    const { isUrgent = false, endsAbandonedTasks: endsWhenAborted = false } = this.#settings;
    const need = this.#settings.predict?.({ name, input }, bytesIn(input));
    const call = {
      entryPath: this.#entryPath,
      name,
      fairnessKey,
      input,
      idleTimeoutMs: this.#settings.idleTimeoutMs,
      steps: this.#settings.inSteps?.[name]?.(input),
    };
    const task = this.#threads.call({ ...call, transfer, signal, isUrgent, endsWhenAborted, need });
    this.#outstanding.enter(fairnessKey);
    const ended = (): void => this.#outstanding.leave(fairnessKey);
    task.then(ended, ended);
    this.#awaited.add(task);
    try {
      return (await untilAborted(task, signal)) as OutputOf<Tasks[K]>;
    } finally {
      this.#awaited.delete(task);
    }
  }

  /**
   * Stops accepting tasks and waits for the outstanding tasks to finish, except for those that
   * their callers have aborted.
   */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    while (this.#awaited.size > 0) await Promise.allSettled(this.#awaited);
  }
}

/** One request can make several tasks, so fair shares are computed from at least this capacity. */
const MIN_SHARED_CAPACITY = 16;

/**
 * Limits the number of outstanding tasks without letting one fairness key (usually a tenant) lock
 * out all others. Any task is admitted until the total reaches `size`. Beyond that, only keys below
 * their fair share (an equal part of `size`) are admitted, up to a hard limit of twice `size`.
 */
export class FairShareLimiter {
  readonly #size: number;
  readonly #tasks: ResourcePool;

  constructor(size: number) {
    this.#size = size;
    this.#tasks = new ResourcePool({ capacity: Math.max(size, MIN_SHARED_CAPACITY) });
  }

  /** The total number of tasks across all fairness keys. */
  get count(): number {
    return this.#tasks.total;
  }

  /**
   * Returns whether `fairnessKey` may add another task. Pass an empty string for shared work that
   * belongs to no single tenant.
   */
  hasCapacityFor(fairnessKey: string): boolean {
    if (this.count < this.#size) return true;
    const isBelowFairShare =
      fairnessKey !== "" && this.#tasks.usedBy(fairnessKey) < this.#tasks.fairShare(fairnessKey);
    return isBelowFairShare && this.count < 2 * this.#size;
  }

  enter(fairnessKey: string): void {
    this.#tasks.add(fairnessKey, 1);
  }

  leave(fairnessKey: string): void {
    this.#tasks.add(fairnessKey, -1);
  }
}
