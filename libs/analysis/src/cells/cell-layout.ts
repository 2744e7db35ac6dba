import { MINUTE_MS } from "@hearth/runtime/time-units";

/** The labels that can name the kind of request that a sample worked for. */
export const ENDPOINT_LABELS: readonly string[] = [
  "span_name",
  "span.name",
  "endpoint",
  "http_route",
  "http.route",
  "route",
  "handler",
  "controller",
  "rpc_method",
  "rpc.method",
  "grpc_method",
  "transaction",
];

/**
 * A cell sums profiles by labels, time bucket and slot (a group of instances). In a report of a
 * query backend, this label holds the slot.
 */
export const SLOT_LABEL = "__slot__";
/** Marks the cell that has the weighted sum of all profiles. See `CellsQuery` in `query.proto`. */
export const WEIGHTED_SLOT = -1;
export const SLOT_COUNT = 8;

const STEP_MINUTES = [1, 2, 5, 10, 15, 30, 60, 120, 180, 240, 360, 720];
const DAY_MINUTES = 1440;

/**
 * Returns the width of the time buckets for a side of a comparison. A heap gets narrower buckets,
 * because a leak shows in the minima between garbage collections.
 */
export function cellStepMs(rangeMs: number, isGauge = false): number {
  const minutes = rangeMs / MINUTE_MS;
  const least = isGauge ? minutes / 120 : minutes <= 20 ? 1 : Math.max(5, minutes / 48);
  return (
    MINUTE_MS * (STEP_MINUTES.find((step) => step >= least) ?? DAY_MINUTES * Math.ceil(least / DAY_MINUTES))
  );
}

/**
 * Gives instances provisional slots in a query backend, which sees only a part of the profiles.
 *
 * Up to {@link SLOT_COUNT} instances should each have a slot of their own, and more should share
 * the slots by their hash. The first instances therefore keep their whole hash, which is at least
 * `SLOT_COUNT`. Later instances get their hash modulo `SLOT_COUNT`. {@link finalSlots} decides once
 * it has all parts.
 */
export class InstanceSlots {
  readonly #hashes = new Set<number>();

  slotOf(instance: string): number {
    const hash = hashOf(instance);
    if (this.#hashes.size < SLOT_COUNT) this.#hashes.add(hash);
    return this.#hashes.has(hash) ? hash : hash % SLOT_COUNT;
  }
}

/** Maps the provisional slots of all parts of a selection to slots below {@link SLOT_COUNT}. */
export function finalSlots(provisional: Iterable<number>): Map<number, number> {
  const slots = [...new Set(provisional)].sort((a, b) => a - b);
  const isShared = slots.length > SLOT_COUNT || slots.some((slot) => slot < SLOT_COUNT);
  return new Map(slots.map((slot, rank) => [slot, isShared ? slot % SLOT_COUNT : rank]));
}

/** FNV-1a, with the high bits mixed into the low ones. All backends must compute the same hash. */
export function hashOf(text: string): number {
  let hash = 0x811c9dc5;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193);
  return SLOT_COUNT + ((hash ^ (hash >>> 16)) >>> 0);
}
