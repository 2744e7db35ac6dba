import type { Clock } from "@hearth/runtime";
import { FailedPreconditionError } from "@hearth/errors";
import type { Logger } from "@hearth/telemetry";

/** Clocks that differ by more than this disagree. */
const MAX_SKEW_MS = 30_000;
const COMPARE_INTERVAL_MS = 30_000;

export interface GroupClockDeps {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly peerNames: () => readonly string[];
  /** Returns the time on another node's wall clock. */
  readonly askTime: (peer: string, signal: AbortSignal) => Promise<number>;
}

/** The wall clock of a metastore node, which the other nodes can outvote. */
export class GroupClock {
  readonly #deps: GroupClockDeps;
  /** For each peer that has responded, its wall clock minus our monotonic clock. */
  #offsetsMs: readonly number[] = [];
  #isOutvoted = false;

  constructor(deps: GroupClockDeps) {
    this.#deps = deps;
  }

  monotonicMs(): number {
    return this.#deps.clock.monotonicMs();
  }

  /** Returns this node's time, unless most nodes agree on another one. */
  nowMs(): number {
    const times = this.#times();
    return times.find((timeMs) => countNear(times, timeMs) > times.length / 2) ?? times[0]!;
  }

  /**
   * Checks, before a deletion is accepted, that a majority of the known clocks agree on the time.
   *
   * @param callerMs - the time in the process that has sent the request, or 0 if it is not known.
   * @param endMs - the end of the range to delete, or 0 for now. Nothing has to be confirmed if
   *   that end has passed on all clocks.
   * @throws {FailedPreconditionError} if the clocks disagree.
   */
  async confirm(
    { callerMs, endMs }: { callerMs: number; endMs: number },
    signal: AbortSignal,
  ): Promise<void> {
    await this.#compare(signal);
    const times = this.#times();
    // The caller may share this node's clock, so it gets a vote only if no peer has responded.
    if (times.length === 1 && callerMs > 0) times.push(callerMs);
    if (countNear(times, this.nowMs()) > times.length / 2 || (endMs > 0 && endMs <= Math.min(...times)))
      return;
    const apartSeconds = Math.round((Math.max(...times) - Math.min(...times)) / 1000);
    throw new FailedPreconditionError(
      `the servers' clocks disagree, so nothing was deleted; correct them, or name an end that has passed on all of them: difference_seconds=${apartSeconds}`,
    );
  }

  async compareUntil(stop: AbortSignal): Promise<void> {
    for (;;) {
      await this.#compare(stop);
      await this.#deps.clock.sleep(COMPARE_INTERVAL_MS, stop);
    }
  }

  async #compare(signal: AbortSignal): Promise<void> {
    const { askTime, clock, logger, peerNames } = this.#deps;
    const ask = async (peer: string): Promise<number> => (await askTime(peer, signal)) - clock.monotonicMs();
    const results = await Promise.allSettled(peerNames().map(ask));
    this.#offsetsMs = results.flatMap((result) => (result.status === "fulfilled" ? [result.value] : []));
    const aheadMs = Math.round(clock.nowMs() - this.nowMs());
    const isOutvoted = Math.abs(aheadMs) > MAX_SKEW_MS;
    if (isOutvoted && !this.#isOutvoted)
      logger.warn("this machine's clock disagrees with the other metastore nodes: correct it", { aheadMs });
    this.#isOutvoted = isOutvoted;
  }

  /** Returns the present time on each known clock, starting with our own. */
  #times(): number[] {
    return [this.#deps.clock.nowMs(), ...this.#offsetsMs.map((offsetMs) => this.monotonicMs() + offsetMs)];
  }
}

function countNear(times: readonly number[], timeMs: number): number {
  return times.filter((otherMs) => Math.abs(otherMs - timeMs) <= MAX_SKEW_MS).length;
}
