import type { ChangeReport, Finding, Outlier, ServiceChanges } from "@hearth/findings";
import { notability } from "@hearth/findings/ranking";
import { isOpen } from "@hearth/findings/verdicts";
import { NAMESPACE_LABELS } from "@hearth/labels/identity";
import { compareNames, languageOf, shortServiceName } from "@hearth/wording/names";
import { sortTypeIds } from "@hearth/wording/profile-types";

import { untoldEvents, type OtherFinding } from "../changes/other-findings.ts";

/** Smaller changes count as noise, and get no color. */
export const MIN_CHANGE = 0.05;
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

export interface ServiceInfo {
  readonly serviceName: string;
  /** The language and namespace, as far as the labels reveal them. */
  readonly description: string;
  readonly typeIds: readonly string[];
}

export interface ServiceRow extends ServiceInfo, ServiceChanges {
  /** The profile type that the numbers belong to. */
  readonly typeId: string;
  readonly findings?: readonly OtherFinding[];
  readonly outliers?: readonly Outlier[];
}

export interface Overview {
  readonly rows: readonly ServiceRow[];
  /** The services that sent only other types of profiles. */
  readonly others: readonly ServiceInfo[];
  readonly fleetChange: number;
  /** The services whose eBPF profiles are left out, at least in part. */
  readonly replacedEbpf: NonNullable<ChangeReport["replacedEbpf"]>;
}

export function describeServices(labelSets: readonly Readonly<Record<string, string>>[]): ServiceInfo[] {
  return Array.from(
    Map.groupBy(labelSets, (labels) => labels["service_name"] ?? ""),
    ([serviceName, sets]) => {
      const valuesOf = (name: string): string[] => [...new Set(sets.flatMap((labels) => labels[name] ?? []))];
      const description = [
        ...new Set(sets.map((labels) => languageOf((name) => labels[name]))),
        shortServiceName(serviceName) !== serviceName && "executable",
        ...new Set(NAMESPACE_LABELS.flatMap(valuesOf)),
      ];
      return {
        serviceName,
        description: description.filter(Boolean).join(" · "),
        typeIds: sortTypeIds(valuesOf("__profile_type__")),
      };
    },
  );
}

/**
 * Combines the reports of equivalent profile types into one row per service.
 *
 * @param reports - keyed by profile type. If a service appears in several reports, its row comes
 *   from the first report in which its level is above zero.
 */
export function buildOverview(
  services: readonly ServiceInfo[],
  reports: ReadonlyMap<string, ChangeReport>,
): Overview {
  const infos = new Map(services.map((info) => [info.serviceName, info]));
  const rows = new Map<string, ServiceRow>();
  for (const [typeId, report] of reports) {
    for (const changes of report.services) {
      const name = changes.serviceName;
      if (!rows.get(name)?.level)
        rows.set(name, { description: "", typeIds: [], ...infos.get(name), ...changes, typeId });
    }
  }
  const [first] = reports.values();
  const replacedEbpf = first?.replacedEbpf ?? [];
  const replaced = new Set(replacedEbpf.map(({ serviceName }) => serviceName));
  return {
    rows: [...rows.values()],
    others: services.filter(({ serviceName }) => !rows.has(serviceName) && !replaced.has(serviceName)),
    replacedEbpf,
    fleetChange: first?.fleetChange ?? 0,
  };
}

/**
 * Adds outliers and the findings of other types to their services' rows. A service with one of them
 * that lacks the page's profile type gets a row without numbers.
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
    // A finding of the row's own type stays among its events, which decide its numbers and rank.
    const own = findings.filter(({ typeId }) => typeId === row.typeId);
    return {
      ...row,
      outliers: outliersOf.get(row.serviceName) ?? [],
      findings: findings.filter((each) => !own.includes(each)),
      events: [...own.map(({ event }) => event), ...untoldEvents(row.events, row.typeId, findings)],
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

/** Rates a service's change relative to the fleet trend, from −1 (fell) to 1 (rose). */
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
