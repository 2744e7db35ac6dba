import { isDerived } from "@hearth/block";
import { type Stepwise, ulidTimeMs } from "@hearth/runtime";
import { DAY_MS, HOUR_MS } from "@hearth/runtime/time-units";
import type { BlockIndex } from "./block-index.ts";
import { findRows } from "./found-rows.ts";

/**
 * The sizes of one tenant's blocks and rollups. Segments don't count: they shrink when they are
 * merged, so a backlog of compaction would look like growth, and push out old profiles.
 */
export interface StoredData {
  readonly sizeBytes: number;
  /** The tenant's `retention_size`, or 0 if it has none. */
  readonly limitBytes: number;
  /** The blocks that end before this Unix time are over the limit. It is 0 if all fit. */
  readonly excessBeforeMs: number;
  /** The size of the blocks that were pushed in the last day, whatever their profiles' times. */
  readonly lastDayBytes: number;
  /** The mean over the profiles of the last week, or 0 if there are too few to tell. */
  readonly bytesPerDay: number;
}

const GROWTH_WINDOW_MS = 7 * DAY_MS;
/** A shorter history consists mostly of small blocks, which will still shrink. */
const MIN_HISTORY_MS = 3 * HOUR_MS;

/** Measures a tenant's data as it is at the first step. The index may change between the steps. */
export function* measureStoredData(
  index: BlockIndex,
  { tenant, limitBytes, nowMs }: { tenant: string; limitBytes: number; nowMs: number },
): Stepwise<StoredData> {
  const all = { startMs: -Infinity, endMs: Infinity, tenants: [tenant] };
  const bytesByHour = new Map<number, number>();
  const week = { sizeBytes: 0, lengthMs: 0 };
  let sizeBytes = 0;
  let lastDayBytes = 0;
  for (const { partition, rows } of findRows(index.partitionsOverlapping(all), all)) {
    for (const row of rows) {
      yield;
      const block = partition.place(row);
      if (block.level === 0) continue;
      const [startMs, endMs] = [partition.minTimeOf(row), partition.maxTimeOf(row) + 1];
      // A block expires with its newest profile, but a rollup with the first block of its period.
      const hour = Math.floor((isDerived(block) ? startMs : endMs - 1) / HOUR_MS);
      bytesByHour.set(hour, (bytesByHour.get(hour) ?? 0) + block.sizeBytes);
      sizeBytes += block.sizeBytes;
      if (!isDerived(block) && ulidTimeMs(block.id) > nowMs - DAY_MS) lastDayBytes += block.sizeBytes;
      const fromMs = Math.max(startMs, nowMs - GROWTH_WINDOW_MS);
      const share = (Math.min(endMs, nowMs) - fromMs) / (endMs - startMs);
      if (share <= 0) continue;
      week.sizeBytes += share * block.sizeBytes;
      week.lengthMs = Math.max(week.lengthMs, nowMs - fromMs);
    }
  }
  const bytesPerDay = week.lengthMs < MIN_HISTORY_MS ? 0 : (week.sizeBytes * DAY_MS) / week.lengthMs;
  const excessBeforeMs = limitBytes > 0 ? endOfExcess(bytesByHour, limitBytes) : 0;
  return { sizeBytes, limitBytes, excessBeforeMs, lastDayBytes, bytesPerDay };
}

function endOfExcess(bytesByHour: ReadonlyMap<number, number>, limitBytes: number): number {
  let keptBytes = 0;
  for (const hour of Float64Array.from(bytesByHour.keys()).sort().reverse()) {
    keptBytes += bytesByHour.get(hour) ?? 0;
    if (keptBytes > limitBytes) return (hour + 1) * HOUR_MS;
  }
  return 0;
}
