/**
 * A deletion covers what was recorded before its request, and nothing that was recorded later.
 * These rules keep that true if the wall clock is wrong at the time of the request.
 */
import { ulidTimeMs } from "@hearth/runtime";
import type { BlockIndex } from "../block-index/block-index.ts";
import type { Deletion, DeletionRequest } from "./deletion.ts";
import type { NewBlock } from "../block-index/block-record.ts";
import type { Now } from "../block-index/now.ts";

/** Distributors accept profiles that are this far ahead of their clock, by default. */
const MAX_AHEAD_MS = 10 * 60_000;
/** A clock that goes back by less than this has only been adjusted. */
const MIN_ERROR_MS = 2_000;

/**
 * Returns the exclusive end of a deletion that is requested now, normally at most the present. If
 * the tenant has profiles from the far future, the clock is behind or was ahead. They were still
 * recorded before the request, so the deletion may then extend to the newest of them.
 */
export function endOfRequest({ tenant, endMs }: DeletionRequest, index: BlockIndex, wallMs: number): number {
  const newestMs = index.tenantStats(tenant)?.maxTimeMs ?? 0;
  return Math.min(endMs || Infinity, (newestMs > wallMs + MAX_AHEAD_MS ? newestMs : wallMs) + 1);
}

/**
 * Returns the ranges that must replace a deletion so that it spares a new segment, or undefined if
 * the deletion is right as it is.
 *
 * Say that a clock showed 18:00 at the request, and is then corrected. Five minutes later
 * (measured in log time, which never jumps), it shows 12:05. So the request was really made at
 * 12:00, and the deletion would swallow six more hours of profiles. If the segment's writer and its
 * profiles confirm the new time, the deletion is split: one range ends at 12:00, and one from 12:15
 * to 18:00 clears what was stored under the old time.
 *
 * The later range starts `MAX_AHEAD_MS` after the present, so no new profile falls into it yet.
 * Normally, its data is removed and it is lifted before the clock gets there. If a new segment does
 * reach into it, this function is called for that range too, and moves its start ahead again.
 */
export function splitAtRequest(
  deletion: Deletion,
  segment: NewBlock,
  now: Now,
): Pick<Deletion, "startMs" | "endMs" | "requestedMs">[] | undefined {
  const { startMs, endMs } = deletion;
  const sinceRequestMs = now.logMs - deletion.requestedLogMs;
  const requestedMs = isFutureRange(deletion)
    ? deletion.requestedMs
    : Math.max(0, now.wallMs - sinceRequestMs);
  // The whole range lies in the past, and the clock has not gone back since the request. The
  // segment is new, but any profiles that it has in the range count as late arrivals from before
  // the request, which the deletion is meant to cover.
  if (endMs <= now.wallMs && requestedMs >= deletion.requestedMs) return undefined;
  const futureMs = now.wallMs + MAX_AHEAD_MS;
  const isLater = (timeMs: number): boolean => timeMs > requestedMs && timeMs < Math.min(endMs, futureMs);
  const hasLaterProfiles = segment.datasets.some(
    ({ tenant, maxTimeMs }) => tenant === deletion.tenant && maxTimeMs >= startMs && isLater(maxTimeMs),
  );
  if (endMs - requestedMs < MIN_ERROR_MS || !isLater(ulidTimeMs(segment.id)) || !hasLaterProfiles)
    return undefined;
  return [
    { startMs, endMs: requestedMs + 1, requestedMs },
    { startMs: futureMs, endMs, requestedMs },
  ].filter((range) => range.startMs < range.endMs);
}

/**
 * Returns whether a deletion is the later range of a split (12:15 to 18:00 in the example above).
 * Other deletions stay in force for a while after their data is gone, to catch late arrivals. This
 * one must be lifted at once, because the clock is approaching its range.
 */
export function isFutureRange({ startMs, requestedMs }: Deletion): boolean {
  return startMs > requestedMs;
}
