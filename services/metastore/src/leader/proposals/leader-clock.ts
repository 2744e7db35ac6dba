import type { Clock } from "@hearth/runtime";

/**
 * The largest forward jump of the wall clock that command timestamps follow immediately. After a
 * larger jump, they catch up gradually.
 */
const MAX_AHEAD_NANOS = 5n * 60n * 1_000_000_000n;

export interface StampInput {
  readonly wallNanos: bigint;
  readonly lastStampNanos: bigint;
  /**
   * The monotonic time elapsed since the previous timestamp, or undefined if this process has not
   * issued a timestamp yet.
   */
  readonly sinceLastNanos: bigint | undefined;
}

/**
 * After the wall clock jumps forward, command timestamps advance this many times faster than real
 * time until they have caught up.
 *
 * We cannot simply ignore the jump, because the new time may be correct, for example after the
 * machine wakes from sleep. A deletion covers data only up to its command's timestamp, so lagging
 * timestamps would make deletions miss recent data.
 */
const CATCH_UP = 2n;

/**
 * Returns the timestamp for the next command. This is normally the wall-clock time, and it is
 * always later than the previous timestamp.
 *
 * If the wall clock jumps forward by more than {@link MAX_AHEAD_NANOS}, timestamps catch up
 * gradually. If they jumped along with the clock, all leases would expire at once, and data could
 * expire too early.
 */
export function nextStamp(input: StampInput): { stampNanos: bigint; isClamped: boolean } {
  const earliest = input.lastStampNanos + 1n;
  if (input.sinceLastNanos !== undefined) {
    const steadyNanos = input.lastStampNanos + input.sinceLastNanos;
    if (input.wallNanos > steadyNanos + MAX_AHEAD_NANOS) {
      const aheadNanos = input.lastStampNanos + CATCH_UP * input.sinceLastNanos;
      const stampNanos = aheadNanos < input.wallNanos ? aheadNanos : input.wallNanos;
      return { stampNanos: stampNanos > earliest ? stampNanos : earliest, isClamped: true };
    }
  }
  return { stampNanos: input.wallNanos > earliest ? input.wallNanos : earliest, isClamped: false };
}

/** Issues strictly increasing timestamps for the commands that the leader proposes. */
export class LeaderClock {
  readonly #clock: Clock;
  readonly #onClamp: () => void;
  #lastStampNanos = 0n;
  #lastStampAtMs: number | undefined;

  constructor(clock: Clock, onClamp: () => void) {
    this.#clock = clock;
    this.#onClamp = onClamp;
  }

  /**
   * Returns the timestamp for the next command.
   *
   * @param appliedStampNanos - the timestamp of the most recently applied command.
   */
  stamp(appliedStampNanos: bigint): bigint {
    const nowMs = this.#clock.monotonicMs();
    const lastStampNanos =
      appliedStampNanos > this.#lastStampNanos ? appliedStampNanos : this.#lastStampNanos;
    const sinceLastNanos =
      this.#lastStampAtMs === undefined ? undefined : BigInt(Math.round((nowMs - this.#lastStampAtMs) * 1e6));
    const { stampNanos, isClamped } = nextStamp({
      wallNanos: this.#clock.nowNanos(),
      lastStampNanos,
      sinceLastNanos,
    });
    if (isClamped) this.#onClamp();
    this.#lastStampNanos = stampNanos;
    this.#lastStampAtMs = nowMs;
    return stampNanos;
  }
}
