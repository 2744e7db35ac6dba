import { ManualClock } from "@hearth/testing";

/** The clocks of a machine that can sleep, and whose wall clock can be wrong. */
export class MachineClock extends ManualClock {
  aheadMs = 0;
  /** The time that has passed while the monotonic clock stood still. */
  asleepMs = 0;

  get trueMs(): number {
    return super.nowMs() + this.asleepMs;
  }

  override nowMs(): number {
    return this.trueMs + this.aheadMs;
  }

  /** A sleep of 0 only lets other work run, so it does not wait for the next step. */
  override sleep(ms: number, signal?: AbortSignal): Promise<void> {
    return ms === 0 ? Promise.resolve() : super.sleep(ms, signal);
  }
}
