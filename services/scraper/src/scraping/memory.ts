import { childController, Ledger } from "@hearth/runtime";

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
  readonly #bytes: Ledger<AbortController>;

  constructor(maxBytes: number) {
    this.#bytes = new Ledger({ capacity: maxBytes });
  }

  get usedBytes(): number {
    return this.#bytes.total;
  }

  reserve(parent: AbortSignal): Reservation {
    const controller = childController(parent);
    return {
      signal: controller.signal,
      resize: (sizeBytes) => {
        if (controller.signal.aborted) return;
        this.#bytes.set(controller, sizeBytes);
        while (this.#bytes.isOverdrawn) this.#dropLargest();
      },
      [Symbol.dispose]: () => {
        this.#bytes.set(controller, 0);
        controller[Symbol.dispose]();
      },
    };
  }

  #dropLargest(): void {
    const largest = this.#bytes.largest()!;
    this.#bytes.set(largest, 0);
    largest.abort(
      new ScrapeError({
        reason: "overloaded",
        message: `profiles in flight need more than ${this.#bytes.capacity} bytes, and this one was the largest`,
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
  readonly #bytes: Ledger<object>;

  constructor(maxBytes: number) {
    this.#bytes = new Ledger({ capacity: maxBytes, ceiling: maxBytes / 8 });
  }

  get usedBytes(): number {
    return this.#bytes.total;
  }

  /** Frees a target's room, and takes room for its next baseline or returns why there is none. */
  replace(target: object, sizeBytes: number): Problem | undefined {
    this.#bytes.set(target, 0);
    if (this.#bytes.fits(target, sizeBytes)) {
      this.#bytes.set(target, sizeBytes);
      return undefined;
    }
    return {
      reason: "baseline_memory",
      message: `allocations and waits are not stored, because there is no room for a baseline of ${sizeBytes} bytes: used=${this.usedBytes} limit=${this.#bytes.capacity}`,
      remedy: "raise -scrape.max-baseline-memory, of which one target may use an eighth, or add scrapers",
    };
  }
}
