import type { ChangeEvent, Outlier, OutlierReport, ServiceChanges } from "@hearth/findings";
import { isOpen, isRegression } from "@hearth/findings/verdicts";

import { paragraph, sentence, text, value, type Block } from "./report.ts";
import { rangeFields, type Server } from "./server.ts";
import { quote } from "./sources/errors.ts";
import { noProfiles } from "./sources/server-source.ts";
import { chooseType, reportedType } from "./sources/type-names.ts";
import { OMITTED_EBPF } from "./text/ebpf.ts";
import { fetchFilteredChanges, scopeSelector } from "./text/filtered-changes.ts";
import { withoutBraces } from "./text/filters.ts";
import { describeComparedTime, describeOutlier } from "./text/outliers.ts";
import { isEquivalentType, profileType, type ProfileType } from "./text/profile-types.ts";
import type { TimeRange } from "./text/time-range.ts";

export interface FleetQuery {
  readonly range: TimeRange;
  /** See `chooseType`. The default is CPU time, with the regressions of other types. */
  readonly type?: string | undefined;
  readonly selector?: string | undefined;
  /** Returns only this service. Unlike the selector, it does not affect any number. */
  readonly serviceName?: string | undefined;
}

/** The overview of all services that a query selects. */
export interface Fleet {
  /** The most important service comes first. */
  readonly services: readonly ServiceState[];
  readonly pendingChecks: number;
  /** Whether eBPF profiles were left out, because an SDK or the scraper covers their programs. */
  readonly omitsEbpf: boolean;
}

interface ServiceState extends Partial<
  Pick<ServiceChanges, "level" | "activeMs" | "periodChange" | "profileTypeId">
> {
  readonly serviceName: string;
  /** All profile types of the service. If the wanted type is not among them, `level` is absent. */
  readonly profileTypeIds: readonly string[];
  /** If all of its CPU time is in such omitted eBPF profiles, the service that replaces them. */
  readonly countedAs?: string;
  /** The lasting changes, leaks and spikes. Regressions that still last come first. */
  readonly events: readonly TypedEvent[];
  readonly releases: ServiceChanges["releases"];
}

export interface TypedEvent extends ChangeEvent {
  readonly profileTypeId: string;
}

/**
 * Fetches the usage level (value per second, or a gauge's mean per instance) and the changes of
 * services, as the UI's first page shows them.
 *
 * @throws {NoDataError} if there are no profiles.
 */
export async function fetchFleet(server: Server, query: FleetQuery): Promise<Fleet> {
  const { range, selector: labelSelector = "{}", serviceName = "" } = query;
  const scope = { serviceName, filters: withoutBraces(labelSelector) };
  const selector = scopeSelector(scope);
  const all = await server.services(range, selector);
  const known = [...all];
  if (known.length === 0) throw await noProfiles(server, { name: serviceName || labelSelector, range });
  const ids = [...new Set(known.flatMap(([, own]) => own))];
  const list = (profileTypeId: string) =>
    fetchFilteredChanges(scope, (within) =>
      server.analysis("listChanges", {
        profileTypeId,
        labelSelector: within,
        serviceName,
        ...rangeFields(range),
      }),
    );
  const chosen = query.type && chooseType(query.type, ids, serviceName ? quote(serviceName) : "the server");
  const reports = await Promise.all(
    (chosen ? ids.filter((id) => isEquivalentType(id, chosen)) : [""]).map(list),
  );
  const entries = reports.flatMap(({ services }) => services);
  const isMain = ({ profileTypeId }: ServiceChanges): boolean => !!chosen || profileType(profileTypeId).isCpu;
  const listed = new Map(entries.filter(isMain).map((each) => [each.serviceName, each]));
  const others = Map.groupBy(
    entries.filter((each) => !isMain(each)),
    (each) => each.serviceName,
  );
  const replaced = new Map(
    reports
      .flatMap(({ replacedEbpf = [] }) => replacedEbpf)
      .map((each) => [each.serviceName, each.preferredService]),
  );
  const services = [...new Set([...listed.keys(), ...known.map(([name]) => name)])].map(
    (name): ServiceState => {
      const changes = listed.get(name);
      const found = (others.get(name) ?? []).flatMap(eventsOf).filter(isLastingRegression);
      const { level, activeMs, periodChange, profileTypeId } = changes ?? {};
      return {
        serviceName: name,
        ...(changes && { level: level!, activeMs: activeMs!, profileTypeId: profileTypeId! }),
        ...(!changes && replaced.has(name) && { countedAs: replaced.get(name)! }),
        ...(periodChange !== undefined && { periodChange }),
        profileTypeIds: all.get(name) ?? [],
        events: firstWhere(isCurrentRegression, [...(changes ? eventsOf(changes) : []), ...found]),
        releases: changes?.releases ?? [],
      };
    },
  );
  return {
    services: firstWhere(({ events }) => events.some(isCurrentRegression), services),
    pendingChecks: reports.reduce((sum, { pendingChecks }) => sum + pendingChecks, 0),
    omitsEbpf: replaced.size > 0,
  };
}

/** Unlike {@link isCurrentRegression}, this includes the regressions that a user has accepted. */
export function isLastingRegression({ finding, isOver }: ChangeEvent): boolean {
  return !isOver && isRegression(finding);
}

export function isCurrentRegression({ finding, isOver }: ChangeEvent): boolean {
  return !isOver && isOpen(finding);
}

export function typeOf({ profileTypeId = "" }: { readonly profileTypeId?: string }): ProfileType {
  return reportedType(profileTypeId);
}

export function pendingNote({ pendingChecks }: Fleet): Block[] {
  return pendingChecks > 0
    ? [paragraph("Some checks have not run yet, so findings may be missing.", "quiet")]
    : [];
}

export function sourcesNote({ omitsEbpf }: Fleet): Block[] {
  return omitsEbpf ? [paragraph(OMITTED_EBPF, "quiet")] : [];
}

/** Fetches the instances that use far more than their peers, in the query's type if it has one. */
export async function fetchOutliers(
  server: Server,
  { range, type, selector: labelSelector = "{}" }: FleetQuery,
  services: Fleet["services"],
): Promise<OutlierReport> {
  const report = await server.analysis("listOutliers", { labelSelector, ...rangeFields(range) });
  const typeIds = new Map(
    services.map(({ serviceName, profileTypeId = "" }) => [serviceName, profileTypeId]),
  );
  const isWanted = ({ serviceName, profileTypeId }: Outlier): boolean =>
    typeIds.has(serviceName) && (!type || isEquivalentType(profileTypeId, typeIds.get(serviceName)!));
  return { ...report, outliers: report.outliers.filter(isWanted) };
}

/** Describes the first `limit` outliers, and says what is missing. */
export function outlierNotes(
  { outliers, comparedFromMs }: OutlierReport,
  { toMs }: TimeRange,
  limit: number,
): Block[] {
  const blocks = outliers.slice(0, limit).map((outlier): Block => {
    const { headline, detail } = describeOutlier(outlier, toMs);
    return { ...paragraph(detail), headline: text`${value(outlier.serviceName)}: ${sentence(headline)}` };
  });
  if (outliers.length > limit)
    blocks.push(paragraph(`${outliers.length - limit} more instances depart from their peers.`, "quiet"));
  if (comparedFromMs > 0) blocks.push(paragraph(describeComparedTime(comparedFromMs, toMs), "quiet"));
  return blocks;
}

function eventsOf({ events, profileTypeId }: ServiceChanges): TypedEvent[] {
  return events.map((event) => ({ ...event, profileTypeId }));
}

/** Moves the items that pass a test to the front, and otherwise keeps their order. */
function firstWhere<Item>(test: (item: Item) => boolean, items: readonly Item[]): Item[] {
  return items.toSorted((a, b) => Number(test(b)) - Number(test(a)));
}
