/*
 * Reviewing a service, to find the regression checks that are due, reads six hours of its totals,
 * which is too costly to do for a whole fleet every few minutes. A refresh therefore reads only the
 * versions of the latest profiles, and reviews the services that have news, such as another
 * version, or whose regular review is due. A note of each review is stored with the findings, so
 * that all processes follow one schedule. Whatever invalidates a service's checks, such as a
 * deletion, takes the note with them.
 */
import { crc32 } from "node:zlib";
import type { ChangesQuery } from "@hearth/findings/service-contract";
import { MINUTE_MS } from "@hearth/runtime/time-units";

export interface ReviewNote {
  readonly reviewedMs: number;
  /**
   * A hash of the versions that were running. If the service had no recent profiles, this is the
   * time of its last one, so that profiles that arrive with a long delay are news too.
   */
  readonly versions: string;
  /** When the service's latest release was last rolled out further, or 0. */
  readonly releaseMs: number;
  /** The time at which a check that read incomplete data is due again, if there was one. */
  readonly repeatMs?: number;
  /** Whether a regression still lasted. Its service is then reviewed twice as often. */
  readonly hasRegression?: boolean;
}

export interface ScheduledService {
  readonly serviceName: string;
  /** Like {@link ReviewNote.versions}, for the present. */
  readonly versions: string;
  readonly note: ReviewNote | undefined;
}

/** By the time that a version has been silent for this long, a review takes it for stopped. */
export const RUNNING_MS = 5 * MINUTE_MS;
/** Most services send several profiles within this time, and it is far cheaper to read. */
const NEWEST_MS = MINUTE_MS;
/**
 * A release is reviewed when it reaches these ages, at which its comparison is repeated. They allow
 * for the delay of uploads, and the first verdict gets several tries.
 */
const RELEASE_AGES_MS = [5, 10, 12, 15, 22, 42, 62, 122, 242].map((minutes) => minutes * MINUTE_MS);

/** Returns the services to review now. Those with news come first, and then the longest overdue. */
export function planReviews(
  services: readonly ScheduledService[],
  { nowMs, maxAgeMs }: { readonly nowMs: number; readonly maxAgeMs: number },
): ScheduledService[] {
  const hasNews = ({ versions, note }: ScheduledService): boolean =>
    note !== undefined &&
    (versions !== note.versions ||
      RELEASE_AGES_MS.some(
        (ageMs) => note.reviewedMs < note.releaseMs + ageMs && note.releaseMs + ageMs <= nowMs,
      ));
  const hasTurn = ({ serviceName, note }: ScheduledService): boolean => {
    const periodMs = note?.hasRegression ? maxAgeMs / 2 : maxAgeMs;
    // Each service has its own phase, so that the reviews are spread over the refreshes.
    const turnAt = (timeMs: number): number => Math.floor(timeMs / periodMs + crc32(serviceName) / 2 ** 32);
    return (
      note === undefined || turnAt(nowMs) !== turnAt(note.reviewedMs) || nowMs >= (note.repeatMs ?? Infinity)
    );
  };
  const reviewedMs = ({ note }: ScheduledService): number => note?.reviewedMs ?? 0;
  return services
    .filter((service) => hasNews(service) || hasTurn(service))
    .sort((a, b) => Number(hasNews(b)) - Number(hasNews(a)) || reviewedMs(a) - reviewedMs(b));
}

/**
 * Finds out which versions the services run. If the newest profiles have the versions that a
 * service's note has, nothing has happened. Only the other services need a longer look.
 */
export async function withRunningVersions(
  query: ChangesQuery,
  services: readonly (Omit<ScheduledService, "versions"> & { readonly lastSeenMs: number })[],
  nowMs: number,
): Promise<ScheduledService[]> {
  const running = await query.fetchVersions(NEWEST_MS);
  const unsure = services
    .filter(({ lastSeenMs }) => lastSeenMs >= nowMs - RUNNING_MS)
    .filter(({ serviceName, note }) => !note || running.get(serviceName) !== note.versions)
    .map(({ serviceName }) => serviceName);
  if (unsure.length > 0) {
    const confirmed = await query.fetchVersions(RUNNING_MS, unsure);
    for (const [serviceName, versions] of confirmed) running.set(serviceName, versions);
  }
  return services.map(({ serviceName, note, lastSeenMs }) => ({
    serviceName,
    note,
    versions: running.get(serviceName) ?? String(lastSeenMs),
  }));
}
