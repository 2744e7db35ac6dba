import type { ServiceChanges } from "@hearth/findings";
import { fetchFilteredChanges } from "@hearth/reports/text/filtered-changes";
import { profileType, type ProfileType } from "@hearth/reports/text/profile-types";
import type { TimeRange } from "@hearth/reports/text/time-range";
import { useRef } from "preact/hooks";

import { analysis } from "../api/client.ts";
import { pendingLoads, useQuery, type Query } from "../api/use-query.ts";
import { useStore } from "../browser/store.ts";
import { type ListedEvent, listedEventsOf } from "./listed-events.ts";

export interface Changes extends Partial<ServiceChanges> {
  readonly type: ProfileType;
  readonly pendingChecks: number;
}

export interface AllEvents {
  readonly events: readonly ListedEvent[];
  readonly pendingChecks: number;
}

export interface FindingsQuery<T> extends Query<T> {
  /** Whether `data` still lacks the verdicts (findings) of running checks for regressions. */
  readonly isChecking: boolean;
  /** Why the missing checks could not be run. `data` is still valid. */
  readonly checkError: Error | undefined;
}

/** Loads the changes in a service's usage (events), within the label matchers in `filters`. */
export function useChanges(
  serviceName: string,
  typeId: string,
  { fromMs, toMs }: TimeRange,
  filters = "",
): FindingsQuery<Changes> {
  // A page of CPU time gets the places from `useAllEvents`.
  const skipPlaces = profileType(typeId).isCpu;
  const request = { serviceName, profileTypeId: typeId, start: fromMs, end: toMs, skipPlaces };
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
  readonly range: TimeRange;
  /** By default, all services are covered. */
  readonly serviceName?: string;
  /** Label matchers without braces. */
  readonly filters?: string;
}

/**
 * Loads the events of all profile types and places, with one for each incident. Pages show CPU time
 * by default, so that is where they list these. If the page shows another type, nothing is loaded.
 */
export function useAllEvents(scope: FindingScope | undefined): FindingsQuery<AllEvents> {
  const { serviceName = "", filters = "" } = scope ?? {};
  const [start, end] = [scope?.range.fromMs, scope?.range.toMs];
  const request = { serviceName, start, end, skipLevels: true, includePoints: serviceName === "" };
  const query = useFindingsQuery(
    scope?.type.isCpu ? ["all events", request, filters] : undefined,
    async (skipChecks, signal) => {
      const { services, pendingChecks } = await fetchFilteredChanges(
        { serviceName, filters },
        (labelSelector) => analysis("listChanges", { ...request, labelSelector, skipChecks }, signal),
      );
      return { events: services.flatMap((each) => listedEventsOf(each)), pendingChecks };
    },
  );
  return scope?.type.isCpu ? query : { ...query, data: undefined };
}

/**
 * Like `useQuery`, for findings. It first loads the stored ones, which is fast. If some regression
 * checks have not run yet, it has the server run them once the page has loaded.
 */
export function useFindingsQuery<T extends { readonly pendingChecks: number }>(
  key: readonly [name: string, ...inputs: unknown[]] | undefined,
  load: (skipChecks: boolean, signal: AbortSignal) => Promise<T>,
): FindingsQuery<T> {
  const stored = useQuery(key, (signal) => load(true, signal));
  const isIncomplete = !stored.isLoading && (stored.data?.pendingChecks ?? 0) > 0;
  // Wait for the page's other queries, because the checks are expensive and would delay them.
  const checkedFor = useRef<T | undefined>(undefined);
  if (useStore(pendingLoads).length === 0) checkedFor.current = stored.data;
  const isWaiting = isIncomplete && checkedFor.current !== stored.data;
  const checked = useQuery(
    key && isIncomplete && !isWaiting ? [...key, "checked"] : undefined,
    async (signal) => {
      // One request runs only so many checks. Repeat it for as long as that makes progress.
      for (let pending = Infinity; ;) {
        const result = await load(false, signal);
        if (result.pendingChecks === 0 || result.pendingChecks >= pending) return result;
        pending = result.pendingChecks;
      }
    },
    { isBackground: true },
  );
  // While a new key is loading, the most complete result of the old key stays on screen.
  const latest = useRef<T | undefined>(undefined);
  if (!stored.isLoading) latest.current = (!checked.isLoading && checked.data) || stored.data;
  return {
    ...stored,
    data: latest.current,
    isChecking: isWaiting || checked.isLoading,
    checkError: checked.error,
    retry: checked.error ? checked.retry : stored.retry,
  };
}
