/*
 * Finds the label values that account for a difference between two periods, A and B. If one pod is
 * hot, its node, zone and version have all of the extra cost too, but the pod's share has grown by
 * the largest factor. If a whole zone is hot, each of its pods has grown by the same factor, but
 * has little of the cost. The relative entropy of a value's shares in A and B weighs both its
 * growth and its size (Kullback and Leibler, "On Information and Sufficiency", 1951).
 */
import { compareText } from "@hearth/analysis";
import { largest, sum } from "@hearth/analysis/statistics";
import type { LabelTally } from "@hearth/analysis/usage";
import {
  ENDPOINT_LABELS,
  CLASS_LABEL,
  INSTANCE_LABELS,
  OVERFLOW_VALUE,
  THREAD_LABEL,
} from "@hearth/labels/identity";

import type { LabelChange } from "../explanation.ts";
import { oriented } from "../regressions/call-sums.ts";
import { mapSides, type Sides } from "../regressions/row-table.ts";
import { MIN_PICKED_Z } from "../regressions/shares.ts";
import { ANOMALY, MAX_UNCHANGED_Z } from "../thresholds.ts";

/** The profiles of one period. A label value may have several tallies (partial totals). */
export interface TalliedSide {
  /** The value per second, or for a gauge the mean per instance. */
  readonly level: number;
  /** The sum of all profiles, in the scale of the tallies. */
  readonly total: number;
  readonly tallies: readonly Omit<LabelTally, "lastMs">[];
  readonly endMs: number;
  /** The time between two profiles of an instance. */
  readonly intervalMs: number;
}

/** Some values of a label, with the part of each side's level that they have. */
interface Group extends Sides<number> {
  readonly values: readonly string[];
}

/**
 * Values stand out if they have this share of the difference, beyond growing like the others. It is
 * less than half, because the garbage collection that an endpoint causes has no label.
 */
const MIN_SHARE = 0.4;
/**
 * Processes that grew by more than this multiple of the whole difference have mostly taken over the
 * work of others, as in a rollout.
 */
const MAX_SHARE = 2;
/** A smaller difference, as a fraction of the level, is not worth a name. */
const MIN_SIZE = 0.005;
/**
 * Up to `count` values are named together, if they had less than `maxUsualShare` of side A. Each
 * further value multiplies the score by `discount`, so it must explain more.
 */
const SEVERAL = { count: 3, maxUsualShare: 0.55, discount: 0.8 };
/** Shares are kept this far from 0 and 1, so that a new value has a finite score. */
const LEAST_SHARE = 1e-3;
/**
 * All work runs in some thread and allocates some class, so these labels repeat what an endpoint or
 * a pod says better. Their shares also shift by themselves, as when the JIT compiler finishes.
 */
export const FALLBACK_LABELS: readonly string[] = [THREAD_LABEL, CLASS_LABEL];

/**
 * Returns the best label among those of processes, such as `pod`, and the best among those of
 * samples, such as `endpoint`, the better one first. The list is empty if no value stands out.
 * One of the {@link FALLBACK_LABELS} is returned only if no other label stands out.
 *
 * @param noise - the standard deviation of the difference of the levels on an ordinary day.
 */
export function findLabelChanges(given: Sides<TalliedSide>, noise: number): LabelChange[] {
  // A thread that waits in a request instead of in its pool leaves the total as it was. So unless
  // the total has clearly fallen, we look for a rise.
  const sides = oriented(given, given.a.level - given.b.level > MAX_UNCHANGED_Z * noise ? -1 : 1);
  const levels = mapSides(sides, ({ level }) => level);
  const byName = mapSides(sides, ({ tallies }) => Map.groupBy(tallies, ({ name }) => name));
  const changes = [...byName.b.keys()].sort(byFamiliarity).flatMap((name) => {
    const own = mapSides(sides, (side, key) => ({ ...side, tallies: byName[key].get(name) ?? [] }));
    const isSampleLabel =
      ENDPOINT_LABELS.includes(name) ||
      FALLBACK_LABELS.includes(name) ||
      own.b.tallies.some((each) => each.sharedCount > 0);
    const values = isSampleLabel || sides !== given ? valuesOf(own) : withArrivals(valuesOf(own), own);
    const costs = values.map(({ b }) => b).sort((x, y) => x - y);
    // The lower median stands for the peers. A value that has replaced all others is its own peer.
    const peer = costs[(values.length - 1) >> 1]!;
    // The only instance that has stopped explains a fall, however ordinary it was.
    const isOneGone = sides !== given && values.filter(({ a }) => a === 0).length === 1;
    // A new instance that costs about as much as its peers only shows that the fleet has grown.
    const suspects = values.filter(
      ({ a, b }) => isSampleLabel || isOneGone || a > 0 || b > ANOMALY.minFactor * peer,
    );
    // Work that moves to one instance leaves the total as it was. In a rollout, the instances
    // differ.
    const isSameFleet = INSTANCE_LABELS.includes(name) && values.every(({ a }) => a > 0);
    const hasTakenOver = (group: Group): boolean =>
      isSameFleet && group.values.length === 1 && group.b > ANOMALY.minFactor * costs.at(-2)!;
    // In a rollout, every new instance has gained all of its cost. Some of them are a place only if
    // they cost clearly more than the other new ones.
    const isLikeOtherNew = ({ a, b, values: own }: Group): boolean =>
      a === 0 &&
      values.some(
        (other) =>
          other.a === 0 && !own.includes(other.values[0]!) && ANOMALY.minFactor * other.b > b / own.length,
      );
    return leadingGroups(suspects, levels)
      .filter((group) => isSampleLabel || !isLikeOtherNew(group))
      .filter(
        (group) =>
          isSampleLabel || hasTakenOver(group) || group.b - group.a <= MAX_SHARE * (levels.b - levels.a),
      )
      .filter((group) => standsOut(group, levels, noise))
      .map((group) => ({
        score: scoreOf(group, levels),
        change: {
          name,
          values: group.values,
          change: (sides === given ? 1 : -1) * (group.b - group.a),
          isSampleLabel,
          isNew: sides === given && group.a === 0,
        },
      }));
  });
  const preferred = changes.filter(({ change }) => !FALLBACK_LABELS.includes(change.name));
  const byKind = Map.groupBy(
    preferred.length > 0 ? preferred : changes,
    ({ change }) => change.isSampleLabel,
  );
  return Array.from(byKind.values(), (own) => largest(own, ({ score }) => score)!)
    .sort((x, y) => y.score - x.score)
    .map(({ change }) => change);
}

/** Breaks ties between labels that select the same profiles, so that `pod` wins over `ip`. */
function byFamiliarity(x: string, y: string): number {
  const known = [...INSTANCE_LABELS, ...ENDPOINT_LABELS].reverse();
  return known.indexOf(y) - known.indexOf(x) || compareText(x, y);
}

function valuesOf(sides: Sides<TalliedSide>): Group[] {
  const byValue = mapSides(sides, ({ tallies }) => Map.groupBy(tallies, ({ value }) => value));
  // The overflow value stands for different values in each profile, so it explains nothing.
  byValue.b.delete(OVERFLOW_VALUE);
  return Array.from(byValue.b.keys(), (value) => ({
    values: [value],
    ...mapSides(sides, ({ level, total }, key) => {
      const own = sum((byValue[key].get(value) ?? []).map((tally) => tally.total));
      return own && level * (own / total);
    }),
  }));
}

/**
 * Corrects the usual cost of the versions and instances that arrived during side A. One that came
 * at its very end is new. One that ran for a while like the others has only taken over their work,
 * so it is expected to have its part of it.
 */
function withArrivals(values: Group[], sides: Sides<TalliedSide>): Group[] {
  const { a, b } = sides;
  const byValue = mapSides(sides, ({ tallies }) => Map.groupBy(tallies, ({ value }) => value));
  const firstMsOf = (tallies: TalliedSide["tallies"]): number =>
    tallies.reduce((first, { firstMs }) => Math.min(first, firstMs), Infinity);
  const countOf = (tallies: TalliedSide["tallies"]): number => sum(tallies.map((each) => each.profileCount));
  const counts = mapSides(sides, ({ tallies }) => countOf(tallies));
  const openingMs = firstMsOf(a.tallies) + 2 * a.intervalMs;
  const usual = sum(a.tallies.map(({ total }) => total)) * (a.level / a.total);
  return values.map((group) => {
    const own = mapSides(byValue, (tallies) => tallies.get(group.values[0]!) ?? []);
    const firstMs = firstMsOf(own.a);
    if (group.a === 0 || firstMs <= openingMs) return group;
    if (firstMs > a.endMs - ANOMALY.minRiseMs) return { ...group, a: 0 };
    const shares = mapSides(own, (tallies, key) => countOf(tallies) / counts[key]);
    const ownExcess = (group.a / shares.a - usual) * shares.b;
    return ownExcess < MIN_SHARE * (b.level - a.level) ? { ...group, a: usual * shares.b } : group;
  });
}

/** Returns the value whose share grew most, then the first two together, and so on. */
function leadingGroups(values: Group[], levels: Sides<number>): Group[] {
  const growthOf = ({ a, b }: Group): number => b / levels.b - a / (levels.a || 1);
  const leaders = values.sort((x, y) => growthOf(y) - growthOf(x)).slice(0, SEVERAL.count);
  return leaders
    .map((_, i) => leaders.slice(0, i + 1))
    .map((some) => ({
      values: some.flatMap((each) => each.values),
      ...mapSides(levels, (_, key) => sum(some.map((each) => each[key]))),
    }))
    .filter(({ a }, i) => i === 0 || a < SEVERAL.maxUsualShare * levels.a);
}

function standsOut({ a, b }: Group, levels: Sides<number>, noise: number): boolean {
  const whole = Math.max(levels.b - levels.a, b - a);
  const usualShare = Math.max(LEAST_SHARE, a / (levels.a || 1));
  const isEverywhere = levels.a > 0 ? usualShare > 1 - LEAST_SHARE : b > (1 - LEAST_SHARE) * levels.b;
  if (isEverywhere || whole <= MIN_SIZE * levels.b) return false;
  const excess = b - a - usualShare * whole;
  // Values scatter independently, each with a variance in proportion to its cost.
  const variance = noise ** 2 * usualShare * (1 - usualShare);
  return excess >= Math.max(MIN_SHARE * (1 - usualShare) * whole, MIN_PICKED_Z * Math.sqrt(variance));
}

function scoreOf(group: Group, levels: Sides<number>): number {
  const { a, b } = mapSides(levels, (level, key) =>
    Math.min(1 - LEAST_SHARE, Math.max(LEAST_SHARE, group[key] / (level || 1))),
  );
  const entropy = b * Math.log(b / a) + (1 - b) * Math.log((1 - b) / (1 - a));
  // Sums of the same profiles in another order must give the same score.
  return Math.fround(entropy * SEVERAL.discount ** (group.values.length - 1));
}
