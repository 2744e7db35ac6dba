import type { MessagePort } from "node:worker_threads";
import { MemoryLimitError, UnavailableError } from "@hearth/errors";
import { systemClock } from "@hearth/runtime";
import { Piscina } from "piscina";
import { announceThread } from "./running-threads.ts";
import { PATIENCE_MS, ThreadSchedule, type ScheduledTask } from "./thread-schedule.ts";
import type { TaskCall } from "./worker-task.ts";

export interface ThreadsSettings {
  /** The kind of work that the threads do. It is their label in the server's own profiles. */
  readonly role: string;
  /**
   * The maximum number of regular threads. It must be at least 1, and threads are started on
   * demand. One spare thread may run in addition when long tasks would keep the tasks of other
   * owners (such as other tenants) waiting.
   */
  readonly maxThreads: number;
  /**
   * Whether the last regular thread is used only during a backlog. Set this if that thread has to
   * share a processor with the main thread. Under a light load, it would only cost memory and the
   * time to compile its code.
   */
  readonly reservesLastThread?: boolean;
  /**
   * How long a thread may stay idle before it is shut down. Starting a thread again takes 35 ms,
   * plus the time to load its code.
   */
  readonly idleTimeoutMs: number;
}

/** A task to run in a thread. */
export interface ThreadCall extends TaskCall {
  /**
   * The owner of the task, such as a tenant. Owners are served round-robin. An empty string means
   * shared work that has no single owner.
   */
  readonly owner: string;
  /** Buffers in `input` that are transferred instead of copied. */
  readonly transfer: readonly (ArrayBuffer | MessagePort)[];
  /**
   * The caller's signal. If it aborts while the task is still waiting, the task is removed from the
   * queue.
   */
  readonly signal: AbortSignal;
  /** Whether to terminate the task's thread if the signal is aborted while the task is running. */
  readonly endsWhenAborted: boolean;
}

/** The threads on which a `WorkerPool` runs its tasks. */
export interface TaskThreads {
  readonly maxThreads: number;
  /** Resolves with what the task's thread sends back, and rejects if the thread fails. */
  call(call: ThreadCall): Promise<unknown>;
  /** Gives priority to the tasks of one file, if the threads have priorities. */
  prefer?(entryPath: string): void;
}

/**
 * A set of worker threads shared by several pools. Each thread loads a task's code on first use and
 * keeps its own compiled copy. Sharing the threads therefore uses less memory than giving each pool
 * separate threads.
 */
export class Threads implements TaskThreads, AsyncDisposable {
  readonly maxThreads: number;
  readonly #settings: ThreadsSettings;
  readonly #schedule: ThreadSchedule<Task>;
  readonly #urgentEntries = new Set<string>();
  readonly #running = new Set<Task>();
  #piscina: Piscina | undefined;
  /**
   * Whether `#retryLater` has a timer pending. When the timer fires, we check whether a waiting
   * task can now use the spare or the reserve thread.
   */
  #isRetryScheduled = false;

  constructor(settings: ThreadsSettings) {
    this.#settings = settings;
    this.maxThreads = settings.maxThreads;
    this.#schedule = new ThreadSchedule(settings.maxThreads, settings);
  }

  /** Number of running threads. */
  get count(): number {
    return this.#piscina?.threads.length ?? 0;
  }

  /**
   * Marks the tasks exported by the module at `entryPath` as urgent, so that future calls to them
   * take priority.
   */
  prefer(entryPath: string): void {
    this.#urgentEntries.add(entryPath);
  }

  /**
   * Queues a task and resolves with the result that its thread sends back.
   *
   * @throws if the thread fails.
   */
  call(call: ThreadCall): Promise<unknown> {
    const outcome = Promise.withResolvers<unknown>();
    const { owner, entryPath, signal } = call;
    const task = { call, outcome, owner, isUrgent: this.#urgentEntries.has(entryPath) };
    const drop = (): void => {
      if (this.#schedule.drop(task)) outcome.reject(signal.reason);
    };
    signal.addEventListener("abort", drop, { once: true });
    this.#schedule.add(task);
    this.#startTasks();
    return outcome.promise.finally(() => signal.removeEventListener("abort", drop));
  }

  /** Terminates the threads. All running and queued tasks fail. */
  async [Symbol.asyncDispose](): Promise<void> {
    const piscina = this.#piscina;
    this.#piscina = undefined;
    for (const { outcome } of this.#schedule.clear()) {
      outcome.reject(new UnavailableError("worker threads are shut down"));
    }
    await piscina?.destroy();
  }

  #startTasks(): void {
    const nowMs = systemClock.monotonicMs();
    for (let task = this.#schedule.start(nowMs); task !== undefined; task = this.#schedule.start(nowMs)) {
      this.#start(task);
    }
    if (this.#schedule.isWaiting && !this.#isRetryScheduled) void this.#retryLater();
  }

  async #retryLater(): Promise<void> {
    this.#isRetryScheduled = true;
    await systemClock.sleep(PATIENCE_MS);
    this.#isRetryScheduled = false;
    this.#startTasks();
  }

  #start(task: Task): void {
    const { entryPath, name, input, transfer, signal, endsWhenAborted } = task.call;
    const options = { filename: entryPath, name, transferList: [...transfer] };
    const piscina = (this.#piscina ??= this.#open());
    this.#running.add(task);
    const run = piscina.run(input, endsWhenAborted ? { ...options, signal } : options);
    run.then(task.outcome.resolve, task.outcome.reject);
    const end = (): void => {
      this.#running.delete(task);
      this.#schedule.end(task);
      this.#startTasks();
    };
    // Clean up when `outcome` settles rather than when `run` does, because piscina never settles
    // `run` if the thread fails to start.
    task.outcome.promise.then(end, end);
  }

  #open(): Piscina {
    const piscina = new Piscina({
      minThreads: 0,
      maxThreads: this.#settings.maxThreads + 1,
      idleTimeout: this.#settings.idleTimeoutMs,
      recordTiming: false,
      // Otherwise an idle thread blocks, and can neither hear of a shortage nor collect garbage.
      atomics: "disabled",
    });
    // The event does not come with the `Worker` itself.
    piscina.on("workerCreate", () => {
      for (const worker of piscina.threads) announceThread({ worker, role: this.#settings.role });
    });
    piscina.on("error", (error: unknown) => {
      // The guard has ended an idle thread, which is no reason for the tasks of others to fail.
      if (error instanceof MemoryLimitError) return;
      for (const { outcome } of this.#running) outcome.reject(error);
    });
    return piscina;
  }
}

interface Task extends ScheduledTask {
  readonly call: ThreadCall;
  readonly outcome: PromiseWithResolvers<unknown>;
}
