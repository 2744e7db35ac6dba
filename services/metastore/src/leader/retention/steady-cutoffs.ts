/**
 * How long to wait before accepting a large jump in a retention cutoff. Expired data cannot be
 * restored, so the delay gives operators time to notice a mistyped retention period, missing
 * overrides or a wrong clock.
 */
const HELD_MS = 24 * 60 * 60_000;
/**
 * How far a retention cutoff may jump forward and still take effect immediately. Small jumps are
 * normal, for example after the server has been down briefly.
 */
const MAX_LEAP_MS = 60 * 60_000;

/**
 * A tenant's effective retention cutoff. When the cutoff would jump far ahead, we delay the jump,
 * so this record also tracks how long the jump has been pending.
 */
export interface SteadyCutoff {
  /**
   * Data older than this time (in Unix milliseconds) has expired. A value of 0 means that nothing
   * expires.
   */
  readonly cutoffMs: number;
  /**
   * How long we have been holding back a large forward jump of the cutoff, or 0 if no jump is
   * pending. Metastore downtime does not count toward this duration.
   */
  readonly heldMs: number;
}

/** The effective retention cutoffs, keyed by tenant. */
export type SteadyCutoffs = ReadonlyMap<string, SteadyCutoff>;

/**
 * Moves each tenant's retention cutoff forward. A cutoff normally advances in step with the elapsed
 * time. However, shortening the retention period or changing the clock can make a cutoff jump far
 * ahead. We delay such a jump for a day.
 *
 * @param wanted - the cutoff for each tenant that has data, computed from the current settings and
 *   clock. A value of 0 means that nothing expires.
 * @param before - the result of the previous run. A tenant that has no entry here gets its `wanted`
 *   cutoff immediately.
 * @param elapsedMs - the monotonic time since the previous run, or 0 on this process's first run.
 */
export function advanceCutoffs(
  wanted: ReadonlyMap<string, number>,
  before: SteadyCutoffs,
  elapsedMs: number,
): SteadyCutoffs {
  return new Map(
    Array.from(wanted, ([tenant, wantedMs]) => [tenant, advance(wantedMs, before.get(tenant), elapsedMs)]),
  );
}

function advance(wantedMs: number, before: SteadyCutoff | undefined, elapsedMs: number): SteadyCutoff {
  const accepted = { cutoffMs: wantedMs, heldMs: 0 };
  if (before === undefined) return accepted;
  const steadyMs = before.cutoffMs === 0 ? 0 : before.cutoffMs + elapsedMs;
  if (wantedMs <= steadyMs + MAX_LEAP_MS) return accepted;
  // A `heldMs` of 0 would tell the next run that no jump is pending, so store at least 1.
  const heldMs = Math.max(1, before.heldMs + (before.heldMs > 0 ? elapsedMs : 0));
  return heldMs >= HELD_MS ? accepted : { cutoffMs: steadyMs, heldMs };
}
