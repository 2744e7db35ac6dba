import { type Clock, type Stepwise, TimeSlicer } from "@hearth/runtime";
import { DAY_MS } from "@hearth/runtime/time-units";
import type { BlockIndex } from "../../block-index/block-index.ts";
import { measureStoredData } from "../../block-index/tenant-usage.ts";
import type { AgeLimits } from "./cutoffs.ts";
import type { MetastoreMetrics } from "../../metrics/metrics.ts";

interface Retention extends Pick<AgeLimits, "retentionBytesOf" | "retentionMsOf"> {
  /** How long data is kept beyond its retention period. */
  readonly graceMs: number;
}

export interface ForecastDeps extends Retention {
  /**
   * Returns the block index if this node leads and has restored missing blocks from the bucket
   * (`recovery/catch-up/catch-up.ts`).
   */
  readonly completeIndex: () => BlockIndex | undefined;
  /** Returns the free space for the bucket, if that is a local folder and can be reached. */
  readonly freeBytes?: () => Promise<number | undefined>;
  readonly metrics: MetastoreMetrics;
  readonly clock: Clock;
}

const INTERVAL_MS = 10_000;
/**
 * The pause grows by this multiple of the last forecast's duration, so that forecasts take at most
 * 0.2% of the time.
 */
const PAUSE_FACTOR = 500;

/** Publishes how fast the bucket grows, and when its disk will be full. */
export async function forecastStorageUntil(deps: ForecastDeps, stop: AbortSignal): Promise<void> {
  const { clock, metrics } = deps;
  for (let tookMs = 0; ;) {
    await clock.sleep(INTERVAL_MS + PAUSE_FACTOR * tookMs, stop);
    const freeBytes = await deps.freeBytes?.();
    const index = deps.completeIndex();
    const beganMs = clock.monotonicMs();
    const present = { nowMs: clock.nowMs(), freeBytes: freeBytes ?? Infinity };
    const { bytesPerDay, fullInDays } = index
      ? await new TimeSlicer(clock).finish(forecastStorage(index, deps, present), stop)
      : { bytesPerDay: 0, fullInDays: Infinity };
    tookMs = clock.monotonicMs() - beganMs;
    metrics.storageGrowth.set(Math.ceil(bytesPerDay));
    metrics.diskFree.set(freeBytes ?? 0);
    metrics.diskFull.set(fullInDays === Infinity ? 0 : Math.max(1, (fullInDays * DAY_MS) / 1000));
  }
}

/** Assumes that each tenant grows as it did in the last week, until its retention stops that. */
export function* forecastStorage(
  index: BlockIndex,
  { retentionBytesOf, retentionMsOf, graceMs }: Retention,
  { nowMs, freeBytes }: { nowMs: number; freeBytes: number },
): Stepwise<{ bytesPerDay: number; fullInDays: number }> {
  const growing: { bytesPerDay: number; days: number }[] = [];
  for (const tenant of index.tenants()) {
    const { sizeBytes, bytesPerDay } = yield* measureStoredData(index, { tenant, limitBytes: 0, nowMs });
    if (bytesPerDay === 0) continue;
    const keptDays = Math.min(
      ((retentionMsOf(tenant) || Infinity) + graceMs) / DAY_MS,
      Math.max(1, (retentionBytesOf?.(tenant) || Infinity) / bytesPerDay),
    );
    growing.push({ bytesPerDay, days: Math.max(0, keptDays - sizeBytes / bytesPerDay) });
  }
  const bytesPerDay = growing.reduce((sum, tenant) => sum + tenant.bytesPerDay, 0);
  // The tenants that stop growing first leave the remaining space to the others.
  const left = { freeBytes, bytesPerDay };
  for (const tenant of growing.sort((a, b) => a.days - b.days)) {
    const fullInDays = left.freeBytes / left.bytesPerDay;
    if (fullInDays <= tenant.days) return { bytesPerDay, fullInDays };
    left.freeBytes -= tenant.bytesPerDay * tenant.days;
    left.bytesPerDay -= tenant.bytesPerDay;
  }
  return { bytesPerDay, fullInDays: Infinity };
}
