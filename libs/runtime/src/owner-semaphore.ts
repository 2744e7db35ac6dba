import { Semaphore } from "./semaphore.ts";

export interface OwnerCapacity {
  readonly perOwner: number;
  readonly total: number;
}

/**
 * A {@link Semaphore} that is shared by several owners, such as tenants. Calls beyond an owner's
 * limit wait in a separate queue for that owner, so they don't delay the calls of other owners.
 */
export class OwnerSemaphore {
  readonly #perOwner: number;
  readonly #shared: Semaphore;
  readonly #queues = new Map<string, { readonly slots: Semaphore; callCount: number }>();

  constructor({ perOwner, total }: OwnerCapacity) {
    this.#perOwner = perOwner;
    this.#shared = new Semaphore(total);
  }

  /** Runs `work` once both limits allow it. Rejects if `signal` aborts before then. */
  async run<T>(owner: string, work: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    const queue = this.#queues.get(owner) ?? { slots: new Semaphore(this.#perOwner), callCount: 0 };
    this.#queues.set(owner, queue);
    queue.callCount++;
    try {
      return await queue.slots.run(() => this.#shared.run(work, signal), signal);
    } finally {
      if (--queue.callCount === 0) this.#queues.delete(owner);
    }
  }
}
