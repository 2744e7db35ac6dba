import type { OutlierReport, ServiceChanges } from "@hearth/findings";
import { kindOf } from "@hearth/findings/checked-types";
import { fetchFilteredChanges, scopeSelector } from "@hearth/reports/text/filtered-changes";
import { isEquivalentType, profileType, type ProfileType } from "@hearth/reports/text/profile-types";
import type { TimeRange } from "@hearth/reports/text/time-range";
import { useRef } from "preact/hooks";

import { analysis } from "../api/client.ts";
import { pendingLoads, useQuery, type Query } from "../api/use-query.ts";
import { useStore } from "../browser/store.ts";
import type { OtherFinding } from "./other-findings.ts";

export interface Changes extends Partial<ServiceChanges> {
  readonly type: ProfileType;
  readonly pendingChecks: number;
}

export interface OtherFindings {
  readonly findings: readonly OtherFinding[];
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
 * Loads the regressions in profile types other than CPU time, such as leaks and more waiting. Pages
 * show CPU time by default, so that is where they mention these regressions. If the page shows
 * another type, nothing is loaded.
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

/** Loads the instances whose usage differs from their peers'. CPU views show heap outliers too. */
export function useOutliers(scope: Omit<FindingScope, "typeIds"> | undefined): Query<OutlierReport> {
  const { type, range, serviceName = "", filters = "" } = scope ?? {};
  const request = {
    labelSelector: scopeSelector({ serviceName, filters }),
    start: range?.fromMs,
    end: range?.toMs,
  };
  const query = useQuery(
    scope && ["outliers", request],
    (signal) => analysis("listOutliers", request, signal),
    { isBackground: true },
  );
  if (!query.data || !type || type.isCpu) return query;
  const outliers = query.data.outliers.filter(({ profileTypeId }) =>
    isEquivalentType(profileTypeId, type.id),
  );
  return { ...query, data: { ...query.data, outliers } };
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
