import type { Arrival as ArrivalMessage, ListArrivalsResponse } from "@hearth/proto/hearth/v1";

import type { Json } from "./api.ts";
import { plural } from "./numbers.ts";

/** A record of whether pushed profiles were accepted, dropped or rejected. */
export type Arrival = Json<ArrivalMessage>;
export type Arrivals = Json<ListArrivalsResponse>;

/**
 * How many arrivals to keep. The limit applies separately to accepted arrivals and to the rest, so
 * that a flood of accepted profiles cannot push rejected or dropped ones out of the list.
 */
const MAX_KEPT = 100;
/** A rejection counts as a current problem for this long. */
const RECENT_MS = 5 * 60_000;

export function isAccepted({ outcome }: Pick<Arrival, "outcome">): boolean {
  return outcome === "ARRIVAL_OUTCOME_ACCEPTED";
}

export function isRejected({ outcome }: Pick<Arrival, "outcome">): boolean {
  return outcome === "ARRIVAL_OUTCOME_REJECTED";
}

export function recentRejections({ arrivals = [], nowMs }: Arrivals): Arrival[] {
  return arrivals.filter((each) => isRejected(each) && Number(nowMs) - Number(each.timeMs) < RECENT_MS);
}

/** Describes the worst problem with the tenant's profiles, if there is any. */
export function arrivalsProblem(
  arrivals: Arrivals,
  quote = (name: string): string => name,
): string | undefined {
  if (arrivals.missingDistributors?.length)
    return `${plural(arrivals.missingDistributors.length, "distributor")} did not respond`;
  const rejected = recentRejections(arrivals);
  const [name, ...others] = new Set(rejected.map(({ serviceName }) => serviceName));
  if (rejected.length === 0) return undefined;
  return `Some profiles ${name && others.length === 0 ? `of ${quote(name)} ` : ""}were rejected`;
}

/** Applies an update from the stream, which lists only new and changed arrivals and services. */
export function mergeArrivals(known: Arrivals, update: Arrivals): Arrivals {
  const arrivals = merged(known.arrivals, update.arrivals, ({ id }) => id).sort(
    (a, b) => Number(b.timeMs) - Number(a.timeMs),
  );
  const kept = new Set(
    [...Map.groupBy(arrivals, isAccepted).values()].flatMap((group) => group.slice(0, MAX_KEPT)),
  );
  return {
    ...update,
    arrivals: arrivals.filter((arrival) => kept.has(arrival)),
    services: merged(known.services, update.services, ({ serviceName }) => serviceName),
  };
}

function merged<T>(
  known: readonly T[] | undefined,
  changed: readonly T[] | undefined,
  keyOf: (item: T) => unknown,
): T[] {
  return [...new Map([...(known ?? []), ...(changed ?? [])].map((item) => [keyOf(item), item])).values()];
}
