import { createHash } from "node:crypto";
import type { OwnCodeHints } from "@hearth/analysis";
import {
  type ComparisonInputs,
  decodeAggregates,
  decodeUsage,
  type EncodedAggregates,
  SERVICE_NAME_LABEL,
  type UsageReports,
} from "@hearth/analysis/queries";
import { isGauge, joinInstances, mergeUsage, rangeLevelOf } from "@hearth/analysis/usage";
import {
  type Acceptance,
  type AnomalyCode,
  type ChangeOptions,
  type ChangeReport,
  type CheckRecord,
  chooseSides,
  type ChosenSides,
  compareAmounts,
  compareStatistics,
  type DueCheck,
  explainDifference,
  type Finding,
  finishScan,
  markAccepted,
  NO_SAMPLES,
  type PlaceUsages,
  recentReleases,
  reportChanges,
  type Scan,
  type ServiceAndType,
  type SidesRequest,
} from "@hearth/findings";
import { withRecords } from "@hearth/findings/decode-record";
import { type EncodedRecord, encodeRecord, recordId } from "@hearth/findings/encode-record";
import { encodeResult } from "@hearth/formats/output/message";
import { commonTypeId } from "@hearth/labels/known-types";
import { decodeLabelSets } from "@hearth/labels/sets";
import { SeriesReportSchema } from "@hearth/proto/hearth/query/v1";
import { ListChangesResponseSchema } from "@hearth/proto/hearth/v1";
import type { Encoding, ResponseLimit } from "@hearth/runtime";

import { decodeComparison } from "./decode-comparison.ts";

/** Plans the regression checks of all services, and reports the results that are known. */
export interface DetectionTask extends KnownResults {
  readonly usage: UsageReports;
  /** The totals over time of exactly the requested range, by service and profile type. */
  readonly displayed?: UsageReports & { readonly divisorMs: number };
  /** The totals over time by instance and by endpoint, on one grid. */
  readonly instances?: UsageReports;
  readonly endpoints?: UsageReports;
  /** Maps each service whose eBPF profiles were left out to the service that replaced them. */
  readonly replaced?: ReadonlyMap<string, string>;
  readonly options: Omit<ChangeOptions, "grid" | "places">;
  /** The encoding of the `ListChanges` response. Without it, the regressions are returned. */
  readonly format: Encoding | undefined;
}

/** A stored check or regression of a service, as JSON. */
export interface StoredRecord extends ServiceAndType {
  readonly json: string;
}

export interface KnownResults {
  /** An outdated record is a regression whose frames would now have other names. */
  readonly records: readonly (StoredRecord & { readonly isOutdated: boolean })[];
  readonly acceptances: readonly Acceptance[];
  /** A hash of the current prefixes of own code. */
  readonly ownCode: string;
}

export interface DetectionResult {
  /** The encoded response of `ListChanges`. It is empty unless a format was given. */
  readonly response: Uint8Array<ArrayBuffer>;
  /** The most urgent of the checks that are due, and the number of all of them. */
  readonly due: readonly DueCheck[];
  readonly dueCount: number;
  readonly serviceCount: number;
  /** The time of the latest release of any reported service, or 0. */
  readonly latestReleaseMs: number;
  /** Whether any reported service has a regression that still lasts. */
  readonly hasRegression: boolean;
  /** The records that replace the stored ones. There are none if a format was given. */
  readonly regressions: readonly (ServiceAndType & { readonly records: readonly EncodedRecord[] })[];
}

/** A planned comparison, and the usage of each side by instance. */
export interface SidesTask {
  readonly request: SidesRequest;
  readonly a: UsageReports;
  readonly b: UsageReports;
}

export interface MeasureTask {
  readonly inputs: ComparisonInputs;
  readonly prefixes: readonly string[];
  /** The version that the finding's summary names. */
  readonly version: string | undefined;
}

export interface AnomalyTask {
  readonly inputs: ComparisonInputs;
  readonly prefixes: readonly string[];
  readonly isAgainstPeers: boolean;
}

export interface ScanTask extends OwnCodeHints {
  readonly scan: Scan;
  readonly aggregates: EncodedAggregates;
  readonly profileTypeId: string;
}

/** Limits the message to the main thread. No call has the time to run more checks than this. */
const MAX_DUE_CHECKS = 1000;

/** Reports on services from their totals and known results, and lists the checks that are due. */
export function detectChanges(task: DetectionTask, limit: ResponseLimit): DetectionResult {
  const { usage, options, records: known, ownCode, format } = task;
  const byService = Map.groupBy(known, ({ serviceName }) => serviceName);
  const recordsOf = ({ serviceName, profileTypeId }: ServiceAndType): CheckRecord[] =>
    withTheirChecks(
      (byService.get(serviceName) ?? []).filter((entry) => entry.profileTypeId === profileTypeId),
      ownCode,
    );
  const accepted = Map.groupBy(task.acceptances, ({ serviceName }) => serviceName);
  const acceptedVersions = (name: string) => new Set(accepted.get(name)?.map(({ version }) => version));
  const { report, regressions, latestReleaseMs, ...checks } = reportChanges(
    decodeUsage(usage).groups,
    {
      ...options,
      grid: usage.grid,
      places: placesOf(task),
      maxServices: 0,
      acceptedVersions,
      displayedLevelOf: displayedLevels(task),
    },
    recordsOf,
  );
  const due = format
    ? [...checks.due, ...checks.dueForReport].sort((a, b) => a.priority - b.priority)
    : checks.due;
  const replacedEbpf = Array.from(task.replaced ?? [], ([serviceName, preferredService]) => ({
    serviceName,
    preferredService,
  }));
  const changed = format
    ? []
    : regressions.filter((each) => each.records.length > 0 || byService.has(each.serviceName));
  return {
    response: format
      ? encodeResult(ListChangesResponseSchema, responseOf({ ...report, replacedEbpf }, task), format, limit)
      : new Uint8Array(),
    due: due.slice(0, MAX_DUE_CHECKS),
    dueCount: due.length,
    serviceCount: new Set(regressions.map(({ serviceName }) => serviceName)).size,
    latestReleaseMs,
    hasRegression: regressions.some(({ records }) =>
      records.some((each) => each.type === "regression" && each.endMs === 0),
    ),
    regressions: changed.map(({ records, ...subject }) => ({
      ...subject,
      records: records.map((record) => encodeRecord(subject, record)),
    })),
  };
}

function placesOf({ instances, endpoints }: DetectionTask): PlaceUsages | undefined {
  if (!instances?.reports.length || !endpoints) return undefined;
  return {
    grid: instances.grid,
    instances: decodeUsage(instances).groups,
    endpoints: decodeUsage(endpoints).groups,
  };
}

function displayedLevels({
  displayed,
  options,
}: DetectionTask): ((subject: ServiceAndType) => number) | undefined {
  if (!displayed) return undefined;
  const parts = Map.groupBy(
    decodeUsage(displayed).groups,
    ({ labels }) =>
      `${commonTypeId(labels["__profile_type__"] ?? options.profileTypeId)} ${labels[SERVICE_NAME_LABEL] ?? ""}`,
  );
  return ({ serviceName, profileTypeId }) => {
    const usage = mergeUsage(parts.get(`${profileTypeId} ${serviceName}`) ?? [], displayed.grid);
    return rangeLevelOf(usage, displayed, isGauge(profileTypeId));
  };
}

/** Marking the releases that users accepted reorders the services, so we cut the list after it. */
function responseOf(
  report: ChangeReport,
  { options, records: known, acceptances }: DetectionTask,
): ChangeReport {
  const services = markAccepted(report.services, acceptances).slice(0, options.maxServices || Infinity);
  if (options.serviceName === "") return { ...report, services };
  const records = withRecords(known);
  const sources = { records, acceptances, endMs: options.endMs };
  return {
    ...report,
    services: services.map((each) => ({ ...each, recentReleases: recentReleases(each, sources) })),
  };
}

/**
 * Returns a hash of each service's label sets, which does not depend on their order or on
 * duplicates.
 */
export function hashLabelSetsByService(reports: readonly Uint8Array[]): Map<string, string> {
  const byService = Map.groupBy(
    reports.flatMap((report) => [...decodeLabelSets(report, SeriesReportSchema.field.labelSets.number)]),
    (labels) => labels.find(({ name }) => name === SERVICE_NAME_LABEL)?.value ?? "",
  );
  return new Map(
    Array.from(byService, ([serviceName, own]) => {
      const texts = [...new Set(own.map((labels) => JSON.stringify(labels)))].sort();
      return [serviceName, createHash("sha256").update(texts.join()).digest("base64url").slice(0, 12)];
    }),
  );
}

export function chooseSidesOf({ request, a, b }: SidesTask): ChosenSides {
  const instancesOf = (usage: UsageReports) => joinInstances(decodeUsage(usage).groups, usage.grid);
  return chooseSides(request, { a: instancesOf(a), b: instancesOf(b) }, a.grid);
}

/**
 * Compares two selections with the same code as the `CompareProfiles` RPC, so a user who compares a
 * finding's selections gets the same numbers.
 */
export function measurePair({ inputs, ...options }: MeasureTask): Finding {
  const { profileTypeId, application } = inputs;
  return (
    compareStatistics(decodeComparison(inputs), { ...options, profileTypeId, application }).overall.finding ??
    NO_SAMPLES
  );
}

export function findCodeOfAnomaly({ inputs, prefixes, isAgainstPeers }: AnomalyTask): AnomalyCode {
  const { profileTypeId, application } = inputs;
  const difference = compareAmounts(decodeComparison(inputs, isAgainstPeers), { prefixes, application });
  const { amount: _, ...code } = explainDifference(difference, { profileTypeId });
  return code;
}

export function scanAggregates({ scan, aggregates, ...options }: ScanTask): Scan {
  return finishScan(scan, decodeAggregates(aggregates), {
    ...options,
    isGauge: isGauge(options.profileTypeId),
  });
}

/**
 * Parses the stored records. A regression is kept longer than the check (the comparison) that found
 * it, and contains a copy. If the original is gone and the copy is still valid, we add the copy.
 * `ownCode` is a hash of the prefixes that currently define the user's own code.
 */
function withTheirChecks(known: DetectionTask["records"], ownCode: string): CheckRecord[] {
  const valid = withRecords(known);
  const records = valid.map(({ record }) => record);
  const kept = new Set(records.filter(({ type }) => type !== "regression").map(recordId));
  const checks = valid.flatMap(({ record, isOutdated }) =>
    record.type === "regression" && !isOutdated && !record.check.isIncomplete ? record.check : [],
  );
  return [...records, ...checks.filter((check) => check.ownCode === ownCode && !kept.has(recordId(check)))];
}
