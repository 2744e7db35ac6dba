import type { ServiceChanges } from "@hearth/findings";
import { kindOf } from "@hearth/findings/checked-types";
import { fetchFilteredChanges } from "@hearth/reports/text/filtered-changes";
import { profileType, type ProfileType } from "@hearth/reports/text/profile-types";
import type { TimeRange } from "@hearth/reports/text/time-range";

import { analysis } from "../api/client.ts";
import type { OtherFinding } from "./other-findings.ts";
import { useFindingsQuery, type FindingsQuery } from "./use-checked.ts";

export interface Changes extends Partial<ServiceChanges> {
  readonly type: ProfileType;
  readonly pendingChecks: number;
}

export interface OtherFindings {
  readonly findings: readonly OtherFinding[];
  readonly pendingChecks: number;
}

/** Loads the changes in a service's usage (events), within the label matchers in `filters`. */
export function useChanges(
  serviceName: string,
  typeId: string,
  { fromMs, toMs }: TimeRange,
  filters = "",
): FindingsQuery<Changes> {
  const request = { serviceName, profileTypeId: typeId, start: fromMs, end: toMs };
  return useFindingsQuery(["service changes", request, filters], async (skipChecks, signal) => {
    const { services, pendingChecks } = await fetchFilteredChanges(
      { serviceName, filters },
      (labelSelector) => analysis("listChanges", { ...request, labelSelector, skipChecks }, signal),
    );
    return { ...services[0], type: profileType(typeId), pendingChecks };
  });
}

export interface FindingScope {
  /** The type that the view shows. */
  readonly type: ProfileType;
  /** The types that have profiles. */
  readonly typeIds: readonly string[];
  readonly range: TimeRange;
  /** By default, all services are covered. */
  readonly serviceName?: string;
  /** Label matchers without braces. */
  readonly filters?: string;
}

/**
 * Loads the regressions in other profile types than CPU time, such as leaks and more waiting. Views
 * open on CPU time, so they show these regressions there. For other types, nothing is loaded.
 */
export function useOtherFindings(scope: FindingScope | undefined): FindingsQuery<OtherFindings> {
  const isCpu = (id: string): boolean => profileType(id).isCpu;
  const isNeeded = scope?.type.isCpu && scope.typeIds.some((id) => kindOf(id) && !isCpu(id));
  const { serviceName = "", filters = "" } = scope ?? {};
  const request = { serviceName, start: scope?.range.fromMs, end: scope?.range.toMs, skipLevels: true };
  return useFindingsQuery(
    isNeeded ? ["other findings", request, filters] : undefined,
    async (skipChecks, signal) => {
      const { services, pendingChecks } = await fetchFilteredChanges(
        { serviceName, filters },
        (labelSelector) => analysis("listChanges", { ...request, labelSelector, skipChecks }, signal),
      );
      const findings = services.flatMap(({ serviceName, profileTypeId: typeId, events: [event] }) => {
        const isOther = !isCpu(typeId) || event?.finding?.otherProfileTypeIds?.length;
        return event && isOther && !event.isOver ? { serviceName, typeId, event } : [];
      });
      return { findings, pendingChecks };
    },
  );
}
