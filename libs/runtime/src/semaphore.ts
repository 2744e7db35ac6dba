import { abortReason } from "./abort.ts";

/** Runs at most `capacity` functions at a time. Additional functions wait in FIFO order. */
export class Semaphore {
  /**
   * The callbacks that wake the waiting callers, in order of arrival. Using a set makes it cheap to
   * remove a caller when its signal is aborted, even if thousands of callers are waiting.
   */
  readonly #waiting = new Set<() => void>();
  #free: number;

  constructor(capacity: number) {
    this.#free = capacity;
  }

  /**
   * Waits for a free slot, then runs `work`. Rejects with the abort reason if `signal` aborts
   * during the wait.
   */
  async run<T>(work: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    await this.#acquire(signal);
    try {
      return await work();
    } finally {
      this.#release();
    }
  }

  #acquire(signal?: AbortSignal): Promise<void> {
    if (signal?.aborted) return Promise.reject(abortReason(signal));
    if (this.#free > 0) {
      this.#free--;
      return Promise.resolve();
    }
    return new Promise((resolve, reject) => {
      const grant = (): void => {
        signal?.removeEventListener("abort", onAbort);
        resolve();
      };
      const onAbort = (): void => {
        this.#waiting.delete(grant);
        reject(abortReason(signal!));
      };
      this.#waiting.add(grant);
      signal?.addEventListener("abort", onAbort, { once: true });
    });
  }

  #release(): void {
    const [next] = this.#waiting;
    if (next === undefined) {
      this.#free++;
      return;
    }
    this.#waiting.delete(next);
    next();
  }
}

/** How many calls may run at once. Either limit may be `Infinity`. */
export interface KeyedCapacity {
  readonly perKey: number;
  readonly total: number;
}

/**
 * A {@link Semaphore} with a further limit for each key, such as a tenant. Calls beyond a key's
 * limit wait in a separate queue for that key, so they don't delay the calls of other keys.
 */
export class KeyedSemaphore {
  readonly #perKey: number;
  readonly #shared: Semaphore;
  readonly #queues = new Map<string, { readonly slots: Semaphore; callCount: number }>();

  constructor({ perKey, total }: KeyedCapacity) {
    this.#perKey = perKey;
    this.#shared = new Semaphore(total);
  }

  /** Runs `work` once both limits allow it. Rejects if `signal` aborts before then. */
  async run<T>(key: string, work: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    const queue = this.#queues.get(key) ?? { slots: new Semaphore(this.#perKey), callCount: 0 };
    this.#queues.set(key, queue);
    queue.callCount++;
    try {
      return await queue.slots.run(() => this.#shared.run(work, signal), signal);
    } finally {
      if (--queue.callCount === 0) this.#queues.delete(key);
    }
  }
}
