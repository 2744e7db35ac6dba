import type { ChangeEvent, ServiceChanges } from "@hearth/findings";
import { isOpen, isRegression } from "@hearth/findings/verdicts";

import { paragraph, type Block } from "./report.ts";
import { rangeFields, type Server } from "./server.ts";
import { quote } from "./sources/errors.ts";
import { noProfiles } from "./sources/server-source.ts";
import { chooseType, reportedType } from "./sources/type-names.ts";
import { OMITTED_EBPF } from "./text/ebpf.ts";
import { urgencyOf } from "./text/events.ts";
import { fetchFilteredChanges, scopeSelector } from "./text/filtered-changes.ts";
import { withoutBraces } from "./text/filters.ts";
import { isEquivalentType, profileType, type ProfileType } from "./text/profile-types.ts";
import type { TimeRange } from "./text/time-range.ts";

export interface FleetQuery {
  readonly range: TimeRange;
  /** See `chooseType`. The default is CPU time, with the anomalies and regressions of other types. */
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
  /** Regressions that still last come first, and then the anomalies that go on. */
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
      const found = (others.get(name) ?? [])
        .flatMap(eventsOf)
        .filter((event) => event.isAnomaly || isLastingRegression(event));
      const { level, activeMs, periodChange, profileTypeId } = changes ?? {};
      return {
        serviceName: name,
        ...(changes && { level: level!, activeMs: activeMs!, profileTypeId: profileTypeId! }),
        ...(!changes && replaced.has(name) && { countedAs: replaced.get(name)! }),
        ...(periodChange !== undefined && { periodChange }),
        profileTypeIds: all.get(name) ?? [],
        events: [...(changes ? eventsOf(changes) : []), ...found].sort((a, b) => urgencyOf(b) - urgencyOf(a)),
        releases: changes?.releases ?? [],
      };
    },
  );
  return {
    services: services.sort((a, b) => urgencyOf(b.events[0]) - urgencyOf(a.events[0])),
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

function eventsOf({ events, profileTypeId }: ServiceChanges): TypedEvent[] {
  return events.map((event) => ({ ...event, profileTypeId }));
}
