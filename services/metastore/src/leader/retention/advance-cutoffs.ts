import { DAY_MS } from "@hearth/runtime/time-units";
import * as z from "zod";
import type { StoredData } from "../../block-index/tenant-usage.ts";

/**
 * How long to wait before accepting a large jump in a cutoff, the time before which data is removed
 * or downsampled. Such data cannot be restored, so the delay gives operators time to notice a
 * mistyped period, missing overrides or a wrong clock.
 */
const JUMP_DELAY_MS = 24 * 60 * 60_000;
/**
 * How far a cutoff may jump forward and still take effect immediately. Small jumps are normal, for
 * example after the server has been down briefly.
 */
const MAX_JUMP_MS = 60 * 60_000;

/** The cutoff of a rule that applies to nothing. */
export const NEVER = Number.MIN_SAFE_INTEGER;

export interface SteadyCutoff {
  /** The rule applies to what is older than this time. */
  readonly cutoffMs: number;
  /** The later cutoff that is waiting, and for how long it has waited while the metastore ran. */
  readonly held?: { readonly cutoffMs: number; readonly waitedMs: number } | undefined;
}

/**
 * Moves a cutoff, which normally advances in step with the time. If the period is shortened from 90
 * days to 30, the wanted cutoff jumps 60 days ahead, and that jump waits a day. If it is shortened
 * again meanwhile, the second jump waits for a day of its own. A move back applies at once.
 *
 * @param wantedMs - the cutoff by the current settings and clock.
 * @param elapsedMs - the time that has certainly passed since `before` was computed.
 * @param options.isRelative - whether the cutoff is an offset from the present (a negated waiting
 *   time) rather than a Unix time, and so does not advance.
 */
export function advanceCutoff(
  before: SteadyCutoff,
  wantedMs: number,
  elapsedMs: number,
  { isRelative = false } = {},
): SteadyCutoff {
  const stepMs = isRelative ? 0 : elapsedMs;
  const cutoffMs = before.cutoffMs === NEVER ? NEVER : before.cutoffMs + stepMs;
  if (wantedMs <= cutoffMs + MAX_JUMP_MS) return { cutoffMs: wantedMs };
  if (!before.held) return { cutoffMs, held: { cutoffMs: wantedMs, waitedMs: 0 } };
  const held = {
    cutoffMs: Math.min(wantedMs, before.held.cutoffMs + stepMs),
    waitedMs: before.held.waitedMs + elapsedMs,
  };
  return held.waitedMs < JUMP_DELAY_MS
    ? { cutoffMs, held }
    : advanceCutoff({ cutoffMs: held.cutoffMs }, wantedMs, 0);
}

/** A flood is more than twice the usual daily volume, plus a tenth of the limit. */
const FLOOD = { usualDays: 2, limitShare: 0.1 };
/** The time constant of the daily volume's moving average. It outlasts a quiet weekend. */
const AVERAGE_MS = 2 * DAY_MS;

export const sizeHistorySchema = z.object({
  /** The limit at the last update. */
  limitBytes: z.number(),
  /** The limit at the last update at which the cutoff was not held back. */
  acceptedBytes: z.number(),
  usualDayBytes: z.number(),
  /** Whether the cutoff is held because of a flood. */
  isFlood: z.boolean(),
  /** The latest cutoff that has applied under this limit, and when it did so. */
  trimmedMs: z.number(),
  trimmedAtMs: z.number().default(0),
});

export interface SizeCutoff extends SteadyCutoff {
  readonly size?: z.infer<typeof sizeHistorySchema> | undefined;
}

/**
 * The cutoff of `retention_size` (the time before which blocks expire) does not advance in step
 * with the time: it stands still while a tenant is idle, and jumps over gaps and day-long blocks.
 * So the length of a jump says nothing about a mistake. We look for the two causes instead: a
 * lowered limit, and a flood of new data.
 *
 * This moves a tenant's cutoff to where the rest of its data fits the limit, but not into the last
 * day. After a lower limit or a flood, the cutoff is held back for a day. Each new cause restarts
 * that day.
 *
 * @param times - `nowMs` is the present as {@link advanceCutoff} has accepted it, so it ignores a
 *   recent large jump of the clock. `elapsedMs` has passed since `before`.
 */
export function advanceSizeCutoff(
  before: SizeCutoff,
  { sizeBytes, limitBytes, excessBeforeMs, lastDayBytes }: StoredData,
  { nowMs, elapsedMs }: { nowMs: number; elapsedMs: number },
): SizeCutoff {
  const last = before.size ?? {
    limitBytes,
    acceptedBytes: Number.MAX_SAFE_INTEGER,
    usualDayBytes: lastDayBytes,
    isFlood: false,
    trimmedMs: 0,
    trimmedAtMs: 0,
  };
  const weight = Math.exp(-elapsedMs / AVERAGE_MS);
  // A cutoff from a clock that was ahead would cover all profiles from now on.
  const isTrimmed = limitBytes === last.limitBytes && last.trimmedAtMs <= nowMs;
  const size = {
    limitBytes,
    acceptedBytes: limitBytes,
    usualDayBytes: Math.round(weight * last.usualDayBytes + (1 - weight) * lastDayBytes),
    isFlood: false,
    trimmedMs: isTrimmed ? last.trimmedMs : 0,
    trimmedAtMs: isTrimmed ? last.trimmedAtMs : 0,
  };
  if (excessBeforeMs === 0) return { cutoffMs: NEVER, size };

  // `nowMs` follows clock jumps of up to `MAX_JUMP_MS` at once, so we leave that margin.
  const cutoffMs = Math.max(0, Math.min(excessBeforeMs, nowMs - DAY_MS - MAX_JUMP_MS));
  const { acceptedBytes } = last;
  // Blocks found by an index rebuild were not pushed in the last day, but are just as sudden.
  const suddenBytes = Math.max(lastDayBytes, sizeBytes - acceptedBytes);
  const isFlood =
    last.isFlood || suddenBytes > FLOOD.usualDays * last.usualDayBytes + FLOOD.limitShare * limitBytes;
  const hasNewCause = limitBytes < last.limitBytes || isFlood !== last.isFlood;
  const waitedMs = before.held && !hasNewCause ? before.held.waitedMs + elapsedMs : 0;
  if ((isFlood || limitBytes < acceptedBytes) && waitedMs < JUMP_DELAY_MS) {
    return {
      cutoffMs: Math.min(before.cutoffMs, cutoffMs),
      held: { cutoffMs, waitedMs },
      size: { ...size, acceptedBytes, isFlood },
    };
  }
  // A flood that still goes on after its day is the usual load from now on.
  const usualDayBytes = isFlood ? lastDayBytes : size.usualDayBytes;
  const trimmed = cutoffMs >= size.trimmedMs && { trimmedMs: cutoffMs, trimmedAtMs: nowMs };
  return { cutoffMs, size: { ...size, usualDayBytes, ...trimmed } };
}
