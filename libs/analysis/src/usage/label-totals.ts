import { isGauge } from "@hearth/labels/known-types";

import {
  addTally,
  type Coverage,
  emptyTally,
  type LabelTally,
  levelOf,
  mergeUsage,
  type Tally,
  type TimeGrid,
  type Usage,
} from "./usage.ts";

import { compareText } from "../compare-text.ts";
import { coverageOf } from "./coverage.ts";

/** The JSON form of `hearth.v1.GetLabelTotalsResponse`, which documents the fields. */
export interface LabelTotalsReport {
  readonly profileTypes: readonly ProfileTypeUsage[];
  readonly labels: readonly LabelTotals[];
  readonly omitsEbpf?: boolean;
}

export interface ProfileTypeUsage extends Coverage {
  readonly profileTypeId: string;
  readonly isGauge: boolean;
  readonly total: number;
  readonly level: number;
  readonly intervalMs: number;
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

export interface LabelTotalsOptions {
  readonly grid: TimeGrid;
  /** The profile type that the tallies belong to. */
  readonly profileTypeId: string;
  readonly maxValues: number;
}

/** Merges partial results, in which a profile type or label value may appear several times. */
export function reportLabelTotals(
  usageByType: ReadonlyMap<string, readonly Usage[]>,
  tallies: readonly LabelTally[],
  { grid, profileTypeId, maxValues }: LabelTotalsOptions,
): LabelTotalsReport {
  const profileTypes = Array.from(usageByType, ([id, parts]) => typeUsage(id, mergeUsage(parts, grid), grid));
  profileTypes.sort((a, b) => compareText(a.profileTypeId, b.profileTypeId));
  const all = mergeUsage(usageByType.get(profileTypeId) ?? [], grid);
  const type = typeUsage(profileTypeId, all, grid);
  const labels = Array.from(
    Map.groupBy(tallies, ({ name }) => name),
    ([name, parts]) => {
      const values = valueTallies(parts, all).map(([value, { total, profileCount, firstMs, lastMs }]) => {
        const level = levelOf(total, { profileCount, coveredMs: type.coveredMs }, type.isGauge);
        return { value, total, level, firstMs, lastMs };
      });
      values.sort((a, b) => b.level - a.level || compareText(a.value, b.value));
      return { name, values: values.slice(0, maxValues), valueCount: values.length };
    },
  );
  return { profileTypes, labels: labels.sort((a, b) => compareText(a.name, b.name)) };
}

function typeUsage(profileTypeId: string, usage: Usage, grid: TimeGrid): ProfileTypeUsage {
  const { total, intervalMs } = usage;
  const coverage = coverageOf(usage, grid);
  const gauge = isGauge(profileTypeId);
  return {
    profileTypeId,
    isGauge: gauge,
    total,
    level: levelOf(total, coverage, gauge),
    ...coverage,
    intervalMs,
  };
}

/** Sums the tallies of one label by value. The profiles without the label get the empty value. */
function valueTallies(parts: readonly LabelTally[], all: Tally): [string, Tally][] {
  const byValue = new Map<string, Tally>();
  for (const part of parts) byValue.set(part.value, addTally(byValue.get(part.value) ?? emptyTally(), part));
  const labeled = parts.reduce(addTally, emptyTally());
  const sharedCount = parts.reduce((sum, part) => sum + part.sharedCount, 0);
  const profileCount = all.profileCount - (labeled.profileCount - sharedCount);
  if (profileCount > 0)
    byValue.set("", { ...all, profileCount, total: Math.max(0, all.total - labeled.total) });
  return [...byValue];
}
