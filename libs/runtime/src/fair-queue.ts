import { VirtualTimes } from "./virtual-times.ts";

/**
 * A queue of waiting tasks that is fair to their owners, such as tenants. Each owner's tasks are
 * served in FIFO order. Owners are served round-robin, unless they are charged for their tasks: an
 * owner then waits until the others have used as much.
 */
export class FairQueue<T extends { readonly owner: string }> {
  /** The waiting tasks of each owner. Among equals, the first owner in the map is served next. */
  readonly #waiting = new Map<string, T[]>();
  readonly #virtualTimes = new VirtualTimes();

  get isEmpty(): boolean {
    return this.#waiting.size === 0;
  }

  /** Returns whether an owner has a task waiting. */
  has(owner: string): boolean {
    return this.#waiting.has(owner);
  }

  add(task: T): void {
    const queue = this.#waiting.get(task.owner);
    if (queue === undefined) this.#waiting.set(task.owner, [task]);
    else queue.push(task);
  }

  /**
   * Removes and returns the next task, skipping the owners in `except`. Returns undefined if no
   * eligible task is waiting.
   */
  take(except?: ReadonlySet<string>): T | undefined {
    return this.takeIf(({ owner }) => except?.has(owner) !== true);
  }

  /** Like {@link take}, but skips the owners whose next task is not eligible. */
  takeIf(isEligible: (task: T) => boolean): T | undefined {
    const owner = this.#virtualTimes.next(this.#eligibleOwners(isEligible));
    if (owner === undefined) return undefined;
    const queue = this.#waiting.get(owner)!;
    const task = queue.shift();
    // Move this owner to the back of the line.
    this.#waiting.delete(owner);
    if (queue.length > 0) this.#waiting.set(owner, queue);
    if (this.isEmpty) this.#virtualTimes.clear();
    return task;
  }

  /** Adds to what an owner has used. All costs of a queue need the same unit, such as time. */
  charge(owner: string, cost: number): void {
    this.#virtualTimes.charge(owner, cost);
  }

  /** Removes a task from the queue. Returns false if the task was not queued. */
  drop(task: T): boolean {
    const queue = this.#waiting.get(task.owner);
    const index = queue?.indexOf(task) ?? -1;
    if (queue === undefined || index < 0) return false;
    queue.splice(index, 1);
    if (queue.length === 0) this.#waiting.delete(task.owner);
    return true;
  }

  clear(): T[] {
    const waiting = [...this.#waiting.values()].flat();
    this.#waiting.clear();
    return waiting;
  }

  *#eligibleOwners(isEligible: (task: T) => boolean): Generator<string> {
    for (const [owner, queue] of this.#waiting) if (isEligible(queue[0]!)) yield owner;
  }
}
