import { DeadlineExceededError, rejection } from "@hearth/errors";
import { type Clock, runningMs } from "@hearth/runtime";

import type { BlockToRead, QueryPlan } from "../plan/plan-query.ts";
import { durationText } from "../request/duration-text.ts";
import type { QueryRange } from "../request/time-range.ts";
import { TIMEOUT_MESSAGE } from "./query-errors.ts";
import { type FinishedLeaf, hopelessEndMs, suggestedRangeMs } from "./time-estimate.ts";

const SETTING = "-query-backend.client-timeout";

/** A backend gets our deadline, and may notice a moment before us that it has passed. */
const LIMIT_REACHED_SHARE = 0.95;

/** Follows the reads of one query, in order to stop it early and to explain a timeout. */
export class QueryProgress {
  readonly #limitMs: number;
  readonly #clock: Clock;
  readonly #start: { readonly monotonicMs: number; readonly runningMs: number };
  readonly #ranges = new Map<QueryPlan<BlockToRead>, QueryRange>();
  #leafCount = 0;
  #finishedCount = 0;
  /** When the query would have ended, if we have stopped it early. */
  #hopelessEndMs: number | undefined;

  constructor(limitMs: number, clock: Clock) {
    this.#limitMs = limitMs;
    this.#clock = clock;
    this.#start = { monotonicMs: clock.monotonicMs(), runningMs: runningMs(clock) };
  }

  /**
   * Notes that a read of `plan` begins. Call the result with the run time of each finished leaf. It
   * throws a `DeadlineExceededError` once it is clear that the read cannot end in time.
   */
  beginRead(plan: QueryPlan<BlockToRead>, range: QueryRange): (runMs: number) => void {
    const leafCount = plan.leaves.length;
    const finished: FinishedLeaf[] = [];
    this.#ranges.set(plan, range);
    this.#leafCount += leafCount;
    return (runMs) => {
      const endMs = this.#clock.monotonicMs() - this.#start.monotonicMs;
      finished.push({ endMs, runMs });
      this.#finishedCount++;
      // Stalls of this process extend the limit (see `deadline`). We expect them to continue.
      const stretch = Math.max(1, endMs / Math.max(1, this.#elapsedMs));
      this.#hopelessEndMs ??= hopelessEndMs({ leafCount, finished }, stretch * this.#limitMs);
      if (this.#hopelessEndMs !== undefined) throw new DeadlineExceededError(TIMEOUT_MESSAGE);
    };
  }

  /**
   * Adds the limit and a range that would work to a timeout. Any other error is returned unchanged,
   * and so is the timeout of a caller whose own deadline came first.
   */
  explain(error: unknown): unknown {
    const endMs = this.#hopelessEndMs;
    const isOurs = endMs !== undefined || this.#elapsedMs >= LIMIT_REACHED_SHARE * this.#limitMs;
    if (!isOurs || !(error instanceof DeadlineExceededError)) return error;
    const need =
      endMs === undefined ? "more time" : `about ${durationText(1000 * Math.ceil(endMs / 1000))} or more`;
    const rangeMs = this.#suggestedRangeMs();
    const stated = rejection({
      reason: "query_too_slow",
      problem: `${TIMEOUT_MESSAGE}. The query needs ${need}, and the limit is ${durationText(this.#limitMs)} (${SETTING})`,
      setting: SETTING,
      remedy: rangeMs === undefined ? undefined : `try the last ${durationText(rangeMs)} of its range`,
    });
    return new DeadlineExceededError(
      { ...stated, ...(rangeMs !== undefined && { suggestedRangeMs: rangeMs }) },
      { cause: error },
    );
  }

  get #elapsedMs(): number {
    return runningMs(this.#clock) - this.#start.runningMs;
  }

  #suggestedRangeMs(): number | undefined {
    const plans = Array.from(this.#ranges, ([{ leaves }, range]) => ({
      range,
      blocks: leaves.flatMap(({ blocks }) => blocks),
    }));
    const counts = { leafCount: this.#leafCount, finishedCount: this.#finishedCount };
    return suggestedRangeMs({ plans, ...counts, elapsedMs: this.#elapsedMs }, this.#limitMs);
  }
}
