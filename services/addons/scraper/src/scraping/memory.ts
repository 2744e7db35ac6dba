import { childController } from "@hearth/runtime";

import { ScrapeError, type Problem } from "../problem.ts";
import { FairShares, type FairnessKey } from "./fair-shares.ts";

/** The memory of one profile, from its first byte until it is stored. */
export interface Reservation extends Disposable {
  /** Aborts with a {@link ScrapeError} if the profile has to make room for others. */
  readonly signal: AbortSignal;
  resize(sizeBytes: number): void;
}

/**
 * Bounds the memory of profiles in flight. When it is full, we evict the largest profile of whoever
 * uses the most, so that targets which send a lot slowly cannot starve the others.
 */
export class InFlightBudget {
  readonly #bytes: FairShares<(error: ScrapeError) => void>;

  constructor(maxBytes: number) {
    this.#bytes = new FairShares(maxBytes);
  }

  get usedBytes(): number {
    return this.#bytes.total;
  }

  reserve(fairnessKey: FairnessKey, parent: AbortSignal): Reservation {
    const controller = childController(parent);
    const evict = (error: ScrapeError): void => {
      this.#bytes.set(fairnessKey, evict, 0);
      controller.abort(error);
    };
    return {
      signal: controller.signal,
      resize: (sizeBytes) => {
        if (controller.signal.aborted) return;
        this.#bytes.set(fairnessKey, evict, sizeBytes);
        // Find the largest user's largest profile, and call its `evict`.
        while (!this.#bytes.fits(0)) this.#bytes.largest()!.largest()!(this.#overloaded());
      },
      [Symbol.dispose]: () => {
        this.#bytes.set(fairnessKey, evict, 0);
        controller[Symbol.dispose]();
      },
    };
  }

  #overloaded(): ScrapeError {
    return new ScrapeError({
      reason: "overloaded",
      message: `profiles in flight need more than ${this.#bytes.capacity} bytes, and this job or namespace used the most`,
      remedy: "raise -scrape.max-buffer-memory or add scrapers, and check that distributors accept pushes",
    });
  }
}

export interface BaselineHolder {
  readonly fairnessKey: FairnessKey;
  /** Forgets the baseline, and frees its memory. */
  dropBaseline(): void;
}

/**
 * Bounds the memory of baselines: the cumulative totals of each target's previous scrape, which we
 * subtract from the next one to get a delta. A baseline that does not fit displaces those of a
 * tenant, job or namespace that uses more, or else is rejected. Evicting the oldest instead would
 * always hit the target that is scraped next, so that no target would get a delta.
 */
export class BaselineMemory {
  readonly #bytes: FairShares<BaselineHolder>;

  constructor(maxBytes: number) {
    this.#bytes = new FairShares(maxBytes);
  }

  get usedBytes(): number {
    return this.#bytes.total;
  }

  /** Frees a target's memory, and reserves some for its next baseline or returns why it cannot. */
  replace(target: BaselineHolder, sizeBytes: number): Problem | undefined {
    this.#bytes.set(target.fairnessKey, target, 0);
    if (this.#evictFor(target.fairnessKey, sizeBytes)) {
      this.#bytes.set(target.fairnessKey, target, sizeBytes);
      return undefined;
    }
    return {
      reason: "baseline_memory",
      message: `allocations and waits are not stored, because there is no room for a baseline of ${sizeBytes} bytes: used=${this.usedBytes} limit=${this.#bytes.capacity}`,
      remedy: "raise -scrape.max-baseline-memory, of which one target may use an eighth, or add scrapers",
    };
  }

  #evictFor(fairnessKey: FairnessKey, sizeBytes: number): boolean {
    if (sizeBytes > this.#bytes.capacity / 8) return false;
    while (!this.#bytes.fits(sizeBytes)) {
      const other = this.#bytes.itemsToEvictFor(fairnessKey, sizeBytes)?.oldest();
      if (other === undefined) return false;
      other.dropBaseline();
    }
    return true;
  }
}
