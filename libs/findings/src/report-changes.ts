import { compareText, isGauge, type LabeledUsage } from "@hearth/analysis";
import { median } from "@hearth/analysis/statistics";
import { VERSION_LABELS } from "@hearth/labels/identity";

import { gainOf } from "./anomalies/candidates.ts";
import { oneTypePerIncident } from "./anomalies/incidents.ts";
import { type PlaceUsages, ServiceAnomalies } from "./anomalies/service-anomalies.ts";
import { SharedCode } from "./anomalies/shared-code.ts";
import { fleetTrend } from "./anomalies/timeline.ts";
import type { ChangeEvent, ChangeReport, ServiceChanges } from "./changes/change-report.ts";
import {
  periodStartMs,
  pointLengthMs,
  pointsOf,
  type ServiceUsage,
  serviceUsageOf,
} from "./service-usage.ts";
import { CHECKED_KINDS, type CheckedKind, CPU_TIME, HEAP, kindOf } from "./checked-types.ts";
import type {
  AnomalyCheck,
  CheckRecord,
  DueCheck,
  RegressionCheck,
  ReleaseHistory,
  Regression,
  ServiceAndType,
} from "./checks/check.ts";
import { mergeByCause } from "./checks/list-findings.ts";
import { type ExaminationOptions, examineService } from "./examine-service.ts";
import { notability } from "./ranking.ts";
import { ANOMALY } from "./thresholds.ts";
import { isRegression } from "./verdicts.ts";

export interface ChangeOptions extends ExaminationOptions {
  /** Without these, anomalies are looked for only in the totals of services. */
  readonly places?: PlaceUsages | undefined;
  /** The type of the usages that have no `__profile_type__` label. */
  readonly profileTypeId: string;
  /** The only service to report, or an empty string for all services. */
  readonly serviceName: string;
  /** The maximum number of services to report, or 0 for no limit. */
  readonly maxServices: number;
  /** Whether heaps are listed like CPU time. Otherwise, they are listed only with events. */
  readonly listsHeaps?: boolean;
  /** Gives a service's level as other UI pages show it. The default is its mean while it ran. */
  readonly displayedLevelOf?: ((subject: ServiceAndType) => number) | undefined;
}

export interface DetectedChanges {
  readonly report: ChangeReport;
  /** The checks (reads of samples) that are missing or out of date, the most urgent one first. */
  readonly due: readonly DueCheck<RegressionCheck>[];
  /** The further checks that only the report needs, to join the rises of one incident. */
  readonly dueForReport: readonly DueCheck<AnomalyCheck>[];
  /** Each examined service's regressions and release history, to replace its stored ones. */
  readonly regressions: readonly (ServiceAndType & {
    readonly records: readonly (Regression | ReleaseHistory)[];
  })[];
  /** When a release of any examined service last took over more of the work, or 0. */
  readonly latestReleaseMs: number;
}

/** Returns what is stored about a service. */
export type KnownChecks = (subject: ServiceAndType) => readonly CheckRecord[];

/**
 * Finds the anomalies, lasting changes and releases of all services, and plans their checks. If the
 * usages have a `__profile_type__` label, each kind of profile, such as CPU time or the heap, is
 * examined separately. A fleet is all services that have profiles of one kind.
 *
 * @param usages - grouped by `service_name`, and by version and workload (a part of a service with
 *   its own releases, such as one namespace). Groups may repeat.
 */
export function reportChanges(
  usages: readonly LabeledUsage[],
  options: ChangeOptions,
  known: KnownChecks,
): DetectedChanges {
  const anomalies = anomaliesByService(usages, options);
  const byKind = Map.groupBy(usages, ({ labels }) => kindOf(labels["__profile_type__"] ?? ""));
  const fleets = Array.from(byKind, ([kind, own]) => ({
    kind,
    ...detectInFleet({ usages: own, kind, anomalies }, options, known),
  }));
  const ratio = fleets.find(({ kind }) => isMain(kind))?.ratio;
  const results = fleets.flatMap((fleet) => fleet.results);
  const orderOf = ({ profileTypeId }: ServiceAndType): number =>
    isMain(kindOf(profileTypeId)) ? -1 : CHECKED_KINDS.indexOf(kindOf(profileTypeId)!);
  const isNotable = notability(results.filter(({ kind }) => isMain(kind)).map(({ changes }) => changes));
  const leadOf = (service: ServiceChanges): ChangeEvent | undefined =>
    orderOf(service) >= 0 || isNotable(service) || isRegression(service.events[0]?.finding)
      ? service.events[0]
      : undefined;
  const incidents = withOneEventPerIncident(
    withOneFindingPerCause(results.map(({ changes }) => changes)),
    options,
    known,
  );
  const services = incidents.services
    .filter(({ events }, i) => events.length > 0 || isAlwaysListed(results[i]!.kind, options))
    .sort(
      (a, b) =>
        byImportance(leadOf(a), leadOf(b), orderOf(a) - orderOf(b)) ||
        b.level - a.level ||
        compareText(a.serviceName, b.serviceName),
    );
  const due = results
    .flatMap((result) => result.due)
    .sort((a, b) => a.priority - b.priority || b.check.timeMs - a.check.timeMs);
  const report = {
    services: services.slice(0, options.maxServices || Infinity),
    ...(ratio !== undefined && { fleetChange: ratio - 1 }),
    isGauge: isGauge(options.profileTypeId),
    startMs: periodStartMs(options, 1),
    stepMs: pointLengthMs(options),
    pendingChecks: due.length + incidents.due.length,
  };
  const regressions = results.map(({ changes: { serviceName, profileTypeId }, regressions: records }) => ({
    serviceName,
    profileTypeId,
    records,
  }));
  const latestReleaseMs = results.reduce(
    (latest, { latestRolloutMs }) => Math.max(latest, latestRolloutMs),
    0,
  );
  return { report, due, dueForReport: incidents.due, regressions, latestReleaseMs };
}

/** The main kind is the one that a request names, or else CPU time. */
function isMain(kind: CheckedKind | undefined): boolean {
  return kind === undefined || kind === CPU_TIME;
}

function isAlwaysListed(kind: CheckedKind | undefined, { listsHeaps = false }: ChangeOptions): boolean {
  return isMain(kind) || (kind === HEAP && listsHeaps);
}

function byService(usages: readonly LabeledUsage[]): Map<string, LabeledUsage[]> {
  return Map.groupBy(usages, ({ labels }) => labels["service_name"] ?? "");
}

/** Has an entry for each service that is to be reported. */
function anomaliesByService(
  usages: readonly LabeledUsage[],
  { grid, places = { grid, instances: [], endpoints: [] }, serviceName, profileTypeId }: ChangeOptions,
): Map<string, ServiceAnomalies> {
  const [instances, endpoints] = [byService(places.instances), byService(places.endpoints)];
  return new Map(
    [...byService(usages)]
      .filter(([name]) => serviceName === "" || name === serviceName)
      .map(([name, totals]) => {
        const own = { ...places, instances: instances.get(name) ?? [], endpoints: endpoints.get(name) ?? [] };
        return [name, new ServiceAnomalies(totals, grid, own, profileTypeId)];
      }),
  );
}

function withOneEventPerIncident(
  services: readonly ServiceChanges[],
  { grid, places, matchers }: ChangeOptions,
  known: KnownChecks,
): { services: ServiceChanges[]; due: DueCheck<AnomalyCheck>[] } {
  const stepMs = (places?.grid ?? grid).stepMs;
  const due: DueCheck<AnomalyCheck>[] = [];
  const kept = new Map(
    Array.from(
      Map.groupBy(services, ({ serviceName }) => serviceName),
      ([name, own]) => {
        const all = own.flatMap(({ profileTypeId, events }) =>
          events.map((event) => ({ ...event, profileTypeId })),
        );
        const code = new SharedCode(name, matchers, known);
        const events = oneTypePerIncident(all, stepMs, (a, b) => code.isSharedBy(a, b));
        due.push(...code.due);
        return [name, events.sort((a, b) => byImportance(a, b))];
      },
    ),
  );
  const joined = services.map((changes) => ({
    ...changes,
    events: kept
      .get(changes.serviceName)!
      .flatMap(({ profileTypeId, ...event }) => (profileTypeId === changes.profileTypeId ? event : [])),
  }));
  return { services: joined, due };
}

function withOneFindingPerCause(services: readonly ServiceChanges[]): ServiceChanges[] {
  const merged = mergeByCause(
    services.flatMap(({ serviceName, profileTypeId, events }) =>
      events.flatMap(({ finding, ...event }) =>
        finding && isRegression(finding) ? { ...event, serviceName, profileTypeId, finding } : [],
      ),
    ),
  );
  const displayed = (event: ChangeEvent): ChangeEvent | [] => {
    if (!isRegression(event.finding)) return event;
    const finding = merged.get(event.finding!);
    return finding ? { ...event, finding } : [];
  };
  return services.map((changes) => ({ ...changes, events: changes.events.flatMap(displayed) }));
}

interface Fleet {
  readonly usages: readonly LabeledUsage[];
  /** It is undefined for a type that the request has named, which is examined in full. */
  readonly kind: CheckedKind | undefined;
  readonly anomalies: ReadonlyMap<string, ServiceAnomalies>;
}

function detectInFleet({ usages, kind, anomalies }: Fleet, options: ChangeOptions, known: KnownChecks) {
  const { grid, includePoints } = options;
  const fleet = Array.from(byService(usages), ([name, own]) => serviceUsageOf(name, own, options));
  const checks = kind?.checks ?? "always";
  const allLevels = fleet.map(({ levels }) => levels);
  const trend = checks === "always" ? fleetTrend(allLevels, grid.stepCount) : undefined;
  const listsSteps = isAlwaysListed(kind, options);
  const ratios = fleet.flatMap(({ level, previousLevel }) =>
    level > 0 && previousLevel ? level / previousLevel : [],
  );
  const ratio = ratios.length >= ANOMALY.minFleetSize ? median(ratios) : undefined;
  const results = fleet
    .filter(({ lastMs }) => lastMs >= periodStartMs(options, 2))
    .filter(({ serviceName }) => anomalies.has(serviceName))
    .map((service) => {
      const { due, regressions, latestRolloutMs, ...history } = examineService(
        { ...service, checks, trend, listsSteps, anomalies: anomalies.get(service.serviceName)! },
        options,
        known(service),
      );
      const changes: ServiceChanges = {
        serviceName: service.serviceName,
        profileTypeId: service.profileTypeId,
        level: options.displayedLevelOf?.(service) ?? service.level,
        activeMs: service.activeMs,
        ...periodChanges(service, ratio ?? 1),
        ...history,
        points: includePoints ? pointsOf({ levels: service.levels, grid }, 1, options) : [],
        previousPoints: includePoints ? pointsOf({ levels: service.levels, grid }, 2, options) : [],
        intervalMs: service.intervalMs,
        ...(options.matchers.length > 0 && { selectedVersions: versionsOf(service) }),
      };
      return { kind, changes, due, regressions, latestRolloutMs };
    });
  return { results, ratio };
}

function versionsOf({ usages }: ServiceUsage): string[] {
  return [...new Set(usages.flatMap(({ labels }) => VERSION_LABELS.flatMap((name) => labels[name] ?? [])))];
}

function periodChanges(
  { level, previousLevel }: ServiceUsage,
  fleetRatio: number,
): Pick<ServiceChanges, "previousLevel" | "periodChange" | "changeAgainstFleet"> {
  if (!previousLevel) return {};
  const ratio = level / previousLevel;
  return { previousLevel, periodChange: ratio - 1, changeAgainstFleet: ratio / fleetRatio - 1 };
}

/**
 * Orders regressions first, then other rises, then falls, and then the events that are over in the
 * same order. Within each group, the largest absolute change in level comes first.
 *
 * @param kindOrder - orders levels that have different units, and so cannot be compared.
 */
function byImportance(a: ChangeEvent | undefined, b: ChangeEvent | undefined, kindOrder = 0): number {
  if (!a || !b) return Number(!a) - Number(!b) || kindOrder;
  const rank = (event: ChangeEvent): number => (isRegression(event.finding) ? 0 : gainOf(event) > 0 ? 1 : 2);
  const size = ({ before, after, finding }: ChangeEvent): number =>
    finding && isRegression(finding)
      ? finding.change * (before.level || after.level)
      : Math.abs(after.level - before.level);
  return Number(a.isOver) - Number(b.isOver) || rank(a) - rank(b) || kindOrder || size(b) - size(a);
}
