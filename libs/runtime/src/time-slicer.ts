import type { Clock } from "./clock.ts";

/** Default time that a computation may run before it yields. */
const SLICE_MS = 10;

/**
 * A computation that can be interrupted wherever it yields. A step costs far less than an `await`,
 * and the computation needs no clock. Run it with {@link TimeSlicer.finish} or {@link atOnce}.
 */
export type Stepwise<Result> = Generator<void, Result, void>;

/**
 * Makes a long computation yield to the event loop at regular intervals. A plain `await` is not
 * enough, because awaiting an already resolved promise does not return to the event loop. I/O,
 * timers and other computations would be blocked until the computation finished.
 */
export class TimeSlicer {
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #sliceMs: number;
  readonly #waitToResume: () => Promise<void>;
  /** The monotonic time at which the computation started or last resumed. */
  #startMs: number;
  #pause: Promise<void> | undefined;

  /**
   * Starts the computation's first time slice.
   *
   * @param options - `sliceMs` is how long the computation may run before it yields. `waitToResume`
   *   is called to yield, and resolves when the computation may continue.
   */
  constructor(
    clock: Pick<Clock, "monotonicMs">,
    { sliceMs, waitToResume } = { sliceMs: SLICE_MS, waitToResume: yieldToEventLoop },
  ) {
    this.#clock = clock;
    this.#sliceMs = sliceMs;
    this.#waitToResume = waitToResume;
    this.#startMs = clock.monotonicMs();
  }

  /**
   * Yields to the event loop if the computation has used up its time slice. The call is very cheap
   * when it does not yield, so await it after every small unit of work.
   */
  async yieldIfDue(): Promise<void> {
    if (!this.#isSliceOver) return;
    // If several concurrent parts of the computation get here, they all wait for the same pause.
    await (this.#pause ??= this.#startPause());
  }

  /** Runs a computation to its end, and yields to the event loop whenever its time is up. */
  async finish<Result>(steps: Stepwise<Result>, signal: AbortSignal): Promise<Result> {
    for (;;) {
      const step = steps.next();
      if (step.done) return step.value;
      if (!this.#isSliceOver) continue;
      await this.yieldIfDue();
      signal.throwIfAborted();
    }
  }

  get #isSliceOver(): boolean {
    return this.#clock.monotonicMs() - this.#startMs >= this.#sliceMs;
  }

  async #startPause(): Promise<void> {
    await this.#waitToResume();
    this.#startMs = this.#clock.monotonicMs();
    this.#pause = undefined;
  }
}

/** Runs a computation to its end without interrupting it. */
export function atOnce<Result>(steps: Stepwise<Result>): Result {
  for (;;) {
    const step = steps.next();
    if (step.done) return step.value;
  }
}

/** For how many iterations of the event loop in a row computations give way to new connections. */
export const MAX_SKIPPED_ITERATIONS = 16;
let acceptedCount = 0;

/**
 * Notes that a port has accepted a connection. Node accepts only one per iteration of the event
 * loop, so if each iteration also ran a time slice of every computation, a burst of connections
 * would wait for many seconds.
 */
export function noteAccepted(): void {
  acceptedCount++;
}

/** Resolves in the next iteration of the event loop, or a few later while connections arrive. */
export function yieldToEventLoop(): Promise<void> {
  return new Promise((resolve) => {
    const check = (seenCount: number, skipsLeft: number): void => {
      if (acceptedCount === seenCount || skipsLeft === 0) resolve();
      else setImmediate(check, acceptedCount, skipsLeft - 1);
    };
    setImmediate(check, acceptedCount, MAX_SKIPPED_ITERATIONS);
  });
}
