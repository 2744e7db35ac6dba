import type { ChangeReport } from "@hearth/findings";
import { NAMESPACE_LABELS } from "@hearth/labels/identity";
import { LANGUAGE_LABELS } from "@hearth/reports/text/names";
import {
  CPU_TYPE_ID,
  isEquivalentType,
  profileType,
  sortTypeIds,
  type ProfileType,
} from "@hearth/reports/text/profile-types";
import type { TimeRange } from "@hearth/reports/text/time-range";

import { analysis, fetchLabelSets } from "../api/client.ts";
import { buildOverview, describeServices, type Overview, type ServiceInfo } from "./overview.ts";

export interface LoadedOverview extends Overview {
  readonly type: ProfileType;
  /** The types to offer. Of several that measure the same thing, only one is listed. */
  readonly typeIds: readonly string[];
  /** Every type that has profiles. */
  readonly allTypeIds: readonly string[];
  readonly range: TimeRange;
  /** The number of checks for regressions that have not run yet or have failed. */
  readonly pendingChecks: number;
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
  const likelyId = chosenId || CPU_TYPE_ID;
  const [services, likelyReport] = await Promise.all([
    fetchServices(range, signal),
    fetchReport(likelyId, options, signal),
  ]);
  const available = sortTypeIds(services.flatMap(({ typeIds }) => typeIds));
  const typeId = chosenId || (available[0] ?? CPU_TYPE_ID);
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
    allTypeIds: available,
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
  return analysis("listChanges", { ...request, includePoints: true, skipChecks }, signal);
}

async function fetchServices(range: TimeRange, signal: AbortSignal): Promise<ServiceInfo[]> {
  const labelNames = ["service_name", "__profile_type__", ...NAMESPACE_LABELS, ...LANGUAGE_LABELS];
  return describeServices(await fetchLabelSets(labelNames, range, signal));
}
