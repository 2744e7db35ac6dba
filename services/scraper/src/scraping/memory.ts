import { childController } from "@hearth/runtime";

import { ScrapeError, type Problem } from "../problem.ts";

/** The memory of one profile, from its first byte until it is stored. */
export interface Reservation extends Disposable {
  /** Aborts with a {@link ScrapeError} if the profile has to make room for others. */
  readonly signal: AbortSignal;
  resize(sizeBytes: number): void;
}

/**
 * Bounds the memory of profiles in flight. When it is full, the largest profile is given up rather
 * than the newest, so that targets which send a lot slowly cannot starve the others.
 */
export class Buffers {
  readonly #maxBytes: number;
  readonly #sizes = new Map<AbortController, number>();
  #usedBytes = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  get usedBytes(): number {
    return this.#usedBytes;
  }

  reserve(parent: AbortSignal): Reservation {
    const controller = childController(parent);
    return {
      signal: controller.signal,
      resize: (sizeBytes) => {
        if (controller.signal.aborted) return;
        this.#set(controller, sizeBytes);
        while (this.#usedBytes > this.#maxBytes) this.#dropLargest();
      },
      [Symbol.dispose]: () => {
        this.#set(controller, 0);
        controller[Symbol.dispose]();
      },
    };
  }

  #set(holder: AbortController, sizeBytes: number): void {
    this.#usedBytes += sizeBytes - (this.#sizes.get(holder) ?? 0);
    if (sizeBytes === 0) this.#sizes.delete(holder);
    else this.#sizes.set(holder, sizeBytes);
  }

  #dropLargest(): void {
    const [largest] = [...this.#sizes].reduce((a, b) => (b[1] > a[1] ? b : a));
    this.#set(largest, 0);
    largest.abort(
      new ScrapeError({
        reason: "overloaded",
        message: `profiles in flight need more than ${this.#maxBytes} bytes, and this one was the largest`,
        remedy: "raise -scrape.max-buffer-memory or add scrapers, and check that distributors accept pushes",
      }),
    );
  }
}

/**
 * Bounds the memory of baselines. A baseline that does not fit is refused. Evicting the oldest
 * instead would always hit the target that is scraped next, so that none would get a delta.
 */
export class BaselineRoom {
  readonly #maxBytes: number;
  #usedBytes = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  get usedBytes(): number {
    return this.#usedBytes;
  }

  /** Takes room for a baseline, or returns why there is none. */
  take(sizeBytes: number): Problem | undefined {
    if (sizeBytes <= Math.min(this.#maxBytes / 8, this.#maxBytes - this.#usedBytes)) {
      this.#usedBytes += sizeBytes;
      return undefined;
    }
    return {
      reason: "baseline_memory",
      message: `allocations and waits are not stored, because there is no room for a baseline of ${sizeBytes} bytes: used=${this.#usedBytes} limit=${this.#maxBytes}`,
      remedy: "raise -scrape.max-baseline-memory, of which one target may use an eighth, or add scrapers",
    };
  }

  release(sizeBytes: number): void {
    this.#usedBytes -= sizeBytes;
  }
}
