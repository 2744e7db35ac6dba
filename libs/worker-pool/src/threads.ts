import type { MessagePort } from "node:worker_threads";
import { UnavailableError } from "@hearth/errors";
import { systemClock } from "@hearth/runtime";
import { Piscina } from "piscina";
import { PATIENCE_MS, ThreadSchedule, type ScheduledTask } from "./thread-schedule.ts";

export interface ThreadsSettings {
  /**
   * Maximum number of threads, at least 1. A spare thread may run in addition if long tasks keep
   * other owners waiting. Threads start when they are needed.
   */
  readonly maxThreads: number;
  /**
   * Time after which an idle thread ends. Starting a thread takes 35 ms, plus the time to load its
   * code.
   */
  readonly idleTimeoutMs: number;
}

/** A task to run in a thread. */
export interface ThreadCall {
  /** Path of the file that exports the task. */
  readonly entryPath: string;
  readonly name: string;
  /**
   * Owner of the work, such as a tenant. Owners take turns. Empty for work that serves all owners.
   */
  readonly owner: string;
  readonly input: unknown;
  /** Buffers in `input` that are transferred instead of copied. */
  readonly transfer: readonly (ArrayBuffer | MessagePort)[];
  /** Signal of the caller. If it aborts, a waiting task is removed from the queue. */
  readonly signal: AbortSignal;
  /** Whether to end the thread of a running task if the signal aborts. */
  readonly endsWhenAborted: boolean;
}

/**
 * Worker threads that several pools share. A thread loads the code for each kind of task when it
 * runs the first one. Sharing saves memory compared with separate threads for each kind, since
 * every thread holds its own copy of the compiled code.
 */
export class Threads implements AsyncDisposable {
  readonly maxThreads: number;
  readonly #settings: ThreadsSettings;
  readonly #schedule: ThreadSchedule<Task>;
  readonly #urgentEntries = new Set<string>();
  readonly #running = new Set<Task>();
  #piscina: Piscina | undefined;
  /** Whether a timer is set to check for waiting tasks that may use the spare thread. */
  #isRetryScheduled = false;

  constructor(settings: ThreadsSettings) {
    this.#settings = settings;
    this.maxThreads = settings.maxThreads;
    this.#schedule = new ThreadSchedule(settings.maxThreads);
  }

  /** Number of running threads. */
  get count(): number {
    return this.#piscina?.threads.length ?? 0;
  }

  /** Makes all future tasks of an entry file urgent. */
  prefer(entryPath: string): void {
    this.#urgentEntries.add(entryPath);
  }

  /**
   * @returns the result that the task sends back.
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

  /** Ends the threads. Running and waiting tasks fail. */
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
    // Wait for the outcome, not for `run`: piscina never settles tasks of a thread that cannot
    // start.
    task.outcome.promise.then(end, end);
  }

  #open(): Piscina {
    const piscina = new Piscina({
      minThreads: 0,
      maxThreads: this.#settings.maxThreads + 1,
      idleTimeout: this.#settings.idleTimeoutMs,
      recordTiming: false,
    });
    piscina.on("error", (error: unknown) => {
      for (const { outcome } of this.#running) outcome.reject(error);
    });
    return piscina;
  }
}

interface Task extends ScheduledTask {
  readonly call: ThreadCall;
  readonly outcome: PromiseWithResolvers<unknown>;
}
