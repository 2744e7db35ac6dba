import { type Stepwise, ulidTimeMs } from "@hearth/runtime";
import { DAY_MS, HOUR_MS } from "@hearth/runtime/time-units";
import type { BlockIndex } from "./block-index.ts";
import { findRows } from "./found-rows.ts";

/**
 * The sizes of one tenant's blocks and rollups (downsampled copies of a period's blocks). Segments
 * don't count: they shrink when they are merged, so a backlog of compaction would look like growth,
 * and push out old profiles.
 */
export interface StoredData {
  readonly sizeBytes: number;
  /** The tenant's `retention_size`, or 0 if it has none. */
  readonly limitBytes: number;
  /** Blocks that end before this Unix time must expire for the rest to fit. 0 if all fit. */
  readonly excessBeforeMs: number;
  /** The size of the blocks that were pushed in the last day, whatever their profiles' times. */
  readonly lastDayBytes: number;
  /** The mean size of a day's profiles over the last week, or 0 if the history is too short. */
  readonly bytesPerDay: number;
}

const GROWTH_WINDOW_MS = 7 * DAY_MS;
/** `bytesPerDay` needs this much history, because younger blocks still shrink in merges. */
const MIN_HISTORY_MS = 3 * HOUR_MS;

/** Measures a tenant's data as it is at the start. The index may change at each `yield`. */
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
      const block = partition.blockRef(row);
      if (block.kind.type === "segment") continue;
      const [startMs, endMs] = [partition.minTimeOf(row), partition.maxTimeOf(row) + 1];
      // Count the bytes in the hour whose expiry frees them: that of a block's newest profile. A
      // rollup is dropped with the first block that it copies, so its start counts.
      const hour = Math.floor((block.kind.type === "rollup" ? startMs : endMs - 1) / HOUR_MS);
      bytesByHour.set(hour, (bytesByHour.get(hour) ?? 0) + block.sizeBytes);
      sizeBytes += block.sizeBytes;
      if (block.kind.type !== "rollup" && ulidTimeMs(block.id) > nowMs - DAY_MS)
        lastDayBytes += block.sizeBytes;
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
