import { FairQueue } from "@hearth/runtime";

/** A task that is running or waiting for a thread. */
export interface ScheduledTask {
  /** Usually the task's tenant, or an empty string for work that several tenants share. */
  readonly fairnessKey: string;
  /** Whether the task takes priority over all non-urgent tasks. */
  readonly isUrgent: boolean;
}

/**
 * How long all regular threads must have been busy with their current tasks before the spare thread
 * may be used.
 */
export const BACKLOG_MS = 250;
/** How long the last regular thread, with `reservesLastThread`, stays in use after a backlog. */
export const RESERVE_MS = 10_000;

/**
 * Decides which task runs next, so that no fairness key (usually a tenant) can starve the others.
 * Urgent tasks run first. Among tasks of equal urgency, keys get equal shares of time.
 *
 * The tasks of one key could still occupy every thread for seconds, so we allow one spare thread.
 * It becomes available once all regular threads have been busy with their current tasks for {@link
 * BACKLOG_MS}. Only a key with no running tasks may use it.
 *
 * The last regular thread can be held in reserve. It is then used only during a backlog, which
 * means that the queue has not been empty for {@link BACKLOG_MS}.
 */
export class ThreadSchedule<T extends ScheduledTask> {
  readonly #maxThreads: number;
  readonly #usualThreads: number;
  readonly #urgent = new FairQueue<T>();
  readonly #ordinary = new FairQueue<T>();

  /** Start time of each running task. */
  readonly #running = new Map<T, number>();
  /** The time since which tasks have been waiting without a break. */
  #waitingSinceMs = Infinity;
  #reserveUntilMs = -Infinity;

  constructor(maxThreads: number, { reservesLastThread = false } = {}) {
    this.#maxThreads = maxThreads;
    this.#usualThreads = reservesLastThread ? Math.max(1, maxThreads - 1) : maxThreads;
  }

  get isWaiting(): boolean {
    return !this.#urgent.isEmpty || !this.#ordinary.isEmpty;
  }

  add(task: T): void {
    this.#queueOf(task).add(task);
  }

  /**
   * Picks the next task to start and marks it as running. Returns undefined if no task can start
   * right now.
   */
  start(nowMs: number): T | undefined {
    if (this.isWaiting && nowMs - this.#waitingSinceMs >= BACKLOG_MS)
      this.#reserveUntilMs = nowMs + RESERVE_MS;
    const isFree =
      this.#running.size < (nowMs < this.#reserveUntilMs ? this.#maxThreads : this.#usualThreads);
    const task = isFree ? (this.#urgent.take() ?? this.#ordinary.take()) : this.#nextForSpare(nowMs);
    if (task !== undefined) this.#running.set(task, nowMs);
    this.#waitingSinceMs = this.isWaiting ? Math.min(this.#waitingSinceMs, nowMs) : Infinity;
    return task;
  }

  /** Marks a running task as finished. */
  end(task: T, nowMs: number): void {
    this.#queueOf(task).charge(task.fairnessKey, nowMs - this.#running.get(task)!);
    this.#running.delete(task);
  }

  /** Removes a task from the queue. Returns false if the task was not queued. */
  drop(task: T): boolean {
    return this.#urgent.drop(task) || this.#ordinary.drop(task);
  }

  /** Removes and returns all waiting tasks. */
  clear(): T[] {
    return [...this.#urgent.clear(), ...this.#ordinary.clear()];
  }

  #queueOf({ isUrgent }: T): FairQueue<T> {
    return isUrgent ? this.#urgent : this.#ordinary;
  }

  #nextForSpare(nowMs: number): T | undefined {
    if (this.#running.size > this.#maxThreads) return undefined;
    for (const startMs of this.#running.values()) if (nowMs - startMs < BACKLOG_MS) return undefined;
    const busy = new Set(Array.from(this.#running.keys(), ({ fairnessKey }) => fairnessKey));
    const isEligible = ({ fairnessKey }: T): boolean => !busy.has(fairnessKey);
    const urgent = this.#urgent.takeIf(isEligible);
    // Shared tasks (whose fairness key is `""`) may use the spare thread only if they are urgent.
    // The reason is that a shared task may include work for a tenant that already occupies a
    // thread.
    return urgent ?? this.#ordinary.takeIf((task) => task.fairnessKey !== "" && isEligible(task));
  }
}
