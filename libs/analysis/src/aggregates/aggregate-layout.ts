import { MINUTE_MS } from "@hearth/runtime/time-units";

/**
 * An aggregate is the sum of the profiles that one group of instances (such as pods) recorded in
 * one time bucket. In a query backend's report, this label holds the number of that group.
 */
export const INSTANCE_GROUP_LABEL = "__slot__";
/**
 * The group of an extra aggregate that sums all profiles, each weighted by the share of its
 * duration that lies within the queried range.
 */
export const WEIGHTED_GROUP = -1;
export const INSTANCE_GROUP_COUNT = 8;

const STEP_MINUTES = [1, 2, 5, 10, 15, 30, 60, 120, 180, 240, 360, 720];
const DAY_MINUTES = 1440;

/**
 * Returns the width of the time buckets for a side of a comparison. A heap gets narrower buckets,
 * because a leak shows in the minima between garbage collections.
 */
export function aggregateStepMs(rangeMs: number, isGauge = false): number {
  const minutes = rangeMs / MINUTE_MS;
  const least = isGauge ? minutes / 120 : minutes <= 20 ? 1 : Math.max(5, minutes / 48);
  return (
    MINUTE_MS * (STEP_MINUTES.find((step) => step >= least) ?? DAY_MINUTES * Math.ceil(least / DAY_MINUTES))
  );
}

/**
 * Assigns instances to provisional groups in a query backend, which sees only some profiles.
 *
 * Up to {@link INSTANCE_GROUP_COUNT} instances should each have a group of their own, and more
 * should share the groups by their hash. The first instances therefore keep their whole hash, which
 * is at least `INSTANCE_GROUP_COUNT`. Later instances get their hash modulo `INSTANCE_GROUP_COUNT`.
 * {@link finalInstanceGroups} decides once it has all parts.
 */
export class InstanceGrouper {
  readonly #hashes = new Set<number>();

  groupOf(instance: string): number {
    const hash = hashOf(instance);
    if (this.#hashes.size < INSTANCE_GROUP_COUNT) this.#hashes.add(hash);
    return this.#hashes.has(hash) ? hash : hash % INSTANCE_GROUP_COUNT;
  }
}

/** Maps the provisional groups of all backends to groups below {@link INSTANCE_GROUP_COUNT}. */
export function finalInstanceGroups(provisional: Iterable<number>): Map<number, number> {
  const instanceGroups = [...new Set(provisional)].sort((a, b) => a - b);
  const isShared =
    instanceGroups.length > INSTANCE_GROUP_COUNT ||
    instanceGroups.some((instanceGroup) => instanceGroup < INSTANCE_GROUP_COUNT);
  return new Map(
    instanceGroups.map((instanceGroup, rank) => [
      instanceGroup,
      isShared ? instanceGroup % INSTANCE_GROUP_COUNT : rank,
    ]),
  );
}

/**
 * FNV-1a, with the high bits mixed into the low ones. The result is at least
 * `INSTANCE_GROUP_COUNT`, so it never looks like a shared group. All backends must compute the same
 * hash.
 */
export function hashOf(text: string): number {
  let hash = 0x811c9dc5;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193);
  return INSTANCE_GROUP_COUNT + ((hash ^ (hash >>> 16)) >>> 0);
}
