/*
 * Lists the changes in usage among the profiles that a label filter selects. A filter such as
 * `version="2"` hides version 1, with which that release must be compared. So the verdicts on
 * releases come from a second request, which leaves out the matchers on versions.
 */
import type { ChangeEvent, ChangeReport, Release, ServiceChanges } from "@hearth/findings";
import { isRegression } from "@hearth/findings/verdicts";
import { VERSION_LABELS } from "@hearth/labels/identity";

import { equals, formatFilters, parseFilters } from "./filters.ts";

export interface ChangeScope {
  /** An empty name stands for all services. */
  readonly serviceName: string;
  /** Label matchers without braces, or an empty string. */
  readonly filters: string;
}

/**
 * Fetches the changes within a filter.
 *
 * @param list - calls `ListChanges` for the scope's service with a label selector.
 */
export async function fetchFilteredChanges(
  scope: ChangeScope,
  list: (labelSelector: string) => Promise<ChangeReport>,
): Promise<ChangeReport> {
  // Without a filter, all services are queried, so that the result matches the start page.
  const listWithin = (filters: string) => list(filters ? scopeSelector({ ...scope, filters }) : "{}");
  const { filters, error } = parseFilters(scope.filters);
  const others = filters.filter(({ name }) => !VERSION_LABELS.includes(name));
  if (error || others.length === filters.length) return listWithin(scope.filters);
  const [selected, all] = await Promise.all([listWithin(scope.filters), listWithin(formatFilters(others))]);
  const allByName = Map.groupBy(all.services, ({ serviceName }) => serviceName);
  const byName = Map.groupBy(selected.services, ({ serviceName }) => serviceName);
  return {
    ...selected,
    services: [...byName].flatMap(([name, filtered]) => withReleases(filtered, allByName.get(name) ?? [])),
    pendingChecks: selected.pendingChecks + all.pendingChecks,
  };
}

/** Returns the label selector of a scope. */
export function scopeSelector({ serviceName, filters }: ChangeScope): string {
  const service = serviceName && formatFilters([equals("service_name", serviceName)]);
  return `{${[service, filters].filter(Boolean).join()}}`;
}

/**
 * Copies the selected versions' releases, and the events blamed on them, from `all` (fetched
 * without version matchers) to `selected`. Both lists describe one service, by profile type.
 */
function withReleases(selected: readonly ServiceChanges[], all: readonly ServiceChanges[]): ServiceChanges[] {
  const versions = new Set(selected.flatMap(({ selectedVersions = [] }) => selectedVersions));
  const isSelected = (release: Release | undefined): boolean => !!release && versions.has(release.version);
  const byType = new Map(selected.map((filtered) => [filtered.profileTypeId, filtered]));
  for (const unfiltered of all) {
    const filtered = byType.get(unfiltered.profileTypeId);
    const blamed = unfiltered.events.filter(({ release }) => isSelected(release));
    if (!filtered && blamed.length === 0) continue;
    const others = (filtered?.events ?? []).filter(
      (event) => !blamed.some((each) => haveSameCause(each, event)),
    );
    byType.set(unfiltered.profileTypeId, {
      ...(filtered ?? unfiltered),
      events: [...blamed, ...others],
      releases: unfiltered.releases.filter(isSelected),
      recentReleases: unfiltered.recentReleases ?? [],
    });
  }
  return [...byType.values()];
}

function haveSameCause({ finding: a }: ChangeEvent, { finding: b }: ChangeEvent): boolean {
  return isRegression(b) && a?.causes[0]?.functionName === b?.causes[0]?.functionName;
}
