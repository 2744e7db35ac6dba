import {
  type DatasetMeta,
  DURATION_BUCKET_MS,
  hashesIntersect,
  hasPlaceSums,
  hasSection,
  mayInferDurations,
  PLACE_LABELS,
  PROFILE_TYPE_LABEL,
  SUMMED_INTERVALS_MS,
  type SummedKind,
  type SummedRows,
} from "@hearth/block";
import type { CompiledDeletion, DeletedRanges } from "@hearth/block/deletions";
import { labelValues, withQueriedProfileNames, selectSeries } from "@hearth/labels";
import { LabelSetTable } from "@hearth/labels/sets";
import { meanDurationMs, type RowColumns, stampsEnd } from "@hearth/profile";
import { HOUR_MS, MINUTE_MS } from "@hearth/runtime/time-units";
import { PairInterner } from "@hearth/symbols";

import type { DatasetSource } from "../fetch/dataset-source.ts";
import { isFault } from "../fetch/known-faults.ts";
import { firstSumsOf } from "../fetch/wanted-sections.ts";
import type { LeafQuery, LeafRequest } from "../leaf-request.ts";
import type { Selection } from "../selection.ts";
import { deletedRangesOf, deletionsTouching, rowsServedBy, selectRows } from "./select-rows.ts";

/** A rollup (a downsampled copy of blocks) lacks a needed detail, so the blocks must be read. */
export class UnsuitableRollup extends Error {}

export interface WholeMinutes {
  readonly sums: Selection;
  /** The minutes that lie only partly in the range, numbered by {@link minuteOf}. */
  readonly partialMinutes: ReadonlySet<number>;
}

/** Selects stored sums by minute or hour in place of rows, wherever they give the same totals. */
export class SumSelector {
  readonly #request: LeafRequest;
  readonly #byService: ReadonlyMap<string, readonly DatasetSource[]>;
  readonly #needsLabel: (name: string) => boolean;

  constructor(request: LeafRequest, sources: readonly DatasetSource[]) {
    const { matchers, queries } = request;
    this.#request = request;
    this.#byService = Map.groupBy(
      request.downsampling?.minutes ? sources.filter(({ isRollup }) => !isRollup) : [],
      ({ serviceKey }) => serviceKey,
    );
    this.#needsLabel = (name) =>
      matchers.some((matcher) => matcher.name === name) || queries.some((query) => reportsLabel(query, name));
  }

  /** @throws {UnsuitableRollup} if neither its sums by minute nor those by hour fit the query. */
  async ofRollup(source: DatasetSource, signal: AbortSignal): Promise<Selection> {
    const selection =
      (await this.#select(source, firstSumsOf(source, this.#request), this.#request, signal)) ??
      (await this.#select(source, "hours", this.#request, signal));
    if (!selection) throw new UnsuitableRollup();
    // A rollup can reach beyond the range, so we drop the series that have no row within it.
    const { rows, selected, series } = selection;
    const isPresent = new Uint8Array(selection.index.count);
    for (let i = 0; i < selected.length; i++) isPresent[rows!.series[selected[i]!]!] = 1;
    return { ...selection, isRollup: true, series: series.filter((one) => isPresent[one]) };
  }

  /**
   * Selects the sums of the minutes that lie entirely within the range.
   *
   * @returns these sums and the minutes that lie only partly within it, or undefined if single rows
   *   must be read throughout.
   */
  async ofBlock(source: DatasetSource, signal: AbortSignal): Promise<WholeMinutes | undefined> {
    const { startMs, endMs } = this.#request;
    const range = { startMs: minuteOf(startMs) * MINUTE_MS, endMs: (minuteOf(endMs) + 1) * MINUTE_MS - 1 };
    if (this.#lackedNeighbors(source)) return undefined;
    try {
      const sums = await this.#select(source, firstSumsOf(source, this.#request), range, signal);
      return sums && !(await this.#mayHaveDuplicates(source, signal))
        ? wholeMinutes(sums, source.meta, this.#request)
        : undefined;
    } catch (error) {
      // We can read the single rows instead, and report corruption only if they are unreadable too.
      if (!isFault(error)) throw error;
      return undefined;
    }
  }

  async #select(
    source: DatasetSource,
    kind: SummedKind,
    range: Pick<LeafRequest, "startMs" | "endMs">,
    signal: AbortSignal,
  ): Promise<Selection | undefined> {
    const { meta, blockPosition: block } = source;
    const { downsampling, matchers, deletions } = this.#request;
    if (!downsampling?.[kind === "hours" ? kind : "minutes"] || !hasSection(meta, kind)) return undefined;
    const touching = deletionsTouching(meta, deletions.get(block) ?? []);
    // Sums cannot honor a real deletion. The number 0 marks an overlap, which is explained below.
    if (touching.some(({ number }) => number > 0)) return undefined;
    const sums = await source.sums(kind, signal);
    const { index: stored, rows, droppedLabels } = sums;
    if (droppedLabels.some(this.#needsLabel)) return undefined;
    const index = withQueriedProfileNames(stored, matchers);
    const series = selectSeries(index, matchers);
    if (kind in PLACE_LABELS && !labelValues(index, PROFILE_TYPE_LABEL, series).every(hasPlaceSums))
      return undefined;
    const selected = rowsServedBy(rows, selectRows(rows, series, index.count, range), source, this.#request);
    const visible = await visibleSums({ ...sums, selected }, touching, source, signal);
    if (!visible) return undefined;
    return {
      block,
      service: meta.service,
      resolutionMs: SUMMED_INTERVALS_MS[kind],
      index,
      series,
      ...visible,
    };
  }

  /**
   * The durations in a dataset's sums were inferred from its own uploads. They are too long if other
   * uploads of the same senders came between those, but are stored elsewhere: they were late, say.
   */
  #lackedNeighbors({ meta, serviceKey, blockPosition }: DatasetSource): boolean {
    const { blocks, kinds } = this.#request;
    if (!mayInferDurations(meta, blocks[blockPosition]!.kind, kinds)) return false;
    // A dataset also overlaps the next one a little, since senders are not in step.
    return (this.#byService.get(serviceKey) ?? []).some(
      ({ meta: other }) =>
        other !== meta &&
        other.minTimeMs < meta.maxTimeMs - MINUTE_MS &&
        other.maxTimeMs > meta.minTimeMs + MINUTE_MS,
    );
  }

  async #mayHaveDuplicates(source: DatasetSource, signal: AbortSignal): Promise<boolean> {
    const { minTimeMs, maxTimeMs } = source.meta;
    for (const other of this.#byService.get(source.serviceKey)!) {
      if (other.meta === source.meta || other.meta.minTimeMs > maxTimeMs || other.meta.maxTimeMs < minTimeMs)
        continue;
      if (hashesIntersect(await source.hashes(signal), await other.hashes(signal))) return true;
    }
    return false;
  }
}

export function minuteOf(timeMs: number): number {
  return Math.floor(timeMs / MINUTE_MS);
}

function wholeMinutes(
  sums: Selection,
  meta: DatasetMeta,
  { startMs, endMs, proration }: LeafRequest,
): WholeMinutes {
  const rows = sums.rows!;
  const partialMinutes = new Set<number>();
  if (!proration && meta.minTimeMs >= startMs && meta.maxTimeMs < endMs) return { sums, partialMinutes };
  const touching = sums.selected.filter((row) => {
    const [firstMs, lastMs] = [rows.firstTimeMs![row]!, rows.timeMs[row]!];
    // The earliest and the latest time that the profiles in this sum may cover.
    const longestMs = meanDurationMs(rows, row) + DURATION_BUCKET_MS;
    const [fromMs, reachMs] = [firstMs - (stampsEnd(rows, row) ? longestMs : 0), lastMs + longestMs];
    if (lastMs < startMs || firstMs > endMs) return false;
    if (proration && (reachMs <= proration.startMs || fromMs > proration.endMs)) return false;
    const isInside = !proration || (fromMs > proration.startMs && reachMs <= proration.endMs);
    if (!isInside || firstMs < startMs || lastMs >= endMs) partialMinutes.add(minuteOf(lastMs));
    return true;
  });
  const selected =
    partialMinutes.size > 0
      ? touching.filter((row) => !partialMinutes.has(minuteOf(rows.timeMs[row]!)))
      : touching;
  return { sums: { ...sums, selected }, partialMinutes };
}

function reportsLabel({ case: kind, value: query }: LeafQuery, name: string): boolean {
  if (kind === "series") return query.labelNames.length === 0 || query.labelNames.includes(name);
  return (
    (kind === "usage" && query.talliedType !== "") || ("groupBy" in query && query.groupBy.includes(name))
  );
}

/*
 * Takes the eBPF profiles that an SDK or the scraper duplicates out of summed rows. The frontend
 * sends these overlaps as deletions with the sequence number 0. Unlike a real deletion, an overlap
 * may be approximate, so a sum that is partly hidden keeps the corresponding share of its total.
 */

type Rows = Pick<SummedRows, "index" | "rows">;

/** Returns the share of a row that is not hidden. */
type ShareOf = (row: number) => number;

/**
 * Returns the selected sums minus the overlaps, or undefined if a rollup lacks the labels that
 * these select by. It overwrites `selected`.
 */
async function visibleSums(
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
  const ranges = deletedRangesOf(detailed.index, source.meta, overlaps);
  if (!ranges) return { rows, selected };
  const shareOf: ShareOf =
    detailed === sums
      ? (row) => visibleShare(rows, row, ranges)
      : sharesFrom(detailed, ranges, { sums, intervalMs: source.isRollup ? HOUR_MS : MINUTE_MS });
  // The totals are cached, so we change a copy. `low` holds their lowest 52 bits, which is enough
  // for the CPU time of one pod.
  const [low, idle] = [rows.total.low.slice(), rows.idle?.slice()];
  let count = 0;
  for (let i = 0; i < selected.length; i++) {
    const row = selected[i]!;
    const share = shareOf(row);
    if (share > 0) selected[count++] = row;
    if (share < 1) low[row] = Math.round(low[row]! * share);
    if (idle) idle[row]! *= share;
  }
  return { rows: { ...rows, idle, total: { ...rows.total, low } }, selected: selected.subarray(0, count) };
}

async function rowsByInstance(source: DatasetSource, signal: AbortSignal): Promise<Rows> {
  if (source.isRollup) return source.sums("hours", signal);
  return { index: await source.series(signal), rows: await source.rows(signal) };
}

function visibleShare(rows: RowColumns, row: number, ranges: DeletedRanges): number {
  const series = rows.series[row]!;
  if (!ranges.concerns(series)) return 1;
  const lastMs = rows.timeMs[row]!;
  const firstMs = rows.firstTimeMs?.[row] ?? lastMs;
  if (firstMs === lastMs) return Number(!ranges.isDeleted(series, lastMs));
  if (ranges.isWholeDeleted(series, firstMs, lastMs)) return 0;
  // Profiles are hidden by their timestamps, which we assume to be evenly spaced.
  const stepCount = Math.round((lastMs - firstMs) / Math.max(1000, meanDurationMs(rows, row)));
  const stepMs = stepCount && (lastMs - firstMs) / stepCount;
  let visibleCount = 0;
  for (let step = 0; step <= stepCount; step++)
    visibleCount += Number(!ranges.isDeleted(series, Math.round(lastMs - step * stepMs)));
  return visibleCount / (stepCount + 1);
}

/** Sums by minute lack pod labels, so their visible share is taken from the `detailed` rows. */
function sharesFrom(
  detailed: Rows,
  ranges: DeletedRanges,
  { sums, intervalMs }: { sums: Rows; intervalMs: number },
): ShareOf {
  const [labelSets, keys] = [new LabelSetTable(), new PairInterner()];
  const names = sums.index.columns.map(({ name }) => name);
  const groupsOf = ({ index }: Rows): number[] =>
    Array.from(Array(index.count).keys(), labelSets.numberer(index, names));
  const [detailedGroups, summedGroups] = [groupsOf(detailed), groupsOf(sums)];
  const isConcerned = new Uint8Array(labelSets.count);
  for (const [series, group] of detailedGroups.entries()) if (ranges.concerns(series)) isConcerned[group] = 1;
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
    const share = visibleShare(detailed.rows, part, ranges);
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
      visible += total.low[part]! * (isRunning ? Number(!ranges.isDeleted(series[part]!, ms)) : share);
    }
    return visible / interval.all;
  };
}
