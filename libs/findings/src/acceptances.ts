/*
 * With an acceptance, a user declares that a regression is fine. Acceptances are applied to
 * results, and never to stored checks. Accepting and undoing therefore take effect at once, and an
 * accepted regression is still followed until it ends.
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
 * Marks a regression if one of its service's acceptances covers it. Without a release, that needs
 * an acceptance from after it began, because nobody can have meant a leak that had yet to start.
 */
export function withAcceptance<Item extends Found>(
  item: Item,
  acceptances: readonly Acceptance[],
  release = item.release,
): Item {
  const { finding, timeMs } = item;
  if (!finding || !isRegression(finding)) return item;
  // Accepting `latest` must not accept all later releases of that name.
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
