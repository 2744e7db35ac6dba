/**
 * Takes the eBPF profiles that another source duplicates out of summed rows. The frontend sends
 * these overlaps as deletions with the sequence number 0. Unlike a real deletion, an overlap may be
 * approximate, so a sum that is partly hidden keeps the corresponding share of its total.
 */
import { type SummedRows } from "@hearth/block";
import type { CompiledDeletion, DeletedSpans } from "@hearth/block/deletions";
import { LabelSetTable } from "@hearth/labels/sets";
import { meanDurationMs, type RowColumns } from "@hearth/profile";
import { HOUR_MS, MINUTE_MS } from "@hearth/runtime/time-units";
import { PairInterner } from "@hearth/symbols";
import type { DatasetSource } from "../fetch/dataset-source.ts";
import { deletedSpansOf } from "./deleted-series.ts";

type Rows = Pick<SummedRows, "index" | "rows">;

/** Returns the share of a row that is not hidden. */
type ShareOf = (row: number) => number;

/**
 * Returns the selected sums minus the overlaps, or undefined if a rollup lacks the labels that
 * these select by. It overwrites `selected`.
 */
export async function visibleSums(
  sums: SummedRows & { readonly selected: Uint32Array },
  overlaps: readonly CompiledDeletion[],
  source: DatasetSource,
  signal: AbortSignal,
): Promise<{ rows: RowColumns; selected: Uint32Array } | undefined> {
  const { rows, selected } = sums;
  if (overlaps.length === 0) return { rows, selected };
  const lacksLabels = ({ droppedLabels }: Partial<SummedRows>): boolean =>
    overlaps.some(({ matchers }) => matchers.some(({ name }) => droppedLabels?.includes(name)));
  const detailed = lacksLabels(sums) ? await rowsByInstance(source, signal) : sums;
  if (lacksLabels(detailed)) return undefined;
  const spans = deletedSpansOf(detailed.index, source.meta, overlaps);
  if (!spans) return { rows, selected };
  const shareOf: ShareOf =
    detailed === sums
      ? (row) => visibleShare(rows, row, spans)
      : sharesFrom(detailed, spans, { sums, intervalMs: source.isRollup ? HOUR_MS : MINUTE_MS });
  // We copy the cached totals. The CPU time of one pod is below 2^52, so only `low` changes.
  const low = rows.total.low.slice();
  let count = 0;
  for (let i = 0; i < selected.length; i++) {
    const row = selected[i]!;
    const share = shareOf(row);
    if (share > 0) selected[count++] = row;
    if (share < 1) low[row] = Math.round(low[row]! * share);
  }
  return { rows: { ...rows, total: { ...rows.total, low } }, selected: selected.subarray(0, count) };
}

async function rowsByInstance(source: DatasetSource, signal: AbortSignal): Promise<Rows> {
  if (source.isRollup) return source.sums("hours", signal);
  return { index: await source.series(signal), rows: await source.rows(signal) };
}

function visibleShare(rows: RowColumns, row: number, spans: DeletedSpans): number {
  const series = rows.series[row]!;
  if (!spans.concerns(series)) return 1;
  const lastMs = rows.timeMs[row]!;
  const firstMs = rows.firstTimeMs?.[row] ?? lastMs;
  if (firstMs === lastMs) return Number(!spans.isDeleted(series, lastMs));
  if (spans.isWholeDeleted(series, firstMs, lastMs)) return 0;
  // Profiles are hidden by their timestamps, which we assume to be evenly spaced.
  const stepCount = Math.round((lastMs - firstMs) / Math.max(1000, meanDurationMs(rows, row)));
  const stepMs = stepCount && (lastMs - firstMs) / stepCount;
  let visibleCount = 0;
  for (let step = 0; step <= stepCount; step++)
    visibleCount += Number(!spans.isDeleted(series, Math.round(lastMs - step * stepMs)));
  return visibleCount / (stepCount + 1);
}

/** Sums by minute lack pod labels, so their visible share is taken from the `detailed` rows. */
function sharesFrom(
  detailed: Rows,
  spans: DeletedSpans,
  { sums, intervalMs }: { sums: Rows; intervalMs: number },
): ShareOf {
  const [labelSets, keys] = [new LabelSetTable(), new PairInterner()];
  const names = sums.index.columns.map(({ name }) => name);
  const groupsOf = ({ index }: Rows): number[] =>
    Array.from(Array(index.count).keys(), labelSets.numberer(index, names));
  const [detailedGroups, summedGroups] = [groupsOf(detailed), groupsOf(sums)];
  const isConcerned = new Uint8Array(labelSets.count);
  for (const [series, group] of detailedGroups.entries()) if (spans.concerns(series)) isConcerned[group] = 1;
  const keyOf = ({ rows }: Rows, groups: readonly number[], row: number): number | undefined => {
    const group = groups[rows.series[row]!]!;
    return isConcerned[group] ? keys.intern(group, (rows.timeMs[row]! / intervalMs) >>> 0) : undefined;
  };
  const { series, timeMs, firstTimeMs, total, count } = detailed.rows;
  const intervals: { all: number; visible: number; partial: { part: number; share: number }[] }[] = [];
  for (let part = 0; part < count; part++) {
    const key = keyOf(detailed, detailedGroups, part);
    if (key === undefined) continue;
    const interval = (intervals[key] ??= { all: 0, visible: 0, partial: [] });
    const share = visibleShare(detailed.rows, part, spans);
    interval.all += total.low[part]!;
    if (share === 1) interval.visible += total.low[part]!;
    else if (share > 0) interval.partial.push({ part, share });
  }
  return (row) => {
    const key = keyOf(sums, summedGroups, row);
    const interval = key === undefined ? undefined : intervals[key];
    if (!interval?.all) return 1;
    let { visible } = interval;
    // If an SDK starts within an hour, the chart must switch to it at that minute.
    const ms = sums.rows.timeMs[row]!;
    for (const { part, share } of interval.partial) {
      const isRunning = ms >= firstTimeMs![part]! && ms <= timeMs[part]!;
      visible += total.low[part]! * (isRunning ? Number(!spans.isDeleted(series[part]!, ms)) : share);
    }
    return visible / interval.all;
  };
}
