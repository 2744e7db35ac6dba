import type { ChangeReport, ServiceChanges } from "@hearth/findings";
import { NAMESPACE_LABELS } from "@hearth/labels/identity";
import { commonTypeId } from "@hearth/labels/known-types";
import { languageOf, SENDER_LABELS } from "@hearth/labels/sender-labels";
import { shortServiceName } from "@hearth/reports/text/names";
import {
  CPU_TYPE_ID,
  isEquivalentType,
  profileType,
  disjointTypeIds,
  type ProfileType,
} from "@hearth/reports/text/profile-types";
import type { TimeRange } from "@hearth/reports/text/time-range";

import { analysis, fetchLabelSets } from "../api/client.ts";
import { type ListedEvent, listedEventsOf, mostUrgent } from "../changes/listed-events.ts";

/** Smaller changes count as noise, and get no color. */
export const MIN_CHANGE = 0.05;

export interface ServiceInfo {
  readonly serviceName: string;
  /** The language and namespace, as far as the labels reveal them. */
  readonly description: string;
  readonly typeIds: readonly string[];
}

export interface ServiceRow extends ServiceInfo, ServiceChanges {
  /** The profile type that the numbers belong to. */
  readonly typeId: string;
  /** The events to show, in any profile type, the most urgent one first. */
  readonly listed: readonly ListedEvent[];
}

export interface Overview {
  readonly rows: readonly ServiceRow[];
  /** The services that have no profiles of the type that is shown. */
  readonly others: readonly ServiceInfo[];
  /** The median change of all services since the previous period, as a fraction. */
  readonly fleetChange: number;
  /** The services with some or all eBPF profiles left out, since another profiler covers them. */
  readonly replacedEbpf: NonNullable<ChangeReport["replacedEbpf"]>;
}

export interface LoadedOverview extends Overview {
  readonly type: ProfileType;
  /** The types to offer. Of several that measure the same thing, only one is listed. */
  readonly typeIds: readonly string[];
  readonly range: TimeRange;
  /** The number of checks for regressions that have not run yet or have failed. */
  readonly pendingChecks: number;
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
        typeIds: disjointTypeIds(valuesOf("__profile_type__")),
      };
    },
  );
}

/**
 * Combines the reports of equivalent profile types into one row per service.
 *
 * @param reports - keyed by profile type. If a service appears in several reports, its row comes
 *   from the first report in which its usage (`level`) is above zero.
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
      if (rows.get(name)?.level) continue;
      const listed = mostUrgent(listedEventsOf(changes, typeId));
      rows.set(name, { description: "", typeIds: [], ...infos.get(name), ...changes, typeId, listed });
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

interface ReportOptions {
  readonly range: TimeRange;
  readonly skipChecks: boolean;
}

/**
 * @param chosenId - the profile type to show. If it is empty, CPU is shown, or the first type that
 *   has profiles if there are no CPU profiles.
 */
export async function fetchOverview(
  chosenId: string,
  options: ReportOptions,
  signal: AbortSignal,
): Promise<LoadedOverview> {
  const { range } = options;
  const likelyId = commonTypeId(chosenId) || CPU_TYPE_ID;
  const [services, likelyReport] = await Promise.all([
    fetchServices(range, signal),
    fetchReport(likelyId, options, signal),
  ]);
  const available = disjointTypeIds(services.flatMap(({ typeIds }) => typeIds));
  const typeId = commonTypeId(chosenId) || (available[0] ?? CPU_TYPE_ID);
  const ids = [...new Set([typeId, ...available])];
  const reports = await Promise.all(
    ids
      .filter((id) => isEquivalentType(id, typeId))
      .map(
        async (id) => [id, id === likelyId ? likelyReport : await fetchReport(id, options, signal)] as const,
      ),
  );
  return {
    ...buildOverview(services, new Map(reports)),
    type: profileType(typeId),
    typeIds: ids.filter((id) => ids.find((other) => isEquivalentType(id, other)) === id),
    range,
    pendingChecks: reports.reduce((sum, [, { pendingChecks }]) => sum + pendingChecks, 0),
  };
}

function fetchReport(
  profileTypeId: string,
  { range, skipChecks }: ReportOptions,
  signal: AbortSignal,
): Promise<ChangeReport> {
  const request = { profileTypeId, labelSelector: "{}", start: range.fromMs, end: range.toMs };
  // A page of CPU time gets the places from `useAllEvents`, after its list has appeared.
  const skipPlaces = profileType(profileTypeId).isCpu;
  return analysis("listChanges", { ...request, includePoints: true, skipChecks, skipPlaces }, signal);
}

async function fetchServices(range: TimeRange, signal: AbortSignal): Promise<ServiceInfo[]> {
  const labelNames = ["service_name", "__profile_type__", ...NAMESPACE_LABELS, ...SENDER_LABELS];
  return describeServices(await fetchLabelSets(labelNames, range, signal));
}
