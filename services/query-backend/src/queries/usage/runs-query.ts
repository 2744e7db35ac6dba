import { joinRuns, limitGaps, PAUSE_MS, type Run } from "@hearth/analysis/usage";
import { LabelSetTable } from "@hearth/labels/sets";
import { ProfileCounter, profilesInRow } from "@hearth/profile";
import type { Accumulator } from "../../leaf/sum/accumulator.ts";
import type { UsageQuery } from "../../leaf/leaf-request.ts";
import { valueAt } from "../time-series/observations.ts";

interface Group {
  total: number;
  /** Maps the time of each profile that is not summed to its stated duration, or to 0. */
  readonly durationsMs: Map<number, number>;
  /** For each tier's resolution, this maps the start of a bucket to the time recorded in it. */
  readonly buckets: Map<number, Map<number, number>>;
}

/** A profile that states no duration lasts until the next one, within the limits of usual SDKs. */
const UNSTATED_MS = { min: 15_000, max: 60_000 };
/** This limits the size of a report, however often its programs were idle. */
const MAX_GAPS = 10_000;

/** Finds the times at which each group of series was recorded. It reads no samples. */
export function runsAccumulator({ groupBy }: UsageQuery): Accumulator {
  const labelSets = new LabelSetTable();
  const groups = new Map<number, Group>();
  const sums = new ProfileCounter();
  let sumCount = 0;
  return {
    needs: { rows: true },
    add({ index, rows, selected, resolutionMs }) {
      if (!rows) return 0;
      const numberOf = labelSets.numberer(index, groupBy);
      const numbers: number[] = [];
      for (const row of selected) {
        const number = (numbers[rows.series[row]!] ??= numberOf(rows.series[row]!));
        if (!groups.has(number)) groups.set(number, { total: 0, durationsMs: new Map(), buckets: new Map() });
        const group = groups.get(number)!;
        group.total += valueAt(rows.total, row);
        const timeMs = rows.timeMs[row]!;
        const durationMs = rows.durationNanos[row]! / 1e6 / profilesInRow(rows, row);
        if (!resolutionMs)
          group.durationsMs.set(timeMs, Math.max(durationMs, group.durationsMs.get(timeMs) ?? 0));
        // Sample labels split a sum into several rows, of which only the first may count.
        else if (sums.add(rows, row, number) === sumCount) {
          sumCount++;
          const buckets = group.buckets.get(resolutionMs) ?? new Map<number, number>();
          const startMs = timeMs - (timeMs % resolutionMs);
          const ownMs = (durationMs || UNSTATED_MS.max) * (rows.summed?.setProfiles[row] ?? 1);
          group.buckets.set(resolutionMs, buckets.set(startMs, (buckets.get(startMs) ?? 0) + ownMs));
        }
      }
      return 0;
    },
    report() {
      const runs = limitGaps(Array.from(groups.values(), runsOf), MAX_GAPS);
      const recordings = Array.from(groups, ([number, { total, durationsMs }], i) => ({
        labels: Object.fromEntries(labelSets.labelsOf(number).map(({ name, value }) => [name, value])),
        total,
        intervalMs: [...durationsMs.values()].reduce((a, b) => Math.max(a, b), 0),
        runs: runs[i]!,
      }));
      return { type: "usage", usage: { groups: [], tallies: [], valueCount: 0, recordings } };
    },
  };
}

function runsOf({ durationsMs, buckets }: Group): Run[] {
  const timesMs = new Float64Array(durationsMs.keys()).sort();
  let unstatedMs = UNSTATED_MS.min;
  const runs = Array.from(timesMs, (startMs, i) => {
    const untilNextMs = (timesMs[i + 1] ?? Infinity) - startMs;
    if (untilNextMs <= UNSTATED_MS.max + PAUSE_MS) unstatedMs = untilNextMs;
    return { startMs, endMs: startMs + Math.ceil(durationsMs.get(startMs) || unstatedMs), share: 1 };
  });
  for (const [resolutionMs, filled] of buckets) {
    for (const [startMs, filledMs] of filled) {
      // Shares are rounded, so that the buckets of a steady program join into one run.
      const share = Math.ceil((10 * filledMs) / resolutionMs) / 10;
      runs.push({ startMs, endMs: startMs + resolutionMs, share: share > 0.7 ? 1 : share });
    }
  }
  return joinRuns(runs);
}
