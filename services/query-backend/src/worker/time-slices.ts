import { type Clock, VirtualTimes, nextRound } from "@hearth/runtime";
import { beginWork, reportProgress } from "@hearth/worker-pool";

/** How long an owner may compute before the others are considered. */
export const SLICE_MS = 10;
/** A read from a local disk or from the page cache returns within this time. */
export const QUICK_READ_MS = 3;

export interface TimeSlicesDeps {
  readonly clock: Pick<Clock, "monotonicMs" | "sleep">;
  readonly nextRound?: () => Promise<void>;
}

/**
 * Shares a thread's CPU time equally among owners, such as tenants, however many queries each of
 * them has. Work asks before every step, and the owner that has had the least time goes on first.
 * Nobody holds the thread between steps, so work that waits for the bucket delays no one.
 */
export class TimeSlices {
  readonly #deps: Required<TimeSlicesDeps>;
  readonly #waiting = new Map<string, (() => void)[]>();
  readonly #virtualTimes = new VirtualTimes();
  /** The owner of the current slice. */
  #owner: string | undefined;
  #sliceStartMs = 0;
  #lastStepMs = 0;
  #isDispatching = false;
  /** The owner last reported to the thread's watchdog. A repeat would reset its count of input. */
  #announced: string | undefined;
  #pause: Promise<unknown> | undefined;

  constructor(deps: TimeSlicesDeps) {
    this.#deps = { nextRound, ...deps };
  }

  /** Resolves when `owner` may compute. Await it before each step, and after each read. */
  async pass(owner: string): Promise<void> {
    const nowMs = this.#deps.clock.monotonicMs();
    if (owner === this.#owner && nowMs < this.#sliceStartMs + SLICE_MS) {
      this.#lastStepMs = nowMs;
      return reportProgress();
    }
    const { promise, resolve } = Promise.withResolvers<void>();
    if (!this.#waiting.has(owner)) this.#waiting.set(owner, []);
    this.#waiting.get(owner)!.push(resolve);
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
    await this.#deps.nextRound();
    while (this.#waiting.size > 0) {
      await this.#pause;
      const startMs = (this.#sliceStartMs = clock.monotonicMs());
      if (this.#expectsQuickRead()) await clock.sleep(1);
      else this.#resume(this.#virtualTimes.next(this.#waiting.keys())!);
      await this.#deps.nextRound();
      this.#virtualTimes.charge(this.#owner!, clock.monotonicMs() - startMs);
    }
    this.#owner = undefined;
    this.#isDispatching = false;
  }

  /**
   * A step cannot be interrupted. If another owner's step of 200 ms followed each of a small
   * query's 50 reads, that query would take 10 s. So an owner that has had far more time waits a
   * moment for such reads.
   */
  #expectsQuickRead(): boolean {
    if (this.#owner === undefined || this.#sliceStartMs >= this.#lastStepMs + QUICK_READ_MS) return false;
    const aheadMs = this.#virtualTimes.of(this.#owner) + SLICE_MS;
    return [...this.#waiting.keys()].every((owner) => this.#virtualTimes.of(owner) > aheadMs);
  }

  #resume(owner: string): void {
    const steps = this.#waiting.get(owner)!;
    steps.shift()!();
    if (steps.length === 0) this.#waiting.delete(owner);
    this.#owner = owner;
    this.#lastStepMs = this.#sliceStartMs;
    if (owner === this.#announced) reportProgress();
    else beginWork(owner);
    this.#announced = owner;
  }
}
