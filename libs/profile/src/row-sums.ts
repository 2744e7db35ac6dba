import { heap, type Memory, ExactSums } from "@hearth/columns";
import { labelValue } from "@hearth/labels";
import type { ProfileColumns, RowColumns } from "./profile-columns.ts";
import { ProfileCounter, profilesInRow, SharedProfiles } from "./profile-counter.ts";
import { xxHash64 } from "./xx-hash.ts";

const ID_BYTES = 16;
/** Summed durations stop at the largest double below 2^63, since clients read them as int64. */
const MAX_NANOS = 2 ** 63 - 2 ** 10;

/** The row columns that `sumRowColumns` computes. The caller adds the other two. */
export type SummedColumns = Omit<RowColumns, "series" | "firstSample">;

/** Describes which input rows are summed into which output row. */
export interface RowGroups {
  /** For each input row, the index of its output row. */
  readonly target: Uint32Array;
  /** For each output row, the input row whose time it takes. */
  readonly timeFrom: Uint32Array;
  /** Returns an input row's time bucket. Output rows of different buckets never share an ID. */
  readonly periodOf: (row: number) => number;
}

/**
 * Combines each group of rows into a single row, by adding up their totals and durations and
 * keeping the largest period.
 *
 * @param input - its rows must be in a deterministic order, so that they always give the same IDs.
 */
export function sumRowColumns(
  input: Pick<ProfileColumns, "series" | "rows">,
  groups: RowGroups,
  memory: Memory = heap,
): SummedColumns {
  const { rows } = input;
  const count = groups.timeFrom.length;
  const timeMs = memory.float64(count);
  const timeRestNanos = memory.uint32(count);
  for (const [to, row] of groups.timeFrom.entries()) {
    timeMs[to] = rows.timeMs[row]!;
    timeRestNanos[to] = rows.timeRestNanos[row]!;
  }
  const total = new ExactSums(count, memory);
  const period = memory.float64(count);
  const durationNanos = memory.float64(count);
  for (let row = 0; row < rows.count; row++) {
    const to = groups.target[row]!;
    total.add(to, rows.total.low[row]!, rows.total.high?.[row]);
    durationNanos[to] = Math.min(durationNanos[to]! + rows.durationNanos[row]!, MAX_NANOS);
    period[to] = Math.max(period[to]!, rows.period[row]!);
  }
  const sums = { count, timeMs, timeRestNanos, period, durationNanos };
  return { ...sums, total: { low: total.low, high: total.high }, ...identify(input, groups, memory) };
}

/**
 * Gives the output rows their IDs and counts their profiles. Output rows that have a profile in
 * common get the same ID, so that queries can count that profile once. The ID is a hash of the
 * input IDs, unless there is only one.
 */
function identify(
  { series, rows }: Pick<ProfileColumns, "series" | "rows">,
  { target, timeFrom, periodOf }: RowGroups,
  memory: Memory,
): Pick<RowColumns, "profileId" | "summed"> {
  const types = new Map<string, number>();
  const typeOf = series.map(({ labels }) => {
    const type = labelValue(labels, "__profile_type__");
    if (!types.has(type)) types.set(type, types.size);
    return types.get(type)!;
  });
  const count = timeFrom.length;
  const counter = new ProfileCounter();
  const shared = new SharedProfiles();
  const rowProfiles = memory.uint32(count);
  const firstRowOfSet: number[] = [];
  for (let row = 0; row < rows.count; row++) {
    const set = counter.add(rows, row, typeOf[rows.series[row]!]!, periodOf(row));
    firstRowOfSet[set] ??= row;
    shared.link(target[row]!, set);
    rowProfiles[target[row]!]! += profilesInRow(rows, row);
  }
  const profileId = memory.uint8(count * ID_BYTES);
  const setProfiles = memory.uint32(count);
  const setsByRoot = Map.groupBy(firstRowOfSet.keys(), (set) => shared.rootOf(target[firstRowOfSet[set]!]!));
  for (const [root, sets] of setsByRoot) {
    const ids = new Uint8Array(sets.length * ID_BYTES);
    for (const [index, set] of sets.entries()) {
      const at = firstRowOfSet[set]! * ID_BYTES;
      ids.set(rows.profileId.subarray(at, at + ID_BYTES), index * ID_BYTES);
      setProfiles[root]! += counter.profilesIn(set);
    }
    profileId.set(sets.length === 1 ? ids : hashIds(ids), root * ID_BYTES);
  }
  for (let to = 0; to < count; to++) {
    const root = shared.rootOf(to);
    profileId.copyWithin(to * ID_BYTES, root * ID_BYTES, (root + 1) * ID_BYTES);
    setProfiles[to] = setProfiles[root]!;
  }
  return { profileId, ...(setProfiles.some((size) => size > 1) && { summed: { rowProfiles, setProfiles } }) };
}

function hashIds(ids: Uint8Array): Uint8Array {
  const id = new Uint8Array(ID_BYTES);
  const view = new DataView(id.buffer);
  view.setBigUint64(0, xxHash64(ids, 0n));
  view.setBigUint64(8, xxHash64(ids, 1n));
  return id;
}
