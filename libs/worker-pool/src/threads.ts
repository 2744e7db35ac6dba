import type { MessagePort } from "node:worker_threads";
import { MemoryLimitError, StalledError, UnavailableError } from "@hearth/errors";
import { KeyedSemaphore, sleepInBackground, type Stepwise, systemClock } from "@hearth/runtime";
import { MainThread } from "./main-thread.ts";
import {
  type MemoryNeed,
  type MemoryPool,
  type Reservation,
  SMALL_TASK_BYTES,
} from "./memory/memory-pool.ts";
import { Thread, ThreadLostError, type ThreadOptions } from "./thread.ts";
import { BACKLOG_MS, ThreadSchedule, type ScheduledTask } from "./thread-schedule.ts";
import type { TaskCall } from "./worker-task.ts";

export interface ThreadsSettings extends Pick<ThreadOptions, "role"> {
  /**
   * The maximum number of regular threads. It must be at least 1, and threads are started on
   * demand. One spare thread may run in addition when long tasks would keep the tasks of other
   * tenants waiting.
   */
  readonly maxThreads: number;
  /**
   * Whether the last regular thread is used only during a backlog. Set this if that thread has to
   * share a processor with the main thread. Under a light load, it would only cost memory and the
   * time to compile its code.
   */
  readonly reservesLastThread?: boolean;
  /**
   * How long a thread may stay idle before it is shut down, by default {@link IDLE_TIMEOUT_MS}.
   * Starting a thread again takes 35 ms, plus the time to load its code.
   */
  readonly idleTimeoutMs?: number;
  /** The threads' nice value on Linux. Values below 5 count as 5. */
  readonly niceness?: number;
  /** The pool in which tasks reserve their memory. */
  readonly memory?: MemoryPool | undefined;
}

/** A task to run in a thread. */
export interface ThreadCall extends TaskCall, ScheduledTask {
  /** Buffers in `input` that are transferred instead of copied. */
  readonly transfer: readonly (ArrayBuffer | MessagePort)[];
  /**
   * The caller's signal. If it aborts while the task is still waiting, the task is removed from the
   * queue.
   */
  readonly signal: AbortSignal;
  /** Whether to terminate the task's thread if the signal is aborted while the task is running. */
  readonly endsWhenAborted: boolean;
  readonly need?: MemoryNeed | undefined;
  /** How long the task's thread is kept afterward, if that differs from the threads' setting. */
  readonly idleTimeoutMs?: number | undefined;
  /** The same task in steps, if it may run on the main thread while it is small. */
  readonly steps?: Stepwise<unknown> | undefined;
}

/** The threads on which a `WorkerPool` runs its tasks. */
export interface TaskThreads {
  readonly maxThreads: number;
  /** Runs a task. It throws what `WorkerPool.run` throws. */
  call(call: ThreadCall): Promise<unknown>;
}

/** This outlasts the pause in which a person reads a flame graph, and keeps its code compiled. */
export const IDLE_TIMEOUT_MS = 90_000;
/** How often idle threads are checked, and how long the spare one may idle if memory is scarce. */
const SWEEP_MS = 3_000;

/**
 * A set of worker threads shared by several pools. Each thread loads a task's code on first use and
 * keeps its own compiled copy. Sharing the threads therefore uses less memory than giving each pool
 * separate threads.
 */
export class Threads implements TaskThreads, AsyncDisposable {
  readonly maxThreads: number;
  readonly #settings: ThreadsSettings;
  readonly #schedule: ThreadSchedule<Task>;
  readonly #mainThread = new MainThread(systemClock);
  /** The running threads, the oldest first, and until when their past tasks want them kept. */
  readonly #threads = new Map<Thread, number>();
  /** The threads without a task, and when each got idle. */
  readonly #idle = new Map<Thread, number>();
  /**
   * Limits how many of a tenant's large tasks may reserve memory at once. Without it, tasks at the
   * back of the queue would hold memory long before they get a thread.
   */
  readonly #largeTasks: KeyedSemaphore;
  #isSweeping = false;
  #isClosed = false;
  /**
   * Whether `#retryLater` has a timer pending. When the timer fires, we check whether a waiting
   * task can now use the spare thread, or the one that `reservesLastThread` holds back.
   */
  #isRetryScheduled = false;

  constructor(settings: ThreadsSettings) {
    this.#settings = settings;
    this.maxThreads = settings.maxThreads;
    this.#largeTasks = new KeyedSemaphore({ perKey: settings.maxThreads + 1, total: Infinity });
    this.#schedule = new ThreadSchedule(settings.maxThreads, settings);
  }

  /** Number of running threads. */
  get count(): number {
    return this.#threads.size;
  }

  async call({ steps, ...call }: ThreadCall): Promise<unknown> {
    if (steps) {
      const result = await this.#mainThread.tryRun(steps, call.fairnessKey, call.signal);
      if (result) return result.value;
      call.signal.throwIfAborted();
      if (this.#isClosed) throw new UnavailableError("worker threads are shut down");
    }
    return await this.#callWorker(call);
  }

  /**
   * A large task first waits for its memory. An urgent one, such as flushing pushed profiles, does
   * not: many callers hold memory until it is done, so delaying it would make a shortage worse.
   */
  #callWorker(call: ThreadCall): Promise<unknown> {
    const { memory } = this.#settings;
    const { need, fairnessKey, isUrgent, signal } = call;
    if (!memory || !need || need.bytes <= SMALL_TASK_BYTES || isUrgent) return this.#enqueue(call);
    const reserveAndRun = async (): Promise<unknown> => {
      using reservation = await memory.reserve(need, fairnessKey, signal);
      signal.throwIfAborted();
      if (this.#isClosed) throw new UnavailableError("worker threads are shut down");
      return await this.#enqueue(call, reservation);
    };
    return this.#largeTasks.run(fairnessKey, reserveAndRun, signal);
  }

  /** Terminates the threads. All running and queued tasks fail. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    for (const { outcome } of this.#schedule.clear()) {
      outcome.reject(new UnavailableError("worker threads are shut down"));
    }
    await Promise.all(Array.from(this.#threads.keys(), (thread) => thread.end()));
  }

  #enqueue(call: ThreadCall, reservation?: Reservation): Promise<unknown> {
    const outcome = Promise.withResolvers<unknown>();
    const { fairnessKey, isUrgent, signal } = call;
    const task = { call, reservation, outcome, fairnessKey, isUrgent };
    const drop = (): void => {
      if (this.#schedule.drop(task)) outcome.reject(signal.reason);
    };
    signal.addEventListener("abort", drop, { once: true });
    this.#schedule.add(task);
    this.#startTasks();
    return outcome.promise.finally(() => signal.removeEventListener("abort", drop));
  }

  #startTasks(): void {
    const nowMs = systemClock.monotonicMs();
    for (let task = this.#schedule.start(nowMs); task !== undefined; task = this.#schedule.start(nowMs)) {
      void this.#run(task);
    }
    if (this.#schedule.isWaiting && !this.#isRetryScheduled) void this.#retryLater();
  }

  async #retryLater(): Promise<void> {
    this.#isRetryScheduled = true;
    await systemClock.sleep(BACKLOG_MS);
    this.#isRetryScheduled = false;
    this.#startTasks();
  }

  async #run(task: Task): Promise<void> {
    try {
      task.outcome.resolve(await this.#attempt(task));
    } catch (error) {
      task.outcome.reject(error instanceof ThreadLostError ? errorOfLoss(error, task) : error);
    }
    this.#schedule.end(task, systemClock.monotonicMs());
    this.#startTasks();
  }

  /**
   * Runs a task. A thread may be terminated for memory that earlier tasks have left in it, so a
   * small task that fails this way is retried once. That needs a copy of its input, which is only
   * worth making while memory is scarce.
   */
  async #attempt(task: Task): Promise<unknown> {
    const { need, transfer, signal } = task.call;
    const isSmall = need !== undefined && need.bytes <= SMALL_TASK_BYTES;
    if (this.#isMemoryScarce && isSmall && transfer.every((part) => "byteLength" in part)) {
      try {
        return await this.#callThread({ ...task, call: { ...task.call, transfer: [] } });
      } catch (error) {
        const lackedMemory = error instanceof ThreadLostError && error.cause instanceof MemoryLimitError;
        if (!lackedMemory || signal.aborted || this.#isClosed) throw error;
      }
    }
    return await this.#callThread(task);
  }

  async #callThread(task: Task): Promise<unknown> {
    const { transfer, signal, endsWhenAborted, need, idleTimeoutMs, ...call } = task.call;
    using unqueued = need && !task.reservation ? this.#settings.memory?.reserveAtOnce(need) : undefined;
    const reservation = task.reservation ?? unqueued;
    const thread = this.#idleByAge().at(0) ?? this.#startThread();
    this.#idle.delete(thread);
    const end = (): void => void thread.end();
    if (endsWhenAborted) signal.addEventListener("abort", end, { once: true });
    try {
      return await thread.call(call, { fairnessKey: call.fairnessKey, transfer, signal, reservation });
    } finally {
      signal.removeEventListener("abort", end);
      this.#release(thread, idleTimeoutMs ?? this.#settings.idleTimeoutMs ?? IDLE_TIMEOUT_MS);
    }
  }

  #release(thread: Thread, idleTimeoutMs: number): void {
    const keptUntilMs = this.#threads.get(thread);
    if (keptUntilMs === undefined) return;
    const nowMs = systemClock.monotonicMs();
    this.#threads.set(thread, Math.max(keptUntilMs, nowMs + idleTimeoutMs));
    this.#idle.set(thread, nowMs);
    if (!this.#isSweeping) void this.#endIdleThreads();
  }

  /**
   * Lists the idle threads, the oldest first. That one has compiled the most code, so it gets the
   * next task, and so stays longest. Otherwise, every burst would replace it with a cold one.
   */
  #idleByAge(): Thread[] {
    return [...this.#threads.keys()].filter((thread) => this.#idle.has(thread));
  }

  #startThread(): Thread {
    const thread: Thread = new Thread({
      role: this.#settings.role,
      entry: new URL("./pool-worker.ts", import.meta.url),
      workerData: { niceness: this.#settings.niceness ?? 0 },
      onEnd: () => {
        this.#threads.delete(thread);
        this.#idle.delete(thread);
      },
    });
    this.#threads.set(thread, -Infinity);
    return thread;
  }

  async #endIdleThreads(): Promise<void> {
    this.#isSweeping = true;
    while (this.#idle.size > 0) {
      const thread = this.#idleByAge().reduce((a, b) => (this.#endMsOf(a) < this.#endMsOf(b) ? a : b));
      const leftMs = this.#endMsOf(thread) - systemClock.monotonicMs();
      if (leftMs > 0) await sleepInBackground(Math.min(leftMs, SWEEP_MS));
      else void thread.end();
    }
    this.#isSweeping = false;
  }

  /** Returns when an idle thread is to be ended. The spare one is the one that started last. */
  #endMsOf(thread: Thread): number {
    const keptUntilMs = this.#threads.get(thread)!;
    const isSpare = this.count > this.maxThreads && thread === this.#idleByAge().at(-1);
    return isSpare && this.#isMemoryScarce
      ? Math.min(keptUntilMs, this.#idle.get(thread)! + SWEEP_MS)
      : keptUntilMs;
  }

  get #isMemoryScarce(): boolean {
    const { free = Infinity, margin = 0 } = this.#settings.memory?.portions ?? {};
    return free < margin;
  }
}

function errorOfLoss(loss: ThreadLostError, { fairnessKey, isUrgent }: Task): Error {
  const error = loss.forCaller("worker thread failed");
  // Urgent tasks, like those without a fairness key, hold the work of many callers, who should
  // retry.
  const isShared = fairnessKey === "" || isUrgent;
  return isShared && error instanceof StalledError
    ? new UnavailableError(error.message, { cause: error })
    : error;
}

interface Task extends ScheduledTask {
  readonly call: ThreadCall;
  readonly reservation: Reservation | undefined;
  readonly outcome: PromiseWithResolvers<unknown>;
}
