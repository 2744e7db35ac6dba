import { RETRY, storageFailure, UnavailableError } from "@hearth/errors";
import type { BucketReader, ByteRange } from "@hearth/object-store";
import { childController, deadline, runningMs, untilAborted, type Clock } from "@hearth/runtime";

/** The time that the response needs to reach the caller before its deadline. */
const MARGIN_MS = 500;

/**
 * Distinguishes an unresponsive bucket from a query that is too large. Both would end in the
 * caller's timeout, whose message advises a smaller query.
 */
export class StallDetector implements BucketReader {
  readonly #store: BucketReader;
  readonly #clock: Clock;
  #pendingCount = 0;
  /** Since when reads have been pending without any of them succeeding. */
  #silentSinceMs = 0;

  constructor(store: BucketReader, clock: Clock) {
    this.#store = store;
    this.#clock = clock;
  }

  /** `get` and `list` are not watched. They read only debug information, with its own timeout. */
  readonly get: BucketReader["get"] = (...args) => this.#store.get(...args);
  readonly list: BucketReader["list"] = (...args) => this.#store.list(...args);

  async getRange(key: string, range: ByteRange, signal: AbortSignal): Promise<Uint8Array> {
    if (this.#pendingCount++ === 0) this.#silentSinceMs = runningMs(this.#clock);
    try {
      const bytes = await this.#store.getRange(key, range, signal);
      this.#silentSinceMs = runningMs(this.#clock);
      return bytes;
    } finally {
      this.#pendingCount--;
    }
  }

  /**
   * Runs `work`, but fails shortly before `limitMs` is over if the bucket has been silent for at
   * least half of that time.
   */
  async run<T>(limitMs: number, work: (signal: AbortSignal) => Promise<T>, signal: AbortSignal): Promise<T> {
    if (!Number.isFinite(limitMs) || limitMs < 3 * MARGIN_MS) return work(signal);
    using call = childController(signal);
    using timer = deadline(limitMs - MARGIN_MS, this.#clock);
    const silence = new AbortController();
    const check = (): void => {
      const silentMs = Math.round(runningMs(this.#clock) - this.#silentSinceMs);
      if (this.#pendingCount === 0 || silentMs < limitMs / 2) return;
      silence.abort(
        new UnavailableError(
          storageFailure({
            problem: `object storage failed to respond to reads for ${silentMs} ms`,
            remedy: RETRY,
          }),
        ),
      );
      call.abort();
    };
    timer.signal.addEventListener("abort", check);
    return await untilAborted(work(call.signal), silence.signal);
  }
}
