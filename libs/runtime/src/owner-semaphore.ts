import { Semaphore } from "./semaphore.ts";

export interface OwnerCapacity {
  readonly perOwner: number;
  readonly total: number;
}

/**
 * A {@link Semaphore} that owners, such as tenants, share. An owner's surplus calls wait in a queue
 * of their own, so they hold up nobody else.
 */
export class OwnerSemaphore {
  readonly #perOwner: number;
  readonly #shared: Semaphore;
  readonly #queues = new Map<string, { readonly slots: Semaphore; callCount: number }>();

  constructor({ perOwner, total }: OwnerCapacity) {
    this.#perOwner = perOwner;
    this.#shared = new Semaphore(total);
  }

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
