import { isGauge } from "@hearth/labels/known-types";

import { GAUGE_UNIT_MS, gaugeUnitOf, rangeLevelOf, type RangeTerms } from "./range-level.ts";
import {
  addTally,
  type Coverage,
  emptyTally,
  type LabelTally,
  mergeUsage,
  type Tally,
  type TimeGrid,
  type Usage,
} from "./usage.ts";

import { compareText } from "../compare-text.ts";
import { coverageOf, levelsOf, NO_PROFILES } from "./coverage.ts";

/** The JSON form of `hearth.v1.GetLabelTotalsResponse`, which documents the fields. */
export interface LabelTotalsReport {
  readonly profileTypes: readonly ProfileTypeUsage[];
  readonly labels: readonly LabelTotals[];
  readonly omitsEbpf?: boolean;
  readonly ratesFromMs?: number;
  readonly levelsAreTotals?: boolean;
}

export interface ProfileTypeUsage extends Coverage {
  readonly profileTypeId: string;
  readonly isGauge: boolean;
  readonly total: number;
  /** The value per second, or for a gauge the mean per instance. */
  readonly level: number;
  readonly intervalMs: number;
  readonly firstMs: number;
  readonly points: readonly number[];
}

export interface LabelTotals {
  readonly name: string;
  readonly values: readonly LabelValueTotal[];
  readonly valueCount: number;
}

export interface LabelValueTotal {
  readonly value: string;
  readonly total: number;
  readonly level: number;
  readonly firstMs: number;
  readonly lastMs: number;
}

export interface LabelTotalsOptions extends RangeTerms {
  /** The profile type that the tallies (totals by label value) belong to. */
  readonly profileTypeId: string;
  /** The usage of that type with more detail in time, which is then used for its level. */
  readonly timeSeries?: readonly Usage[] | undefined;
  readonly maxValues: number;
  readonly includePoints?: boolean;
}

const MAX_POINTS = 60;

/** A profile can count as a fraction, so sums of counts can be off by this share. */
const ROUNDING = 1e-9;

/** Merges partial results, in which a profile type or label value may appear several times. */
export function reportLabelTotals(
  usageByType: ReadonlyMap<string, readonly Usage[]>,
  tallies: readonly LabelTally[],
  options: LabelTotalsOptions,
): LabelTotalsReport {
  const { grid, profileTypeId, maxValues } = options;
  const profileTypes = Array.from(usageByType, ([id, parts]) =>
    typeUsage(id, mergeUsage(parts, grid), options),
  );
  profileTypes.sort((a, b) => compareText(a.profileTypeId, b.profileTypeId));
  const all = mergeUsage(usageByType.get(profileTypeId) ?? [], grid);
  const type = typeUsage(profileTypeId, all, options);
  const labels = Array.from(
    Map.groupBy(tallies, ({ name }) => name),
    ([name, parts]) => {
      const values = valueTallies(parts, all).map(([value, { total, profileCount, firstMs, lastMs }]) => {
        // Rates add up over label values, so each gets its share of the type's level. So does a
        // gauge's label value that occurs in every snapshot. Otherwise, a gauge's level is the mean
        // of the snapshots that have the value. See docs/concepts/charts.md#gauges.
        const addsUp = !type.isGauge || profileCount > (1 - ROUNDING) * all.profileCount;
        const level = addsUp ? total && (type.level * total) / all.total : total / profileCount;
        return {
          value,
          total: flameGraphTotal(total, all, type.isGauge),
          level,
          firstMs,
          lastMs: Math.max(firstMs, lastMs),
        };
      });
      values.sort((a, b) => b.level - a.level || compareText(a.value, b.value));
      return { name, values: values.slice(0, maxValues), valueCount: values.length };
    },
  );
  return { profileTypes, labels: labels.sort((a, b) => compareText(a.name, b.name)) };
}

function typeUsage(profileTypeId: string, given: Usage, terms: LabelTotalsOptions): ProfileTypeUsage {
  const usage =
    terms.timeSeries && profileTypeId === terms.profileTypeId
      ? mergeUsage(terms.timeSeries, terms.grid)
      : given;
  const { total, intervalMs } = usage;
  const coverage = coverageOf(usage, terms.grid);
  const gauge = isGauge(profileTypeId);
  return {
    profileTypeId,
    isGauge: gauge,
    total: flameGraphTotal(total, usage, gauge),
    level: rangeLevelOf(usage, terms, gauge),
    ...coverage,
    intervalMs,
    firstMs: Number.isFinite(usage.firstMs) ? usage.firstMs : 0,
    points: terms.includePoints ? pointsOf(usage, terms.grid, gauge) : [],
  };
}

/** A point spans at least the time between two profiles, or a steady line would zigzag. */
function pointsOf(usage: Usage, grid: TimeGrid, gauge: boolean): number[] {
  const levels = levelsOf(usage, grid, gauge);
  const size = Math.ceil(Math.max(grid.stepCount / MAX_POINTS, usage.intervalMs / grid.stepMs));
  return Array.from({ length: Math.ceil(grid.stepCount / size) }, (_, point) => {
    const known = levels.slice(point * size, (point + 1) * size).filter(Number.isFinite);
    const mean = known.reduce((sum, level) => sum + level, 0) / known.length;
    return known.length > 0 ? Number(mean.toPrecision(3)) : NO_PROFILES;
  });
}

/** Returns the total that the flame graph has for a part of `all`. */
function flameGraphTotal(total: number, all: Usage, gauge: boolean): number {
  return Math.round(gauge ? (total * GAUGE_UNIT_MS) / gaugeUnitOf(all) : total);
}

/** Sums the tallies of one label by value. The profiles without the label get the empty value. */
function valueTallies(parts: readonly LabelTally[], all: Tally): [string, Tally][] {
  const byValue = new Map<string, Tally>();
  for (const part of parts) byValue.set(part.value, addTally(byValue.get(part.value) ?? emptyTally(), part));
  const labeled = parts.reduce(addTally, emptyTally());
  const sharedCount = parts.reduce((sum, part) => sum + part.sharedCount, 0);
  const profileCount = all.profileCount - (labeled.profileCount - sharedCount);
  if (profileCount > ROUNDING * all.profileCount)
    byValue.set("", { ...all, profileCount, total: Math.max(0, all.total - labeled.total) });
  return [...byValue];
}
