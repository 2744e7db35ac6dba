import type { ServiceChanges } from "./changes/change-report.ts";

type Ranked = Pick<ServiceChanges, "level" | "activeMs" | "previousLevel">;

/**
 * A host's many small processes come and go. Below this share of all usage, that is not worth
 * reporting.
 */
const MIN_NOTABLE_SHARE = 0.01;

/** Returns a test of whether a service is large enough for its changes to lead a list. */
export function notability(fleet: readonly Ranked[]): (service: Ranked) => boolean {
  const leastLevel = MIN_NOTABLE_SHARE * fleet.reduce((sum, { level }) => sum + level, 0);
  return ({ level, previousLevel = 0 }) => Math.max(level, previousLevel) >= leastLevel;
}

/** Returns the part of the period that has profiles, as far as the services reveal it. */
export function spanOf(fleet: readonly Pick<Ranked, "activeMs">[]): number {
  return fleet.reduce((longest, { activeMs }) => Math.max(longest, activeMs), 0);
}
