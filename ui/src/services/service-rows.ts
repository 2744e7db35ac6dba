import type { Finding, Outlier, ServiceChanges } from "@hearth/findings";
import { notability } from "@hearth/findings/ranking";
import { isOpen } from "@hearth/findings/verdicts";
import { compareNames, shortServiceName } from "@hearth/reports/text/names";

import { withoutReportedEvents, type OtherFinding } from "../changes/other-findings.ts";
import { MIN_CHANGE, type Overview, type ServiceInfo, type ServiceRow } from "./overview.ts";

const FULL_COLOR_CHANGE = 0.35;

const NO_CHANGES: Omit<ServiceChanges, "serviceName"> = {
  level: 0,
  activeMs: 0,
  events: [],
  releases: [],
  points: [],
  previousPoints: [],
  intervalMs: 0,
  hasRecurringSpikes: false,
  versionLabel: "",
  profileTypeId: "",
};

/**
 * Adds outliers (instances unlike their peers) and findings (here, regressions in other profile
 * types) to their services' rows. A service with one of them that lacks the page's profile type
 * gets a row without numbers.
 */
export function withFindings(
  { rows, others }: Overview,
  all: readonly OtherFinding[],
  allOutliers: readonly Outlier[] = [],
): Pick<Overview, "rows" | "others"> {
  const byService = Map.groupBy(all, ({ serviceName }) => serviceName);
  const outliersOf = Map.groupBy(allOutliers, ({ serviceName }) => serviceName);
  const added = others.flatMap((info): ServiceRow | [] => {
    const findings = byService.get(info.serviceName) ?? [];
    const outliers = outliersOf.get(info.serviceName) ?? [];
    const typeId = findings[0]?.typeId ?? outliers[0]?.profileTypeId;
    return typeId ? { ...NO_CHANGES, ...info, typeId, findings, outliers } : [];
  });
  const completed = rows.map((row) => {
    const findings = byService.get(row.serviceName) ?? [];
    // A finding of the row's own type stays among its events (changes in usage), which decide the
    // row's numbers and rank.
    const own = findings.filter(({ typeId }) => typeId === row.typeId);
    return {
      ...row,
      outliers: outliersOf.get(row.serviceName) ?? [],
      findings: findings.filter((each) => !own.includes(each)),
      events: [...own.map(({ event }) => event), ...withoutReportedEvents(row.events, row.typeId, findings)],
    };
  });
  return {
    rows: [...completed, ...added],
    others: others.filter(({ serviceName }) => !byService.has(serviceName) && !outliersOf.has(serviceName)),
  };
}

/** Returns the findings that make a service slower or leak right now. */
export function regressionsOf({ events: [event], findings = [] }: ServiceRow): Finding[] {
  return [event, ...findings.map((each) => each.event)].flatMap((each) =>
    each?.finding && !each.isOver && isOpen(each.finding) ? each.finding : [],
  );
}

/** Returns whether any service has enough earlier data to compare with. */
export function canCompare(rows: readonly ServiceChanges[]): boolean {
  return rows.some(({ previousLevel }) => previousLevel !== undefined);
}

/** Rates a service's change relative to the median of all services, from −1 (fell) to 1 (rose). */
export function heatOf({ changeAgainstFleet = 0 }: ServiceChanges): number {
  if (Math.abs(changeAgainstFleet) < MIN_CHANGE) return 0;
  return Math.max(-1, Math.min(1, changeAgainstFleet / FULL_COLOR_CHANGE));
}

/** Sorts by `name`, by use (`level`), or otherwise by the size of the change and then by use. */
export function sortRows(rows: readonly ServiceRow[], order: string): ServiceRow[] {
  const byName = rows.toSorted((a, b) =>
    compareNames(shortServiceName(a.serviceName), shortServiceName(b.serviceName)),
  );
  if (order === "name") return byName;
  const byUse = byName.sort((a, b) => b.level - a.level);
  if (order === "level") return byUse;
  const isNotable = notability(rows);
  const { notable = [], rest = [] } = Object.groupBy(byUse, (row) =>
    isNotable(row) || regressionsOf(row).length > 0 || row.outliers?.length ? "notable" : "rest",
  );
  return [...notable.sort((a, b) => rankOf(b) - rankOf(a) || movementOf(b) - movementOf(a)), ...rest];
}

export function matchesSearch({ serviceName, description }: ServiceInfo, search: string): boolean {
  return `${serviceName} ${description}`.toLowerCase().includes(search.trim().toLowerCase());
}

/** Ranks regressions highest, then outliers, other rises, falls, and events that are over. */
function rankOf(row: ServiceRow): number {
  const [event] = row.events;
  if (regressionsOf(row).length > 0) return 5;
  if (row.outliers?.length) return 4;
  if (!event) return 0;
  if (event.isOver) return 1;
  return event.totalChange > 0 ? 3 : 2;
}

function movementOf(row: ServiceRow): number {
  const {
    events: [event],
    changeAgainstFleet = 0,
    previousLevel = 0,
  } = row;
  const [regression] = regressionsOf(row);
  if (regression) return regression.change;
  if (event) return Math.abs(event.after.level - event.before.level);
  return heatOf(row) === 0 ? 0 : Math.abs(changeAgainstFleet * previousLevel);
}
