import type { RowColumns } from "@hearth/profile";
import type { DatasetSource } from "../fetch/dataset-source.ts";
import type { LeafRequest } from "../leaf-request.ts";

/**
 * Returns the indexes of the rows that belong to the given series and fall between `startMs` and
 * `endMs`, inclusive. Timestamps are not rounded to milliseconds, so a row that is even one
 * nanosecond after `endMs` is excluded.
 */
export function selectRows(
  rows: RowColumns,
  series: Uint32Array,
  seriesCount: number,
  range: { startMs: number; endMs: number },
): Uint32Array {
  const isSelected = new Uint8Array(seriesCount);
  for (const i of series) isSelected[i] = 1;
  const selected = new Uint32Array(rows.count);
  let count = 0;
  for (let row = 0; row < rows.count; row++) {
    const timeMs = rows.timeMs[row]!;
    if (isSelected[rows.series[row]!] === 0 || timeMs < range.startMs || timeMs > range.endMs) continue;
    if (timeMs === range.endMs && rows.timeRestNanos[row]! > 0) continue;
    selected[count++] = row;
  }
  return selected.subarray(0, count);
}

/**
 * Filters `selected` down to the rows whose profile ID is in `profileIds`. If `profileIds` is
 * empty, all rows are kept.
 *
 * @param labeled - has a 1 for each series whose rows are kept in any case.
 */
export function selectProfiles(
  rows: RowColumns,
  selected: Uint32Array,
  profileIds: readonly Uint8Array[],
  labeled?: Uint8Array,
): Uint32Array {
  if (profileIds.length === 0) return selected;
  const matches = (row: number): boolean =>
    labeled?.[rows.series[row]!] === 1 ||
    profileIds.some((id) => sameBytes(id, 0, rows.profileId, row * 16, 16));
  return selected.filter(matches);
}

/** Returns whether the `length` bytes from `a[aStart]` equal those from `b[bStart]`. */
export function sameBytes(
  a: Uint8Array,
  aStart: number,
  b: Uint8Array,
  bStart: number,
  length: number,
): boolean {
  for (let i = 0; i < length; i++) if (a[aStart + i] !== b[bStart + i]) return false;
  return true;
}

/**
 * A rollup is a downsampled copy of other blocks. So that no profile counts twice, this keeps a
 * rollup's rows within the times that rollups serve, or a block's outside them, in place.
 */
export function rowsServedBy(
  { timeMs }: RowColumns,
  selected: Uint32Array,
  { meta, isRollup }: Pick<DatasetSource, "meta" | "isRollup">,
  { downsampling }: LeafRequest,
): Uint32Array {
  const spans = downsampling?.rolledUp.filter(
    ({ tenant, startMs, endMs }) =>
      (!tenant || tenant === meta.tenant) && startMs <= meta.maxTimeMs && endMs > meta.minTimeMs,
  );
  if (!spans || (spans.length === 0 && !isRollup)) return selected;
  let count = 0;
  for (let i = 0; i < selected.length; i++) {
    const ms = timeMs[selected[i]!]!;
    if (spans.some(({ startMs, endMs }) => ms >= startMs && ms < endMs) === isRollup)
      selected[count++] = selected[i]!;
  }
  return selected.subarray(0, count);
}
