/*
 * A cohort is a group of instances with the same kind of traffic and machine, such as a region. The
 * two sides of a comparison may cover several cohorts, but only in the same proportions. If side A
 * has half of its work in region `eu`, and side B all of it, their difference says nothing about
 * the code.
 */
import type { LabeledUsage } from "@hearth/analysis";
import { sum } from "@hearth/analysis/statistics";
import {
  BUILD_LABELS,
  INSTANCE_LABELS,
  PLACE,
  REGION_OR_MACHINE,
  VERSION_LABELS,
} from "@hearth/labels/identity";

import { mapSides, type Sides } from "../regressions/row-table.ts";
import { FEW_VALUES, MAX_IMBALANCE, MIN_BUSY_RATIO } from "../thresholds.ts";

/** The label values that select a cohort. With none, it is the whole service. */
export type Cohort = Readonly<Record<string, string>>;

const NON_COHORT_LABELS = new Set([
  ...INSTANCE_LABELS,
  ...VERSION_LABELS,
  ...Object.values(BUILD_LABELS).flat(),
]);

/**
 * Returns a label over whose values the two sides are spread differently. Of several, it picks the
 * one with the fewest values, because regions leave larger cohorts than their zones would.
 *
 * @param workOf - returns how much an instance counts on its side.
 * @param isSideBySide - whether both sides served at the same time.
 */
export function unevenLabel(
  instances: Sides<readonly LabeledUsage[]>,
  workOf: (instance: LabeledUsage, side: "a" | "b") => number,
  isSideBySide: boolean,
): string | undefined {
  const weights = mapSides(instances, (own, side) => own.map((instance) => workOf(instance, side)));
  const names = new Set(instances.a.flatMap(({ labels }) => Object.keys(labels)));
  const uneven = [...names].sort().flatMap((name) => {
    const shares = mapSides(instances, (own, side) => sharesByValue(name, own, weights[side]));
    const common = sum(Array.from(shares.a, ([value, share]) => Math.min(share, shares.b.get(value) ?? 0)));
    // A cluster that replaces another inherits its traffic. One that serves beside it has its own.
    const alwaysDivides = REGION_OR_MACHINE.test(name) || (isSideBySide && PLACE.test(name));
    const divides = (): boolean =>
      alwaysDivides ? [...shares.b.keys()].some(Boolean) : definesCohorts(name, shares, instances.a);
    return 1 - common > MAX_IMBALANCE && divides() ? { name, count: shares.a.size } : [];
  });
  return uneven.sort((x, y) => x.count - y.count)[0]?.name;
}

/**
 * Any label can define cohorts if it has few values, and side A did real work under a value that
 * side B has too. That rules out addresses, labels such as `pod_template_hash`, and the colors of a
 * blue-green deployment.
 */
function definesCohorts(
  name: string,
  { a, b }: Sides<ReadonlyMap<string, number>>,
  older: readonly LabeledUsage[],
): boolean {
  const hasFewValues = PLACE.test(name) || a.size <= Math.max(FEW_VALUES, older.length / 2);
  const peers = older.filter(({ labels }) => labels[name] && b.has(labels[name]));
  return (
    !NON_COHORT_LABELS.has(name) &&
    hasFewValues &&
    workPerProfile(peers) >= MIN_BUSY_RATIO * workPerProfile(older)
  );
}

/** Lists each region, cluster and other place that has instances. */
export function placesOf(instances: readonly LabeledUsage[]): Cohort[] {
  const names = new Set(instances.flatMap(({ labels }) => Object.keys(labels)));
  return [...names]
    .sort()
    .filter((name) => REGION_OR_MACHINE.test(name) || PLACE.test(name))
    .flatMap((name) => {
      const values = new Set(instances.flatMap(({ labels }) => labels[name] ?? []));
      return Array.from(values, (value) => ({ [name]: value }));
    });
}

function workPerProfile(instances: readonly LabeledUsage[]): number {
  return sum(instances.map(({ total }) => total)) / sum(instances.map(({ profileCount }) => profileCount));
}

function sharesByValue(
  name: string,
  instances: readonly LabeledUsage[],
  weights: readonly number[],
): Map<string, number> {
  const total = sum(weights);
  const shares = new Map<string, number>();
  for (const [i, { labels }] of instances.entries()) {
    const value = labels[name] ?? "";
    shares.set(value, (shares.get(value) ?? 0) + weights[i]! / total);
  }
  return shares;
}
