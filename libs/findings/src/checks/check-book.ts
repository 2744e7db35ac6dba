import type { Check, CheckRecord, Comparison, DueCheck, FinishedComparison, Side, Topic } from "./check.ts";
import { lengthOf } from "./check.ts";
import { leastCountIn, levelsIn, MINUTE_MS, type ServiceHistory, usageOf } from "./service-history.ts";

export interface ComparisonPlan extends Comparison {
  /** Whether side B has its full length, or cannot grow any more. */
  readonly isComplete: boolean;
  /** Times of other changes, which the sides should not span. */
  readonly breaksMs?: readonly number[];
}

/** A comparison is repeated when side B reaches one of these lengths. Only leaks get past 60. */
const STAGE_MINUTES = [10, 20, 40, 60, 120, 240];
/** The comparisons that are made besides those of CPU time and the heap are repeated less often. */
const FEW_STAGE_MINUTES = [10, 20, 60, 240];
/** A kept check still answers a request that ends this much earlier, since clients round times. */
export const END_TOLERANCE_MS = 5 * MINUTE_MS;
const TIME_TOLERANCE_MS = 10 * MINUTE_MS;
/** A side must gain this share of profiles before its check is repeated. */
const LATE_SHARE = 0.05;

const PRIORITIES = { release: 0, step: 1, recovery: 1, drift: 1, scan: 4 };
/** Added to the priority of a check that has a result already. */
const REPEAT_PRIORITY = 2;

/** Answers planned checks of one service from the kept ones, and collects those that must run. */
export class CheckBook {
  readonly history: ServiceHistory;
  readonly records: readonly CheckRecord[];
  readonly #due = new Map<string, DueCheck>();

  constructor(history: ServiceHistory, records: readonly CheckRecord[]) {
    this.history = history;
    this.records = records;
  }

  get due(): DueCheck[] {
    return [...this.#due.values()];
  }

  /** The largest difference between two estimates of the time of one change. */
  get toleranceMs(): number {
    return Math.max(TIME_TOLERANCE_MS, this.history.grid.stepMs);
  }

  isSameTopic(a: Topic, b: Topic): boolean {
    return a.key === b.key && Math.abs(a.timeMs - b.timeMs) < this.toleranceMs;
  }

  /** Returns the best known result, and notes the check as due unless that result is up to date. */
  compare(plan: ComparisonPlan): FinishedComparison | undefined {
    const known = this.records
      .filter((record) => "finding" in record)
      .filter((record) => this.isSameTopic(record, plan))
      .sort((x, y) => y.b.end - x.b.end);
    const usable = known.filter(({ b }) => b.end <= this.history.endMs + END_TOLERANCE_MS);
    const fresh = usable.find((record) => !this.#isOutdated(record, plan));
    if (fresh) return fresh;
    const { isComplete: _, breaksMs: __, ...check } = plan;
    this.request(
      { ...check, timeMs: known[0]?.timeMs ?? plan.timeMs },
      { isRetrospective: usable.length < known.length, isRepeat: usable.length > 0 },
    );
    return usable[0];
  }

  request(
    check: Check,
    { isRetrospective, isRepeat }: { isRetrospective: boolean; isRepeat: boolean },
  ): void {
    const { serviceName, profileTypeId, program } = this.history;
    const priority = PRIORITIES[check.type] + (isRepeat ? REPEAT_PRIORITY : 0);
    this.#due.set(`${check.key} ${check.timeMs}`, {
      serviceName,
      profileTypeId,
      check: { ...check, ...(program && { program }) },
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

  #isOutdated(known: FinishedComparison, plan: ComparisonPlan): boolean {
    if (known.finding.verdict === "leak" && this.#isReleased(known.b, plan.b.end)) return false;
    const isSideBySide = ({ a, b }: Comparison): boolean => a.end > b.start;
    const spans = ({ a, b }: Comparison, timeMs: number): boolean =>
      [a, b].some(({ start, end }) => start < timeMs && timeMs < end);
    const gainMs = lengthOf(plan.b) - lengthOf(known.b);
    const isMain = plan.type !== "drift" && this.history.betweenReleases === "all";
    const stageOf = (side: Side): number =>
      (isMain ? STAGE_MINUTES : FEW_STAGE_MINUTES).filter((minutes) => lengthOf(side) >= minutes * MINUTE_MS)
        .length;
    return (
      stageOf(plan.b) > stageOf(known.b) ||
      (plan.type === "drift" && plan.b.version !== known.b.version) ||
      (plan.isComplete && gainMs > Math.max(END_TOLERANCE_MS, this.history.grid.stepMs)) ||
      (plan.type !== "recovery" && plan.a.profileCount > 1.5 * known.a.profileCount) ||
      isSideBySide(plan) !== isSideBySide(known) ||
      (plan.breaksMs ?? []).some((timeMs) => spans(known, timeMs) && !spans(plan, timeMs)) ||
      this.hasLateProfiles(known.b) ||
      (plan.type !== "recovery" && this.hasLateProfiles(known.a))
    );
  }

  /**
   * Tells whether the heap has lost half of what it gained during `side`, as it does when a leaking
   * process restarts. A longer side would no longer grow steadily, and so would hide the leak.
   */
  #isReleased(side: Side, untilMs: number): boolean {
    const during = levelsIn(this.history, side);
    const later = untilMs > side.end ? levelsIn(this.history, { start: side.end, end: untilMs }) : [];
    const middle = (during[0]! + during.at(-1)!) / 2;
    return later.some((level) => level < middle);
  }
}
