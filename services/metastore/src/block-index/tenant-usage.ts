import { type Stepwise, ulidTimeMs } from "@hearth/runtime";
import { type BlockIndex, PARTITION_MS } from "./block-index.ts";
import type { TenantNames } from "./vocabulary.ts";
import { DAY_MS, HOUR_MS } from "@hearth/runtime/time-units";
import { findRows } from "./found-rows.ts";

/** Service and profile type names stay known for a day, so that a nightly job is not new again. */
const RECENT_MS = 24 * 60 * 60_000;
/**
 * A service can fill the index without new names, because each new combination of its profile types
 * is stored as another list. Once its tenant uses this multiple of the quota, a service whose lists
 * take over twice as much as its names is reported as `overgrown`.
 */
const OVERGROWN_FACTOR = 2;

export interface UsageQuery {
  readonly tenant: string;
  readonly quotaBytes: number;
  readonly names: readonly { readonly serviceName: string; readonly profileTypes: readonly string[] }[];
  readonly nowMs: number;
}

export interface IndexUsage {
  /** The size of the tenant's names in the recent partition that has the most. */
  readonly usedBytes: number;
  /** The state of each of the names. See `NamesState` in metastore.proto. */
  readonly states: readonly ("new" | "known" | "overgrown")[];
}

/**
 * Measures a tenant's part of the index. Partitions (six hours each) share the names that stay in
 * use, so we take the largest of the recent ones rather than their sum.
 */
export function* indexUsage(index: BlockIndex, query: UsageQuery): Stepwise<IndexUsage> {
  const { tenant, quotaBytes, names, nowMs } = query;
  const partitions = index
    .partitions()
    .filter(([number]) => (number + 1) * PARTITION_MS > nowMs - RECENT_MS)
    .map(([number]) => index.activate(number));
  const recent: Readonly<TenantNames>[] = [];
  for (const { vocabulary } of partitions) {
    const found = yield* vocabulary.namesOf(tenant);
    if (found) recent.push(found);
  }
  const usedBytes = Math.max(0, ...recent.map(({ sizeBytes }) => sizeBytes));
  const isFarBeyond = usedBytes >= OVERGROWN_FACTOR * quotaBytes;
  const states = names.map(({ serviceName, profileTypes }) => {
    const found = recent.flatMap(({ services }) => services.get(serviceName) ?? []);
    if (isFarBeyond && found.some(({ listBytes, nameBytes }) => listBytes > 2 * nameBytes))
      return "overgrown";
    const isKnown = (type: string): boolean => found.some((service) => service.profileTypes.has(type));
    return profileTypes.every(isKnown) ? "known" : "new";
  });
  return { usedBytes, states };
}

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
