/**
 * These rules decide which arrivals (records of pushed profiles) are kept, both at each distributor
 * and after merging their logs. A problem is an arrival that was dropped or rejected.
 */
import { hash } from "node:crypto";
import type { Arrival } from "@hearth/proto/hearth/v1";

export const MAX_ACCEPTED = 50;
export const MAX_PROBLEMS = 100;
export const MAX_SERVICES = 1000;

type GroupingKey = (arrival: Arrival) => string | undefined;

/**
 * The properties by which {@link chooseProblems} groups problems, from general to specific: the
 * reason, the first words of the message, the user agent, the sender's address and the service.
 */
const GROUPING_KEYS: readonly GroupingKey[] = [
  ({ reason }) => reason,
  ({ problem }) => /^(?:[a-z:_-]+ ){0,3}/u.exec(problem)?.[0],
  ({ sender }) => sender?.userAgent,
  ({ sender }) => sender?.forwardedFor || sender?.address,
  ({ serviceName }) => serviceName,
];

/**
 * Returns an ID that all occurrences of a problem share, on every distributor. The ID does not
 * depend on the sender's address, so the replicas of a service produce a single entry.
 */
export function problemId({ reason, serviceName, endpoint, sender, problem }: Arrival): string {
  const key = JSON.stringify([reason, serviceName, endpoint, sender?.userAgent, patternOf(problem)]);
  return hash("sha256", key, "hex").slice(0, 12);
}

/** Combines two occurrences of a problem, keeping the details of the newer one. */
export function combineRepeats({ newer, older }: { newer: Arrival; older: Arrival }): Arrival {
  return {
    ...newer,
    profileCount: newer.profileCount + older.profileCount,
    firstTimeMs: older.firstTimeMs < newer.firstTimeMs ? older.firstTimeMs : newer.firstTimeMs,
  };
}

/**
 * Chooses up to `MAX_PROBLEMS` problems to keep. We group the problems by reason and pick from the
 * groups in turn. Within each group, we do the same for the next of the `GROUPING_KEYS`. A flood of
 * similar problems therefore displaces only the problems that resemble it most.
 */
export function chooseProblems(newestFirst: readonly Arrival[]): Set<Arrival> {
  return new Set(interleave(newestFirst, GROUPING_KEYS));
}

function interleave(
  arrivals: readonly Arrival[],
  [keyOf, ...others]: readonly GroupingKey[],
): readonly Arrival[] {
  if (keyOf === undefined || arrivals.length === 1) return arrivals;
  const rounds: Arrival[][] = [];
  for (const group of Map.groupBy(arrivals, keyOf).values())
    for (const [round, arrival] of interleave(group, others).entries()) (rounds[round] ??= []).push(arrival);
  return rounds.flat().slice(0, MAX_PROBLEMS);
}

/**
 * Masks the quoted texts and numbers in a problem's description. They come from the client, and
 * differ between occurrences of the same problem.
 */
function patternOf(problem: string): string {
  return problem.replaceAll(/\B'[^']*'/gu, "#").replaceAll(/#+|\d[\w.]*/gu, "#");
}
