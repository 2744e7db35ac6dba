import type { MessagePort } from "node:worker_threads";
import { fileURLToPath } from "node:url";

import { ResourceExhaustedError, UnavailableError } from "@hearth/errors";

import { decodeFailure } from "./failure.ts";
import { OwnerRoom } from "./owner-room.ts";
import type { Threads } from "./threads.ts";
import type { Outcome, WorkerTask } from "./worker-task.ts";

export interface WorkerPoolSettings {
  /** File that exports the tasks. */
  readonly entry: URL;
  /**
   * Maximum number of waiting tasks. Further tasks are refused, unless their owner has only a few,
   * see {@link OwnerRoom}.
   */
  readonly maxQueued: number;
  /** Whether tasks of this pool run before those of other pools on the same threads. */
  readonly isUrgent?: boolean;
  /**
   * Whether to end the thread of a running task when its caller aborts. Useful only for tasks that
   * may take seconds, since starting a new thread takes longer than finishing a short task.
   */
  readonly endsAbandonedTasks?: boolean;
}

type InputOf<T> = T extends WorkerTask<infer I, infer _O> ? I : never;
type OutputOf<T> = T extends WorkerTask<infer _I, infer O> ? O : never;

/**
 * Runs the tasks of one entry file in worker threads. The type of that file provides the names and
 * types of the tasks:
 *
 *     import type * as tasks from "./build-worker.ts";
 *     new WorkerPool<typeof tasks>({ entry: new URL("./build-worker.ts", import.meta.url), … }, threads);
 *
 * Tasks should take at least a millisecond, and large buffers should be transferred. Whoever
 * created the threads must close them after the pools that use them.
 */
export class WorkerPool<Tasks> implements AsyncDisposable {
  readonly #settings: WorkerPoolSettings;
  readonly #threads: Threads;
  readonly #entryPath: string;
  /** Running and waiting tasks, including those whose callers have aborted. */
  readonly #outstanding: OwnerRoom;
  /** Tasks whose callers are still waiting. */
  readonly #awaited = new Set<Promise<unknown>>();
  #isClosed = false;

  constructor(settings: WorkerPoolSettings, threads: Threads) {
    this.#settings = settings;
    this.#threads = threads;
    this.#outstanding = new OwnerRoom(settings.maxQueued + threads.maxThreads);
    this.#entryPath = fileURLToPath(settings.entry);
    if (settings.isUrgent === true) threads.prefer(this.#entryPath);
  }

  /**
   * Runs the task `name` with `input`.
   *
   * @param transfer - buffers in `input` that are transferred to the worker. They are empty in this
   * thread afterwards.
   * @param signal - ends the wait with its reason. A running task continues, unless
   * `endsAbandonedTasks` is set.
   * @param owner - owner of the work, such as a tenant. Owners take turns. Empty for work that
   * serves all owners.
   * @throws what the task throws; a `DomainError` keeps its code.
   * @throws {ResourceExhaustedError} if too many tasks are waiting.
   * @throws {UnavailableError} if the pool is closed or the thread has died.
   */
  async run<K extends keyof Tasks & string>(
    name: K,
    input: InputOf<Tasks[K]>,
    transfer: readonly (ArrayBuffer | MessagePort)[],
    signal: AbortSignal,
    owner = "",
  ): Promise<OutputOf<Tasks[K]>> {
    if (signal.aborted) throw signal.reason;
    if (this.#isClosed) throw new UnavailableError("worker pool is shut down");
    if (!this.#outstanding.hasPlaceFor(owner)) {
      throw new ResourceExhaustedError(
        `worker queue is full: limit=${this.#settings.maxQueued}; retry in a moment`,
      );
    }
    const endsWhenAborted = this.#settings.endsAbandonedTasks === true;
    const call = { entryPath: this.#entryPath, name, owner, input, transfer, signal, endsWhenAborted };
    const task = this.#threads.call(call);
    this.#outstanding.enter(owner);
    const ended = (): void => this.#outstanding.leave(owner);
    task.then(ended, ended);
    const outcome = (await this.#settled(task, signal)) as Outcome<OutputOf<Tasks[K]>>;
    if (!outcome.ok) throw decodeFailure(outcome.failure);
    return outcome.value;
  }

  /** Refuses new tasks, and waits for those whose callers are still waiting. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    while (this.#awaited.size > 0) await Promise.allSettled(this.#awaited);
  }

  async #settled(task: Promise<unknown>, signal: AbortSignal): Promise<unknown> {
    const abandoned = Promise.withResolvers<never>();
    const giveUp = (): void => abandoned.reject(signal.reason as Error);
    signal.addEventListener("abort", giveUp, { once: true });
    this.#awaited.add(task);
    try {
      return await Promise.race([task, abandoned.promise]);
    } catch (error) {
      if (signal.aborted) throw signal.reason;
      // Errors of a task arrive as its result, so a rejection means that the thread ran out of
      // memory, could not load its code, or was terminated.
      throw new UnavailableError("worker thread failed", { cause: error });
    } finally {
      signal.removeEventListener("abort", giveUp);
      this.#awaited.delete(task);
    }
  }
}
