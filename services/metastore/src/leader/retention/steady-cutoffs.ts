/**
 * How long to wait before accepting a large jump in a cutoff, the time before which data is removed
 * or downsampled. Such data cannot be restored, so the delay gives operators time to notice a
 * mistyped period, missing overrides or a wrong clock.
 */
export const JUMP_DELAY_MS = 24 * 60 * 60_000;
/**
 * How far a cutoff may jump forward and still take effect immediately. Small jumps are normal, for
 * example after the server has been down briefly.
 */
export const MAX_JUMP_MS = 60 * 60_000;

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
 * @param options.isRelative - whether the cutoff counts from the present, and so stands still.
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
