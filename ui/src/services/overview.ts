import type { ChangeReport, Outlier, ServiceChanges } from "@hearth/findings";
import { NAMESPACE_LABELS } from "@hearth/labels/identity";
import { languageOf, shortServiceName } from "@hearth/reports/text/names";
import { sortTypeIds } from "@hearth/reports/text/profile-types";

import type { OtherFinding } from "../changes/other-findings.ts";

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
  readonly findings?: readonly OtherFinding[];
  readonly outliers?: readonly Outlier[];
}

export interface Overview {
  readonly rows: readonly ServiceRow[];
  /** The services that sent only other types of profiles. */
  readonly others: readonly ServiceInfo[];
  /** The median change of all services since the previous period, as a fraction. */
  readonly fleetChange: number;
  /** The services with some or all eBPF profiles left out, since another profiler covers them. */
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
