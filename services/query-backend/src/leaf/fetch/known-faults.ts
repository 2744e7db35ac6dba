import { DataLossError, NotFoundError } from "@hearth/errors";
import { scaledLimit, type Clock, ByteCache } from "@hearth/runtime";

/** Why part of a block cannot be read: the data is corrupt, or the object is missing. */
export type Fault = DataLossError | NotFoundError;

export function isFault(error: unknown): error is Fault {
  return error instanceof DataLossError || error instanceof NotFoundError;
}

/** After this time, we try to read the data again, because the object may have been restored. */
const FAULT_TTL_MS = 15_000;
const CACHE_BYTES = 16 * 2 ** 20;
/** The memory of an error and its stack trace, without the message. */
const ERROR_BYTES = 1500;

/** Briefly remembers which data is corrupt or missing, so that queries don't keep reading it. */
export class KnownFaults {
  readonly #clock: Clock;
  readonly #faults = new ByteCache<{ readonly fault: Fault; readonly untilMs: number }>(
    scaledLimit(CACHE_BYTES),
  );

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Returns the fault recorded for `key`, or undefined if there is none or the record has expired.
   *
   * @param key - the cache key for an item of a dataset. To check whether a block's entire object
   *   is missing, pass the block ID instead.
   */
  get(key: string): Fault | undefined {
    const known = this.#faults.get(key);
    return known && known.untilMs > this.#clock.monotonicMs() ? known.fault : undefined;
  }

  remember(key: string, fault: Fault): void {
    this.#faults.set(
      key,
      { fault, untilMs: this.#clock.monotonicMs() + FAULT_TTL_MS },
      ERROR_BYTES + 2 * fault.message.length,
    );
  }
}
