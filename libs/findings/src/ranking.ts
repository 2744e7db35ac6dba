import type { ServiceChanges } from "./changes/change-report.ts";

type Ranked = Pick<ServiceChanges, "level" | "activeMs" | "previousLevel">;

/**
 * A host's many small processes come and go. The changes of a service with less than this share of
 * all services' usage are not worth reporting.
 */
const MIN_NOTABLE_SHARE = 0.01;

/** Returns a test of whether a service is large enough for its changes to lead a list. */
export function notability(fleet: readonly Ranked[]): (service: Ranked) => boolean {
  const leastLevel = MIN_NOTABLE_SHARE * fleet.reduce((sum, { level }) => sum + level, 0);
  return ({ level, previousLevel = 0 }) => Math.max(level, previousLevel) >= leastLevel;
}

/**
 * Estimates how many ms of the queried period have profiles: the longest time for which any one
 * service sent them.
 */
export function longestActiveMs(fleet: readonly Pick<Ranked, "activeMs">[]): number {
  return fleet.reduce((longest, { activeMs }) => Math.max(longest, activeMs), 0);
}
