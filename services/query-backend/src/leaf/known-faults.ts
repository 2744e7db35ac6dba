import type { DataLossError, NotFoundError } from "@hearth/errors";
import { type Clock, RecentMap } from "@hearth/runtime";

/** The reason why part of a block cannot be read: it is damaged, or its object is missing. */
export type Fault = DataLossError | NotFoundError;

/** After this time, an unreadable part is tried again, since its object may have been restored. */
const FAULT_TTL_MS = 15_000;
const MAX_FAULTS = 10_000;

/**
 * Remembers damaged and missing data for a short time, so that queries do not keep trying to read
 * it.
 */
export class KnownFaults {
  readonly #clock: Clock;
  readonly #faults = new RecentMap<string, { readonly fault: Fault; readonly untilMs: number }>(MAX_FAULTS);

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** @param key - key of a dataset part, or the id of a block whose object is missing. */
  get(key: string): Fault | undefined {
    const known = this.#faults.get(key);
    return known && known.untilMs > this.#clock.monotonicMs() ? known.fault : undefined;
  }

  remember(key: string, fault: Fault): void {
    this.#faults.set(key, { fault, untilMs: this.#clock.monotonicMs() + FAULT_TTL_MS }, 1);
  }
}
