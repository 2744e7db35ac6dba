/**
 * Decides when to flush a shard's open segment. Flushing too early is costly, because every segment
 * means another object, another index entry and more compaction work. Flushing too late adds
 * latency, because a push is not acknowledged until its segment is stored. We balance the two as
 * follows:
 *
 * - An idle shard flushes after a short delay (the linger), so that pushes that arrive together
 *   share a segment.
 * - A busy shard flushes as often as the writer's budget of uploads allows (`FlushBudget`), and
 *   at least once per segment duration. A full segment is flushed at once.
 * - A segment with few profiles is not worth an upload beyond the budget, so it stays open for up
 *   to two segment durations. The fewer it has, the longer it waits.
 * - A push that is large enough to justify a segment of its own only waits for the linger.
 * - While the shard's previous segment is still being built (encoded as a block in a worker thread,
 *   before its upload), the open segment keeps growing, because building is the bottleneck in a
 *   busy writer. We cap this delay so that one tenant's large, slow-to-build profiles cannot hold
 *   up other tenants for long.
 */
import { HOUR_MS } from "@hearth/runtime/time-units";

/** A flush waits at most this many segment durations for the previous segment to be built. */
const MAX_BUILD_WAITS = 4;

/**
 * A single push counts as large if it fills at least this fraction of a segment. The sender of such
 * a push, typically a collector, has already batched its profiles, so waiting for further pushes
 * would mostly add latency.
 */
const LARGE_PUSH_SHARE = 1 / 4;

/** How long a previously idle shard waits for more pushes before it flushes. */
export const LINGER_MS = 10;

/** A segment with this many batches is worth an upload after one segment duration. */
const BUSY_BATCHES = 10;
/** A segment with fewer batches waits at most this many segment durations. */
const MAX_LIGHT_WAITS = 2;

export interface FlushSettings {
  readonly segmentDurationMs: number;
  readonly uploadsPerHour: number;
  readonly maxSegmentBytes: number;
}

/** The shard state from which {@link planFlush} decides. Times are from the monotonic clock. */
export interface ShardState {
  /** When the open segment received its first push, or undefined if there is no open segment. */
  readonly openedAtMs: number | undefined;
  readonly bufferedBytes: number;
  readonly batchCount: number;
  /** The size of the largest push in the open segment. */
  readonly largestPushBytes: number;
  /** When the previous segment was closed, or undefined if there was no previous segment. */
  readonly lastClosedAtMs: number | undefined;
  /** When the writer's budget allows an early flush: one before the segment duration has passed. */
  readonly earlyFlushAtMs: number;
  /** Whether a closed segment is still being built. */
  readonly isBuilding: boolean;
  /** Whether the writer is shutting down. */
  readonly isDraining: boolean;
}

export type FlushReason = "full" | "duration" | "early" | "linger" | "shutdown";

export type FlushPlan =
  /** There is no open segment. */
  | { readonly type: "idle" }
  /**
   * It is too early to flush. Call `planFlush` again at `atMs`, or sooner if a push arrives or the
   * previous segment finishes building.
   */
  | { readonly type: "awaitTime"; readonly atMs: number }
  | { readonly type: "flush"; readonly reason: FlushReason };

/**
 * Decides whether to flush the shard's open segment now or to wait.
 *
 * @param nowMs - the current time, from the same monotonic clock as the times in `shard`.
 */
export function planFlush(shard: ShardState, nowMs: number, settings: FlushSettings): FlushPlan {
  if (shard.openedAtMs === undefined) return { type: "idle" };
  if (shard.isDraining) return { type: "flush", reason: "shutdown" };
  if (shard.bufferedBytes >= settings.maxSegmentBytes) return { type: "flush", reason: "full" };
  const buildWaitEndMs = shard.openedAtMs + MAX_BUILD_WAITS * settings.segmentDurationMs;
  if (shard.isBuilding && nowMs < buildWaitEndMs) return { type: "awaitTime", atMs: buildWaitEndMs };
  const lingerEndMs = shard.openedAtMs + LINGER_MS;
  const hasLargePush = shard.largestPushBytes >= LARGE_PUSH_SHARE * settings.maxSegmentBytes;
  const durationMs = durationOf(shard.batchCount, settings);
  const regularMs = (shard.lastClosedAtMs ?? -Infinity) + durationMs;
  const dueMs = hasLargePush ? -Infinity : Math.min(regularMs, shard.earlyFlushAtMs);
  const latestMs = shard.openedAtMs + durationMs;
  const atMs = Math.min(latestMs, Math.max(lingerEndMs, dueMs));
  if (nowMs < atMs) return { type: "awaitTime", atMs };
  if (hasLargePush || regularMs <= lingerEndMs) return { type: "flush", reason: "linger" };
  return { type: "flush", reason: nowMs < regularMs ? "early" : "duration" };
}

/**
 * Returns the earliest time of the shard's next flush, unless its segment is full or has a large
 * push.
 */
export function nextFlushMs(
  { lastClosedAtMs = -Infinity, earlyFlushAtMs }: ShardState,
  settings: FlushSettings,
): number {
  return Math.min(lastClosedAtMs + settings.segmentDurationMs, earlyFlushAtMs);
}

/**
 * Returns the time between a shard's regular flushes, given the size of its open segment. It never
 * exceeds the budget's interval unless the segment duration does, so a writer with a generous
 * budget, as on a local disk, always keeps to the segment duration.
 */
export function durationOf(batchCount: number, { segmentDurationMs, uploadsPerHour }: FlushSettings): number {
  const stretchedMs = segmentDurationMs * Math.min(BUSY_BATCHES / batchCount, MAX_LIGHT_WAITS);
  const budgetIntervalMs = uploadsPerHour > 0 ? HOUR_MS / uploadsPerHour : 0;
  return Math.max(segmentDurationMs, Math.min(stretchedMs, budgetIntervalMs));
}

/** The number of segments that may be flushed in quick succession after a quiet period. */
const BURST = 4;
/**
 * Segments that are full or due are flushed regardless of the budget. They overdraw it by at most
 * this many flushes, so that early flushes resume soon after a peak.
 */
const MAX_OVERDRAFT = 12;

/**
 * A token bucket that decides when a writer may flush a segment early. Every segment of every shard
 * counts, whatever the reason for its flush, so early flushes only use what regular flushes leave
 * over.
 */
export class FlushBudget {
  /** The time in which one flush is added to the budget. It is Infinity if there is no budget. */
  readonly #intervalMs: number;
  /** The time at which the budget will be full again. */
  #refilledAtMs = -Infinity;

  constructor(flushesPerHour: number) {
    this.#intervalMs = HOUR_MS / flushesPerHour;
  }

  /** The time from which the budget allows an early flush. It may lie in the past. */
  get earlyFlushAtMs(): number {
    return this.#intervalMs === Infinity ? Infinity : this.#refilledAtMs - (BURST - 1) * this.#intervalMs;
  }

  spend(nowMs: number): void {
    const refilledAtMs = Math.max(this.#refilledAtMs, nowMs) + this.#intervalMs;
    this.#refilledAtMs = Math.min(refilledAtMs, nowMs + (BURST + MAX_OVERDRAFT) * this.#intervalMs);
  }
}
