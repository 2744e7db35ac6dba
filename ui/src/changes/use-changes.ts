import type { ChangeEvent, ServiceChanges } from "@hearth/findings";
import { profileType, type ProfileType } from "@hearth/wording/profile-types";
import type { TimeRange } from "@hearth/wording/time-range";

import { analysis } from "../api/analysis.ts";
import { useChecked, type CheckedQuery } from "./use-checked.ts";

export interface Changes extends Partial<ServiceChanges> {
  readonly type: ProfileType;
  readonly pendingChecks: number;
}

export interface Leak {
  readonly serviceName: string;
  readonly typeId: string;
  readonly event: ChangeEvent;
}

export interface Leaks {
  readonly leaks: readonly Leak[];
  readonly pendingChecks: number;
}

/** Loads the events of a service. Filters are ignored, so that all views show the same events. */
export function useChanges(
  serviceName: string,
  typeId: string,
  { fromMs, toMs }: TimeRange,
): CheckedQuery<Changes> {
  const request = { serviceName, profileTypeId: typeId, start: fromMs, end: toMs };
  return useChecked(["service changes", request], async (skipChecks, signal) => {
    const { services, pendingChecks } = await analysis("listChanges", { ...request, skipChecks }, signal);
    return { ...services[0], type: profileType(typeId), pendingChecks };
  });
}

export interface LeakScope {
  /** The type that the view shows. */
  readonly type: ProfileType;
  /** The types that have profiles. */
  readonly typeIds: readonly string[];
  readonly range: TimeRange;
  /** By default, all services are covered. */
  readonly serviceName?: string;
}

/**
 * Loads the leaks that still last. Views open on CPU time, so they show leaks along with it. For
 * other types, nothing is loaded.
 */
export function useLeaks(scope: LeakScope | undefined): CheckedQuery<Leaks> {
  const heapIds =
    scope?.type.name === "CPU" ? scope.typeIds.filter((id) => profileType(id).name === "Live heap") : [];
  const request = { serviceName: scope?.serviceName, start: scope?.range.fromMs, end: scope?.range.toMs };
  return useChecked(
    heapIds.length > 0 ? ["leaks", heapIds, request] : undefined,
    async (skipChecks, signal) => {
      const reports = await Promise.all(
        heapIds.map((profileTypeId) =>
          analysis("listChanges", { ...request, profileTypeId, skipChecks }, signal),
        ),
      );
      const leaks = reports
        .flatMap(({ services }) => services)
        .flatMap(({ serviceName, profileTypeId: typeId, events }) => {
          const event = events.find(({ finding, isOver }) => finding?.verdict === "leak" && !isOver);
          return event ? { serviceName, typeId, event } : [];
        });
      return { leaks, pendingChecks: reports.reduce((sum, { pendingChecks }) => sum + pendingChecks, 0) };
    },
  );
}
