import { withAcceptance } from "./acceptances.ts";
import type { RecentRelease, Release, ServiceChanges } from "./changes/change-report.ts";
import { MAX_ROLLOUT_MS } from "./changes/releases.ts";
import { type CheckRecord, findingOf } from "./checks/check.ts";
import type { Acceptance } from "./regressions/finding.ts";
import { isRegression } from "./verdicts.ts";

const MAX_RELEASES = 20;

export interface ReleaseSources {
  /** These are the stored checks of the service, in all profile types. */
  readonly records: readonly { readonly profileTypeId: string; readonly record: CheckRecord }[];
  readonly acceptances: readonly Acceptance[];
  /** The end of the requested period. */
  readonly endMs: number;
}

/**
 * Lists the last releases of a service, newest first. `service.releases` has only those that its
 * recent usage shows, so the stored checks for regressions supply the earlier ones. A regression in
 * another profile type replaces a harmless verdict: a release that leaks memory must not be listed
 * as unchanged just because its CPU time is.
 */
export function recentReleases(
  service: ServiceChanges,
  { records, acceptances, endMs }: ReleaseSources,
): RecentRelease[] {
  const rows = service.releases.map((release) => ({ release, profileTypeId: service.profileTypeId }));
  const firstMs = service.releases[0]?.timeMs ?? endMs;
  const kept = records.flatMap(({ profileTypeId, record }) => {
    const check = record.type === "regression" ? record.check : record;
    const isWanted = profileTypeId === service.profileTypeId || record.type === "regression";
    if (!isWanted || check.type !== "release" || !check.release) return [];
    return { release: { ...check.release, finding: findingOf(check) }, profileTypeId };
  });
  for (const other of kept) {
    const index = rows.findIndex(({ release }) => isSame(release, other.release));
    const row = rows[index];
    if (!row) {
      if (other.release.timeMs < firstMs) rows.push(other);
    } else if (row.profileTypeId !== other.profileTypeId && outweighs(other, row)) rows[index] = other;
  }
  return rows
    .sort((a, b) => b.release.timeMs - a.release.timeMs)
    .slice(0, MAX_RELEASES)
    .map(({ release, profileTypeId }) => {
      const acceptance = acceptances.find(({ version }) => version === release.version);
      return {
        release: withAcceptance(release, acceptances, release),
        profileTypeId,
        ...(acceptance && { acceptance }),
      };
    });

  function outweighs(other: RecentRelease, row: RecentRelease): boolean {
    const isOwnType = other.profileTypeId === service.profileTypeId;
    return isRegression(other.release.finding) && (isOwnType || !isRegression(row.release.finding));
  }
}

/** Profile types differ a little on when a release arrived. */
function isSame(a: Release, b: Release): boolean {
  return (
    a.version === b.version &&
    a.previousVersion === b.previousVersion &&
    Math.abs(a.timeMs - b.timeMs) < MAX_ROLLOUT_MS
  );
}
