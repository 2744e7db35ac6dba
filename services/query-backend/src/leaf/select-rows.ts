import type { RowColumns } from "@hearth/profile";
import type { SeriesIndex } from "@hearth/labels";
import { finish, mix, SlotTable } from "@hearth/symbols";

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

/**
 * Filters out profiles that were stored twice because a push was retried. Rows count as duplicates
 * if they have the same tenant, series fingerprint, timestamp and profile ID. A single filter is
 * used for all datasets in a leaf.
 */
export class RepeatFilter {
  readonly #table = new SlotTable(256);
  /** The dataset and the row of each entry in the table. */
  readonly #datasets: RowSource[] = [];
  readonly #rows: number[] = [];

  /** Returns the rows in `selected` that have not been seen before, and marks them as seen. */
  newRows(tenant: string, index: SeriesIndex, rows: RowColumns, selected: Uint32Array): Uint32Array {
    const dataset = { tenant, fingerprints: index.fingerprints, rows };
    // Rows are sorted by series, and arithmetic on a `bigint` is too slow to repeat for each row.
    let [series, seriesHash] = [-1, 0];
    return selected.filter((row) => {
      if (rows.series[row] !== series) {
        series = rows.series[row]!;
        seriesHash = Number(index.fingerprints[series]! & 0xffffffffn);
      }
      return this.#isNew(dataset, row, identityHash(seriesHash, rows, row));
    });
  }

  #isNew(dataset: RowSource, row: number, hash: number): boolean {
    for (let id = this.#table.firstWith(hash); id >= 0; id = this.#table.nextWith(hash))
      if (isSameRow(this.#datasets[id]!, this.#rows[id]!, dataset, row)) return false;
    this.#table.add(hash);
    this.#datasets.push(dataset);
    this.#rows.push(row);
    return true;
  }
}

interface RowSource {
  readonly tenant: string;
  readonly fingerprints: SeriesIndex["fingerprints"];
  readonly rows: RowColumns;
}

function isSameRow(a: RowSource, rowA: number, b: RowSource, rowB: number): boolean {
  return (
    a.fingerprints[a.rows.series[rowA]!] === b.fingerprints[b.rows.series[rowB]!] &&
    a.tenant === b.tenant &&
    a.rows.timeMs[rowA] === b.rows.timeMs[rowB] &&
    a.rows.timeRestNanos[rowA] === b.rows.timeRestNanos[rowB] &&
    sameBytes(a.rows.profileId, rowA * 16, b.rows.profileId, rowB * 16, 16)
  );
}

function identityHash(seriesHash: number, { profileId, timeMs }: RowColumns, row: number): number {
  const at = row * 16;
  const word =
    profileId[at]! | (profileId[at + 1]! << 8) | (profileId[at + 2]! << 16) | (profileId[at + 3]! << 24);
  return finish(mix(mix(mix(0, word), timeMs[row]! | 0), seriesHash));
}

/**
 * Returns whether the `length` bytes starting at `a[aStart]` equal those starting at `b[bStart]`.
 */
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
