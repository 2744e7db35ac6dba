import { InvalidArgumentError, shorten } from "@hearth/errors";
import type { ReadLogResponse } from "@hearth/proto/hearth/distributor/v1";
import {
  ArrivalOutcome,
  type Arrival,
  type ArrivalCount,
  type ArrivalMinute,
  type ListArrivalsRequest,
  type ListArrivalsResponse,
  type ServiceArrival,
} from "@hearth/proto/hearth/v1";
import { chooseProblems, combineRepeats, MAX_ACCEPTED, MAX_SERVICES } from "./retention.ts";

interface Selection extends Pick<ListArrivalsRequest, "serviceName" | "outcome" | "limit"> {
  readonly cursor: Cursor;
}

export type LogSummary = Pick<ListArrivalsResponse, "profilesPerMinute" | "counts" | "minutes" | "services">;

/**
 * Merges the counts and services in several distributors' logs of a tenant's arrivals, which are
 * records of accepted, dropped and rejected profiles.
 */
export function summarizeLogs(logs: readonly ReadLogResponse[]): LogSummary {
  const minutes = mergeMinutes(logs.flatMap((log) => log.minutes));
  return {
    profilesPerMinute: logs.reduce((sum, log) => sum + log.profilesPerMinute, 0n),
    counts: sumCounts(minutes),
    minutes,
    services: mergeServices(logs),
  };
}

/** Returns the selected arrivals of all logs, newest first. */
export function selectArrivals(
  logs: readonly ReadLogResponse[],
  { cursor, serviceName, outcome, limit }: Selection,
): Arrival[] {
  const matching = unseenArrivals(logs, cursor)
    .filter((arrival) => serviceName === "" || arrival.serviceName === serviceName)
    .filter((arrival) => outcome === ArrivalOutcome.UNSPECIFIED || arrival.outcome === outcome);
  const kept = chooseProblems(matching.filter((arrival) => !isAccepted(arrival)));
  for (const arrival of matching.filter(isAccepted).slice(0, MAX_ACCEPTED)) kept.add(arrival);
  return matching.filter((arrival) => kept.has(arrival)).slice(0, limit || Infinity);
}

/**
 * Returns the arrivals that occurred or were repeated after `cursor`, newest first. Repeats of a
 * problem share an ID, and are combined into one arrival.
 */
function unseenArrivals(logs: readonly ReadLogResponse[], cursor: Cursor): Arrival[] {
  const all = logs
    .flatMap(({ logId, entries }) =>
      entries.flatMap(({ sequence, arrival }) => (arrival ? [{ logId, sequence, arrival }] : [])),
    )
    .sort((a, b) => Number(b.arrival.timeMs - a.arrival.timeMs || b.sequence - a.sequence));
  return [...Map.groupBy(all, ({ arrival }) => arrival.id).values()]
    .filter((repeats) => repeats.some(({ logId, sequence }) => sequence > (cursor.get(logId) ?? 0n)))
    .map((repeats) =>
      repeats.map(({ arrival }) => arrival).reduce((newer, older) => combineRepeats({ newer, older })),
    );
}

function isAccepted({ outcome }: Arrival): boolean {
  return outcome === ArrivalOutcome.ACCEPTED;
}

function mergeMinutes(minutes: readonly ArrivalMinute[]): ArrivalMinute[] {
  return Array.from(
    Map.groupBy(minutes, ({ startMs }) => startMs),
    ([startMs, same]): ArrivalMinute => ({
      $typeName: "hearth.v1.ArrivalMinute",
      startMs,
      counts: sumCounts(same),
    }),
  ).sort((a, b) => Number(a.startMs - b.startMs));
}

function sumCounts(minutes: readonly ArrivalMinute[]): ArrivalCount[] {
  const sums = new Map<string, ArrivalCount>();
  for (const count of minutes.flatMap(({ counts }) => counts)) {
    const profileCount = count.profileCount + (sums.get(count.reason)?.profileCount ?? 0n);
    sums.set(count.reason, { ...count, profileCount });
  }
  return [...sums.values()].sort(
    (a, b) => Number(b.profileCount - a.profileCount) || (a.reason < b.reason ? -1 : 1),
  );
}

function mergeServices(logs: readonly ReadLogResponse[]): ServiceArrival[] {
  const merged = new Map<string, ServiceArrival>();
  for (const service of logs.flatMap(({ services }) => services)) {
    const known = merged.get(service.serviceName) ?? service;
    const { acceptedTimeMs } = service.acceptedTimeMs > known.acceptedTimeMs ? service : known;
    merged.set(service.serviceName, { ...(service.timeMs > known.timeMs ? service : known), acceptedTimeMs });
  }
  return [...merged.values()]
    .sort((a, b) => Number(b.timeMs - a.timeMs))
    .slice(0, MAX_SERVICES)
    .sort((a, b) => (a.serviceName < b.serviceName ? -1 : 1));
}

/**
 * The last sequence number that a client has seen from each distributor's log of pushes, keyed by
 * the log's ID. A time would not work as a cursor, because the clocks of distributors differ.
 */
export type Cursor = ReadonlyMap<string, bigint>;

const MAX_LOGS = 1000;

export function encodeCursor(cursor: Cursor): string {
  return Array.from(cursor, ([logId, sequence]) => `${logId}-${sequence}`)
    .slice(-MAX_LOGS)
    .join(".");
}

/**
 * Decodes a cursor. The empty string is the cursor of a client that has seen nothing.
 *
 * @throws {InvalidArgumentError} if the text is not a cursor.
 */
export function decodeCursor(text: string): Cursor {
  const cursor = new Map<string, bigint>();
  for (const part of text === "" ? [] : text.split(".", MAX_LOGS)) {
    const [, logId, sequence] = /^([a-z\d]{1,16})-(\d{1,16})$/u.exec(part) ?? [];
    if (logId === undefined || sequence === undefined)
      throw new InvalidArgumentError(
        `invalid cursor: ${shorten(text)}; send the cursor of an earlier response, or none`,
      );
    cursor.set(logId, BigInt(sequence));
  }
  return cursor;
}
