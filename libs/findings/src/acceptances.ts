/*
 * With an acceptance, a user declares that a regression is fine. Acceptances are applied to
 * responses, and never to the stored results of comparisons. Accepting and undoing therefore take
 * effect at once, and an accepted regression is still tracked until it ends.
 */
import type { ChangeEvent, CheckedFinding, Release, ServiceChanges } from "./changes/change-report.ts";
import type { Acceptance } from "./regressions/finding.ts";
import { isRegression } from "./verdicts.ts";

/** An event, a stored regression or the like. */
interface Found {
  readonly timeMs: number;
  readonly release?: Release;
  readonly finding?: CheckedFinding;
}

/**
 * Marks a regression if one of its service's acceptances covers it. If the regression did not come
 * with a new version name, only an acceptance made after it began counts, because nobody can have
 * meant to accept a leak that had yet to start.
 */
export function withAcceptance<Item extends Found>(
  item: Item,
  acceptances: readonly Acceptance[],
  release = item.release,
): Item {
  const { finding, timeMs } = item;
  if (!finding || !isRegression(finding)) return item;
  // A version such as `latest` is reused, and accepting it must not accept all later releases.
  const isNamed = release && release.version !== release.previousVersion;
  const acceptance = acceptances.find(({ version, acceptedMs }) =>
    isNamed ? version === release.version : version === (finding.version ?? "") && timeMs <= acceptedMs,
  );
  return acceptance ? { ...item, finding: { ...finding, acceptance } } : item;
}

/** Marks the accepted regressions, and moves them behind the other changes that still last. */
export function markAccepted(
  services: readonly ServiceChanges[],
  acceptances: readonly Acceptance[],
): readonly ServiceChanges[] {
  if (acceptances.length === 0) return services;
  const byService = Map.groupBy(acceptances, ({ serviceName }) => serviceName);
  return services
    .map((service) => {
      const own = byService.get(service.serviceName) ?? [];
      return {
        ...service,
        events: service.events
          .map((event) => withAcceptance(event, own))
          .sort((a, b) => rankOf(a) - rankOf(b)),
        releases: service.releases.map((release) => withAcceptance(release, own, release)),
      };
    })
    .sort((a, b) => rankOf(a.events[0]) - rankOf(b.events[0]));
}

function rankOf(event: ChangeEvent | undefined): number {
  if (!event) return 4;
  if (event.isOver) return 3;
  if (event.finding?.acceptance) return 2;
  return isRegression(event.finding) ? 0 : 1;
}
