/*
 * A check reads samples, usually to compare an older selection (side A) with a newer one (side B).
 * Every request plans its checks anew, but reading samples is expensive. So a stored result is used
 * until it is out of date, for example because profiles arrived late, or because side B has reached
 * another of the ages in `REPEAT_AGES_MINUTES`.
 */
import { MINUTE_MS } from "@hearth/runtime/time-units";
import { advance, lengthOf } from "../sides/profiled-time.ts";
import { LATE_SHARE, MIN_SIDE_MS, REPEAT_AGES_MINUTES } from "../thresholds.ts";
import {
  type RegressionCheck,
  type CheckRecord,
  type Comparison,
  type DueCheck,
  type FinishedComparison,
  type RecordKey,
  type Side,
} from "./check.ts";
import { leastCountIn, levelsIn, type ServiceHistory, sideOf, usageOf } from "./service-history.ts";

export interface ComparisonPlan extends Comparison {
  /** For a release, the start of each stage of its rollout. See `rolloutStagesOf`. */
  readonly stageStartsMs?: readonly number[];
}

/** A stored check still serves a request that ends this much earlier, since clients round times. */
export const END_TOLERANCE_MS = 5 * MINUTE_MS;

/** By the type of the check (see `Comparison` and `Scan`). Lower numbers run first. */
const PRIORITIES = { release: 0, step: 1, recovery: 1, drift: 1, scan: 4 };
/** Added to the priority of a check that has a result already. */
const REPEAT_PRIORITY = 2;

/** Serves planned checks of one service from the stored ones, and collects those that must run. */
export class CheckPlanner {
  readonly history: ServiceHistory;
  readonly records: readonly CheckRecord[];
  readonly #due = new Map<string, DueCheck<RegressionCheck>>();

  constructor(history: ServiceHistory, records: readonly CheckRecord[]) {
    this.history = history;
    this.records = records;
  }

  /** The checks that must run, because their result is missing or out of date. */
  get due(): DueCheck<RegressionCheck>[] {
    return [...this.#due.values()];
  }

  /** Changes that are closer than this count as one, since no side would fit between them. */
  get toleranceMs(): number {
    return Math.max(MIN_SIDE_MS, this.history.grid.stepMs);
  }

  hasSameKey(a: RecordKey, b: RecordKey): boolean {
    return a.key === b.key && Math.abs(a.timeMs - b.timeMs) < this.toleranceMs;
  }

  /** Returns the best known result, and notes the check as due unless that result is up to date. */
  compare(plan: ComparisonPlan): FinishedComparison | undefined {
    const known = this.records
      .filter((record) => "finding" in record)
      .filter((record) => this.hasSameKey(record, plan))
      .sort((x, y) => y.planned.b.end - x.planned.b.end);
    const usable = known.filter((record) => record.planned.b.end <= this.history.endMs + END_TOLERANCE_MS);
    const fresh = usable.find((record) => !this.#isOutdated(record, plan));
    if (fresh) return fresh;
    const { stageStartsMs: _, ...check } = plan;
    const last = plan.type === "recovery" || usable[0]?.isIncomplete ? undefined : usable[0];
    const earlier = last && {
      a: last.a,
      b: last.b,
      pool: last.pool,
      isWidespread: last.isWidespread,
      finding: last.finding,
    };
    this.request(
      {
        ...check,
        a: this.#recounted(plan.a),
        b: this.#recounted(plan.b),
        timeMs: known[0]?.timeMs ?? plan.timeMs,
        ...(earlier && { earlier }),
      },
      { isRetrospective: usable.length < known.length, isRepeat: usable.length > 0 },
    );
    return usable[0];
  }

  request(
    check: RegressionCheck,
    { isRetrospective, isRepeat }: { isRetrospective: boolean; isRepeat: boolean },
  ): void {
    const { serviceName, profileTypeId, workload } = this.history;
    const priority = PRIORITIES[check.type] + (isRepeat ? REPEAT_PRIORITY : 0);
    this.#due.set(`${check.key} ${check.timeMs}`, {
      serviceName,
      profileTypeId,
      check: { ...check, ...(workload && { program: workload }) },
      isRetrospective,
      priority,
    });
  }

  /** Tells whether profiles have arrived for a side since it was planned. */
  hasLateProfiles(side: Side): boolean {
    const usage = usageOf(this.history, side.version);
    return (
      usage !== undefined &&
      leastCountIn(this.history, usage, side) > (1 + LATE_SHARE) * side.profileCount + 1
    );
  }

  /** A side that comes from an earlier check has an outdated profile count, so we count again. */
  #recounted(side: Side): Side {
    return { ...side, profileCount: sideOf(this.history, side.version, side).profileCount };
  }

  #isOutdated(known: FinishedComparison, plan: ComparisonPlan): boolean {
    if (known.finding.verdict === "leak" && this.#isMemoryFreed(known.b, plan.b.end)) return false;
    const { a, b } = known.planned;
    const isNewBreak = (timeMs: number): boolean =>
      !known.breaksMs?.includes(timeMs) &&
      [known.a, known.b].some(({ start, end }) => start < timeMs && timeMs < end);
    return (
      this.#hasGrown(known, plan) ||
      (plan.type === "drift" && (plan.b.version !== b.version || plan.b.start >= b.end)) ||
      (plan.breaksMs ?? []).some(isNewBreak) ||
      this.hasLateProfiles(b) ||
      (plan.type !== "recovery" && this.hasLateProfiles(a)) ||
      (plan.type !== "recovery" && plan.a.start < a.start - Math.max(lengthOf(a) / 2, this.toleranceMs))
    );
  }

  /** Tells whether side B has reached another age at which we compare, or its final length. */
  #hasGrown(known: FinishedComparison, { b, stageStartsMs, isComplete }: ComparisonPlan): boolean {
    const { grid, isGauge, usage } = this.history;
    const earlier = known.planned.b;
    const knownEndMs = stageStartsMs ? earlier.end : b.start + lengthOf(earlier);
    const gainMs = b.end - knownEndMs;
    if (known.finding.verdict === "too_early")
      return gainMs > grid.stepMs || (isComplete === true && !known.isComplete);
    if (stageStartsMs && gainMs <= grid.stepMs) return false;
    if (isComplete && gainMs > Math.max(END_TOLERANCE_MS, grid.stepMs)) return true;
    // Once the rollout's next stage has run for `MIN_SIDE_MS`, the ages of this stage no longer
    // count.
    return (stageStartsMs ?? [b.start]).some((startMs, i, all) =>
      REPEAT_AGES_MINUTES[isGauge ? "gauge" : "work"]
        .map((minutes) => advance(this.history, usage, { fromMs: startMs, byMs: minutes * MINUTE_MS }))
        .some(
          (timeMs) =>
            knownEndMs < timeMs && timeMs <= Math.min(b.end, (all[i + 1] ?? Infinity) + MIN_SIDE_MS),
        ),
    );
  }

  /**
   * Tells whether the heap has lost half of what it gained during `side`, as it does when a leaking
   * process restarts. A longer side would no longer grow steadily, and so would hide the leak.
   */
  #isMemoryFreed(side: Side, untilMs: number): boolean {
    const during = levelsIn(this.history, side);
    const later = untilMs > side.end ? levelsIn(this.history, { start: side.end, end: untilMs }) : [];
    const middle = (during[0]! + during.at(-1)!) / 2;
    return later.some((level) => level < middle);
  }
}
