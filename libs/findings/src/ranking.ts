import type { ServiceChanges } from "./changes/change-report.ts";

type Ranked = Pick<ServiceChanges, "level" | "activeMs" | "previousLevel">;

/** A node has many small processes that come and go. Below this share, that is not news. */
const MIN_NOTABLE_SHARE = 0.01;

/**
 * Returns what a service has used in the whole period. Services are ranked by this, because a
 * process that lived for seconds can have the highest usage level.
 */
export function totalOf({ level, activeMs }: Pick<Ranked, "level" | "activeMs">): number {
  return (level * activeMs) / 1000;
}

/** Returns a test of whether a service is large enough for its changes to lead a list. */
export function notability(fleet: readonly Ranked[]): (service: Ranked) => boolean {
  const spanMs = spanOf(fleet);
  const leastLevel = MIN_NOTABLE_SHARE * meanLevel(fleet, spanMs);
  return (service) => Math.max(meanLevel([service], spanMs), service.previousLevel ?? 0) >= leastLevel;
}

/** Returns the part of the period that has profiles, as far as the services reveal it. */
export function spanOf(fleet: readonly Pick<Ranked, "activeMs">[]): number {
  return fleet.reduce((longest, { activeMs }) => Math.max(longest, activeMs), 0);
}

/** Returns the usage level of some services together, averaged over `spanMs`. */
export function meanLevel(services: readonly Pick<Ranked, "level" | "activeMs">[], spanMs: number): number {
  return services.reduce((sum, each) => sum + (1000 * totalOf(each)) / spanMs, 0) || 0;
}
