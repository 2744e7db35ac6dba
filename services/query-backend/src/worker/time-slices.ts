import { type Clock, VirtualTimes, yieldToEventLoop } from "@hearth/runtime";
import { beginWork, reportProgress } from "@hearth/worker-pool";

/** How long a tenant may compute before the others are considered. */
export const SLICE_MS = 10;
/** A read from a local disk or from the page cache returns within this time. */
export const QUICK_READ_MS = 3;

export interface TimeSlicesDeps {
  readonly clock: Pick<Clock, "monotonicMs" | "sleep">;
  readonly yieldToEventLoop?: () => Promise<void>;
}

/**
 * Shares a thread's CPU time equally among fairness keys (usually tenants), however many queries
 * each of them has. Work asks before every step, and the key that has had the least time goes on
 * first. Nobody holds the thread between steps, so work that waits for the bucket delays no one.
 */
export class TimeSlices {
  readonly #deps: Required<TimeSlicesDeps>;
  readonly #waiting = new Map<string, (() => void)[]>();
  readonly #virtualTimes = new VirtualTimes();
  /** The fairness key of the current slice. */
  #fairnessKey: string | undefined;
  #sliceStartMs = 0;
  #lastStepMs = 0;
  #isDispatching = false;
  /**
   * The fairness key last passed to `beginWork`. Passing it again would reset the input bytes that
   * the thread's watchdog has counted, which allow a step more time.
   */
  #announced: string | undefined;
  #pause: Promise<unknown> | undefined;

  constructor(deps: TimeSlicesDeps) {
    this.#deps = { yieldToEventLoop, ...deps };
  }

  /** Resolves when `fairnessKey` may compute. Await it before each step, and after each read. */
  async yieldIfDue(fairnessKey: string): Promise<void> {
    const nowMs = this.#deps.clock.monotonicMs();
    if (fairnessKey === this.#fairnessKey && nowMs < this.#sliceStartMs + SLICE_MS) {
      this.#lastStepMs = nowMs;
      return reportProgress();
    }
    const { promise, resolve } = Promise.withResolvers<void>();
    if (!this.#waiting.has(fairnessKey)) this.#waiting.set(fairnessKey, []);
    this.#waiting.get(fairnessKey)!.push(resolve);
    if (!this.#isDispatching) void this.#dispatch();
    await promise;
  }

  /** Runs `work`, and starts no step until it has ended. */
  pauseFor<T>(work: () => Promise<T>): Promise<T> {
    const result = work();
    this.#sliceStartMs = -Infinity;
    this.#pause = Promise.allSettled([this.#pause, result]).then(() => undefined);
    return result;
  }

  async #dispatch(): Promise<void> {
    const { clock } = this.#deps;
    this.#isDispatching = true;
    await this.#deps.yieldToEventLoop();
    while (this.#waiting.size > 0) {
      await this.#pause;
      const startMs = (this.#sliceStartMs = clock.monotonicMs());
      if (this.#expectsQuickRead()) await clock.sleep(1);
      else this.#resume(this.#virtualTimes.next(this.#waiting.keys())!);
      await this.#deps.yieldToEventLoop();
      this.#virtualTimes.charge(this.#fairnessKey!, clock.monotonicMs() - startMs);
    }
    this.#fairnessKey = undefined;
    this.#isDispatching = false;
  }

  /**
   * Tells whether to keep the thread idle for a moment, because the current tenant may be about to
   * finish a read, and all waiting tenants have had more CPU time. A step cannot be interrupted, so
   * if another tenant's step of 200 ms followed each of a small query's 50 reads, that query would
   * take 10 s.
   */
  #expectsQuickRead(): boolean {
    if (this.#fairnessKey === undefined || this.#sliceStartMs >= this.#lastStepMs + QUICK_READ_MS)
      return false;
    const aheadMs = this.#virtualTimes.of(this.#fairnessKey) + SLICE_MS;
    return [...this.#waiting.keys()].every((fairnessKey) => this.#virtualTimes.of(fairnessKey) > aheadMs);
  }

  #resume(fairnessKey: string): void {
    const steps = this.#waiting.get(fairnessKey)!;
    steps.shift()!();
    if (steps.length === 0) this.#waiting.delete(fairnessKey);
    this.#fairnessKey = fairnessKey;
    this.#lastStepMs = this.#sliceStartMs;
    if (fairnessKey === this.#announced) reportProgress();
    else beginWork(fairnessKey);
    this.#announced = fairnessKey;
  }
}
