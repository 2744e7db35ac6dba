import { abortReason } from "./abort.ts";

/**
 * Runs at most `capacity` functions at a time. Additional functions wait their turn in FIFO order.
 */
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
