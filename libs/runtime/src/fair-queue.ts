/**
 * A queue of waiting tasks that is fair among their fairness keys, which are usually tenant IDs.
 * The tasks of one key are served in FIFO order. Keys are served round-robin, unless they are
 * charged for their tasks: a key then waits until the others have used as much.
 */
export class FairQueue<T extends { readonly fairnessKey: string }> {
  /** The waiting tasks of each key. Among equals, the first key in the map is served next. */
  readonly #waiting = new Map<string, T[]>();
  readonly #virtualTimes = new VirtualTimes();

  get isEmpty(): boolean {
    return this.#waiting.size === 0;
  }

  /** Returns whether a key has a task waiting. */
  has(key: string): boolean {
    return this.#waiting.has(key);
  }

  add(task: T): void {
    const queue = this.#waiting.get(task.fairnessKey);
    if (queue === undefined) this.#waiting.set(task.fairnessKey, [task]);
    else queue.push(task);
  }

  /** Removes and returns the next task, or undefined if none is waiting. */
  take(): T | undefined {
    return this.takeIf(() => true);
  }

  /** Like {@link take}, but skips the keys whose next task is not eligible. */
  takeIf(isEligible: (task: T) => boolean): T | undefined {
    const key = this.#virtualTimes.next(this.#eligibleKeys(isEligible));
    if (key === undefined) return undefined;
    const queue = this.#waiting.get(key)!;
    const task = queue.shift();
    // Move this key to the end of the round-robin order.
    this.#waiting.delete(key);
    if (queue.length > 0) this.#waiting.set(key, queue);
    if (this.isEmpty) this.#virtualTimes.clear();
    return task;
  }

  /** Adds to what a key has used. All costs of a queue need the same unit, such as time. */
  charge(key: string, cost: number): void {
    this.#virtualTimes.charge(key, cost);
  }

  /** Removes a task from the queue. Returns false if the task was not queued. */
  drop(task: T): boolean {
    const queue = this.#waiting.get(task.fairnessKey);
    const index = queue?.indexOf(task) ?? -1;
    if (queue === undefined || index < 0) return false;
    queue.splice(index, 1);
    if (queue.length === 0) this.#waiting.delete(task.fairnessKey);
    return true;
  }

  clear(): T[] {
    const waiting = [...this.#waiting.values()].flat();
    this.#waiting.clear();
    return waiting;
  }

  *#eligibleKeys(isEligible: (task: T) => boolean): Generator<string> {
    for (const [key, queue] of this.#waiting) if (isEligible(queue[0]!)) yield key;
  }
}

/**
 * Shares something, such as a thread's time, equally among the fairness keys (usually tenants) that
 * wait for it. A key's virtual time is how much more it has used than the key that was served last.
 * So one that arrives now starts at 0, and nobody can save up for later.
 *
 * Source: Goyal, Vin and Cheng, "Start-time Fair Queueing" (1996).
 */
export class VirtualTimes {
  readonly #times = new Map<string, number>();

  of(key: string): number {
    return this.#times.get(key) ?? 0;
  }

  /** Adds to a key's virtual time. All costs need the same unit. */
  charge(key: string, cost: number): void {
    if (cost > 0) this.#times.set(key, this.of(key) + cost);
  }

  /** Resets all virtual times. They mean nothing once nobody is waiting. */
  clear(): void {
    this.#times.clear();
  }

  /** Returns the first waiting key with the lowest virtual time, which becomes the new 0. */
  next(waiting: Iterable<string>): string | undefined {
    let next: string | undefined;
    for (const key of waiting) {
      if (this.of(key) === 0) return key;
      if (next === undefined || this.of(key) < this.of(next)) next = key;
    }
    if (next !== undefined) this.#rebase(this.of(next));
    return next;
  }

  #rebase(amount: number): void {
    for (const [key, time] of this.#times) {
      if (time > amount) this.#times.set(key, time - amount);
      else this.#times.delete(key);
    }
  }
}
