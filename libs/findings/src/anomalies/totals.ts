/* Finds the anomalies and the lasting changes in the total of a service, or of one workload of it. */
import type { ChangeEvent } from "../changes/change-report.ts";
import { isDuringRollout, MAX_ROLLOUT_MS, type Rollout } from "../changes/releases.ts";
import { ANOMALY } from "../thresholds.ts";
import { type Candidate, mayRise, type Series } from "./candidates.ts";
import { findBesideRoutines } from "./routines.ts";
import { meanDuring } from "./timeline.ts";

export interface Total extends Series {
  /** The number of profiles in each step, which shows how many instances ran. */
  readonly counts: readonly number[];
  readonly rollouts: readonly Rollout[];
  /** How all services move together. Without it, small rises and falls are not looked for. */
  readonly trend: readonly number[] | undefined;
  /** The service's CPU time in each step, which shows its load. */
  readonly load: readonly number[] | undefined;
}

export interface TotalChanges {
  /** The clear rises, whether they are brief or lasting. */
  readonly anomalies: readonly ChangeEvent[];
  /** The lasting rises and falls of any size, which are worth a check. */
  readonly steps: readonly ChangeEvent[];
  /** The times at which a step only restored an earlier level. */
  readonly returnsMs: ReadonlySet<number>;
  readonly routinesMs: readonly number[];
}

/** Totals cannot tell whether a release is responsible, so these events never blame one. */
export function findInTotal(total: Total): TotalChanges {
  const findsSmallShifts = total.trend !== undefined;
  const { unusual = [], routines = [] } =
    findsSmallShifts || mayRise(total) ? findBesideRoutines({ ...total, findsSmallShifts }) : {};
  const eventOf = ({ event }: Candidate): ChangeEvent =>
    withRelease(event.isAnomaly && followsLoad(event, total) ? { ...event, isAnomaly: false } : event, total);
  const hasMoved = (each: Candidate): boolean => isBeyondFleet(eventOf(each), each.factor, total);
  const isStep = (each: Candidate): boolean =>
    unusual.includes(each) && each.isLasting && each.event.type !== "spike" && hasMoved(each);
  const steps: ChangeEvent[] = [];
  const returnsMs = new Set<number>();
  for (const step of unusual.filter(isStep)) {
    const event = eventOf(step);
    // If all services have fallen, and only one rises again, it does more than return.
    if (!step.undoes || !hasMoved(step.undoes)) steps.push({ ...event, isOver: event.endMs !== undefined });
    else if (isStep(step.undoes)) {
      steps.push(event);
      returnsMs.add(event.timeMs);
    }
  }
  return {
    anomalies: unusual.map(eventOf).filter(({ isAnomaly }) => isAnomaly),
    steps,
    returnsMs,
    routinesMs: routines.filter(({ isClear }) => isClear).map(({ event }) => event.timeMs),
  };
}

/** Tells whether a level has moved enough, both by itself and against the other services. */
function isBeyondFleet(
  { before, after, coincidingRelease }: ChangeEvent,
  factor: number,
  { trend, counts, grid }: Total,
): boolean {
  if (!trend) return false;
  const own = after.level / before.level;
  const relative = own / (meanDuring(trend, grid, after) / meanDuring(trend, grid, before));
  // Each instance has fixed costs, so twice as many need a little more for the same work.
  const scaling = meanDuring(counts, grid, after) / meanDuring(counts, grid, before);
  if (Math.log(scaling) / Math.log(factor) > 2) return false;
  // The two levels are up to an hour apart, so they also include the time of day.
  if (Math.abs(factor - 1) < ANOMALY.minLastingChange.withRelease) return false;
  const least = ANOMALY.minLastingChange[coincidingRelease ? "withRelease" : "without"];
  return Math.min(own, relative) >= 1 + least || Math.max(own, relative) <= 1 - least;
}

/**
 * A gauge's mean per instance also rises when fewer instances share the work. And it may grow all
 * morning with the traffic, as slowly as a leak does.
 */
function followsLoad(
  { timeMs, before, after }: ChangeEvent,
  { isGauge, counts, load, grid }: Total,
): boolean {
  const factorOf = (levels: readonly number[]): number =>
    meanDuring(levels, grid, after) / meanDuring(levels, grid, before);
  const isSlow = after.startMs - timeMs > MAX_ROLLOUT_MS;
  const expected = (before.level * (load && isSlow ? factorOf(load) : 1)) / Math.min(1, factorOf(counts));
  return isGauge && after.level < ANOMALY.minFactor * expected;
}

/**
 * Notes the release with which a shift began. The baseline then ends before it, because a new
 * version's first profiles are often light, and would stand for that version's usual cost.
 */
function withRelease(event: ChangeEvent, { rollouts, grid }: Total): ChangeEvent {
  const { timeMs, before, after } = event;
  const release = rollouts.findLast((each) => isDuringRollout(timeMs, each, grid.stepMs))?.release;
  if (!release) return event;
  const isAtStart =
    release.timeMs >= before.endMs - grid.stepMs && release.timeMs <= after.startMs + grid.stepMs;
  const endMs = release.timeMs > before.startMs ? Math.min(before.endMs, release.timeMs) : before.endMs;
  return {
    ...event,
    before: { ...before, endMs },
    coincidingRelease: release,
    ...(isAtStart && { timeMs: release.timeMs }),
  };
}
