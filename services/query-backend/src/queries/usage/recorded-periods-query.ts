import { joinPeriods, limitGaps, PAUSE_MS, type RecordedPeriod } from "@hearth/analysis/usage";
import { LabelSetTable } from "@hearth/labels/sets";
import { meanDurationMs, ProfileCounter, profilesInRow, type RowColumns } from "@hearth/profile";
import type { UsageQuery } from "@hearth/proto/hearth/query/v1";
import type { Accumulator } from "../../leaf/sum/accumulator.ts";
import { valueAt } from "../time-series/observations.ts";
import { encodeUsage } from "./encode-usage.ts";

/** The series that have the same values of the `groupBy` labels. */
interface Group {
  total: number;
  /** The recorded periods of profiles that state a duration, and of summed rows in rollups. */
  readonly periods: { startMs: number; endMs: number; share: number }[];
  /** The longest duration of a profile in `periods`. */
  intervalMs: number;
  /** The times of the single profiles that state no duration. */
  readonly bareTimestampsMs: Set<number>;
  /** For each resolution of downsampled data, maps a bucket's start to its recorded time. */
  readonly buckets: Map<number, Map<number, number>>;
}

/** A profile that states no duration lasts until the next one, within the limits of usual SDKs. */
const ASSUMED_DURATION_MS = { min: 15_000, max: 60_000 };
/** This limits the size of a report, however often its programs were idle. */
const MAX_GAPS = 10_000;
/** Short pauses add up, so a summed row counts as gapless if profiles cover this share of it. */
const GAPLESS_SHARE = 0.9;

/** Finds the times at which each group of series was recorded. It reads no samples. */
export function recordedPeriodsAccumulator({ groupBy }: UsageQuery): Accumulator {
  const labelSets = new LabelSetTable();
  const groups = new Map<number, Group>();
  const sums = new ProfileCounter();
  let sumCount = 0;
  return {
    needs: { rows: true },
    add({ index, rows, selected, resolutionMs, isRollup }) {
      if (!rows) return 0;
      const numberOf = labelSets.numberer(index, groupBy);
      const numbers: number[] = [];
      for (const row of selected) {
        const number = (numbers[rows.series[row]!] ??= numberOf(rows.series[row]!));
        if (!groups.has(number))
          groups.set(number, {
            total: 0,
            periods: [],
            intervalMs: 0,
            bareTimestampsMs: new Set(),
            buckets: new Map(),
          });
        const group = groups.get(number)!;
        group.total += valueAt(rows.total, row);
        const timeMs = rows.timeMs[row]!;
        const durationMs = rows.durationNanos[row]! / 1e6 / profilesInRow(rows, row);
        if (isRollup || !resolutionMs) group.intervalMs = Math.max(group.intervalMs, durationMs);
        if (isRollup) addSum(group, rows, row);
        else if (!resolutionMs && durationMs > 0) addPeriod(group, timeMs, timeMs + Math.ceil(durationMs));
        else if (!resolutionMs) group.bareTimestampsMs.add(timeMs);
        // Sample labels split the sum of the same profiles into several rows, and we count only the
        // first. `sums.add` returns the next unused number, `sumCount`, only for that row.
        else if (sums.add(rows, row, number) === sumCount) {
          sumCount++;
          const buckets = group.buckets.get(resolutionMs) ?? new Map<number, number>();
          const startMs = timeMs - (timeMs % resolutionMs);
          const ownMs = (durationMs || ASSUMED_DURATION_MS.max) * (rows.summed?.setProfiles[row] ?? 1);
          group.buckets.set(resolutionMs, buckets.set(startMs, (buckets.get(startMs) ?? 0) + ownMs));
        }
      }
      return 0;
    },
    report(limit) {
      const periods = limitGaps(Array.from(groups.values(), periodsOf), MAX_GAPS);
      const recordings = Array.from(groups, ([number, { total, intervalMs }], i) => ({
        labels: Object.fromEntries(labelSets.labelsOf(number).map(({ name, value }) => [name, value])),
        total,
        intervalMs,
        periods: periods[i]!,
      }));
      return { case: "usage", value: encodeUsage({ recordings }, limit) };
    },
  };
}

/** The rows of a series are in order of time, so most only extend the last period. */
function addPeriod({ periods }: Group, startMs: number, endMs: number): void {
  const last = periods.at(-1);
  if (last && startMs >= last.startMs && startMs <= last.endMs + PAUSE_MS)
    last.endMs = Math.max(last.endMs, endMs);
  else periods.push({ startMs, endMs, share: 1 });
}

/**
 * A summed row tells how much of its time had no profiles, but not when. We put that gap into its
 * middle, so that the right amount of profiles from another profiler, such as eBPF, fills it.
 */
function addSum(group: Group, rows: RowColumns, row: number): void {
  const durationMs = meanDurationMs(rows, row) || ASSUMED_DURATION_MS.max;
  const startMs = rows.firstTimeMs![row]!;
  const endMs = rows.timeMs[row]! + durationMs;
  const filledMs = durationMs * rows.summed!.setProfiles[row]!;
  if (filledMs >= GAPLESS_SHARE * (endMs - startMs)) return addPeriod(group, startMs, endMs);
  addPeriod(group, startMs, startMs + Math.ceil(filledMs / 2));
  addPeriod(group, endMs - Math.ceil(filledMs / 2), endMs);
}

function periodsOf(group: Group): RecordedPeriod[] {
  const timesMs = new Float64Array(group.bareTimestampsMs).sort();
  let lengthMs = ASSUMED_DURATION_MS.min;
  const periods = Array.from(timesMs, (startMs, i) => {
    const untilNextMs = (timesMs[i + 1] ?? Infinity) - startMs;
    if (untilNextMs <= ASSUMED_DURATION_MS.max + PAUSE_MS) lengthMs = untilNextMs;
    return { startMs, endMs: startMs + lengthMs, share: 1 };
  });
  for (const [resolutionMs, filled] of group.buckets) {
    for (const [startMs, filledMs] of filled) {
      // Shares are rounded, so that the buckets of a steady program join into one period.
      const share = Math.ceil((10 * filledMs) / resolutionMs) / 10;
      periods.push({ startMs, endMs: startMs + resolutionMs, share: share > 0.7 ? 1 : share });
    }
  }
  return joinPeriods(periods.concat(group.periods));
}
