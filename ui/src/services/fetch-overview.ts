import type { ChangeReport } from "@hearth/analysis";

import { analysis } from "../api/analysis.ts";
import { querier } from "../api/client.ts";
import { CPU_TYPE_ID, profileType, sortTypeIds, type ProfileType } from "../format/profile-types.ts";
import type { TimeRange } from "../time/time-range.ts";
import {
  buildOverview,
  describeServices,
  isEquivalentType,
  type Overview,
  type ServiceInfo,
} from "./overview.ts";

export interface LoadedOverview extends Overview {
  readonly type: ProfileType;
  /** The types to offer, with only one of each group of equivalent types. */
  readonly typeIds: readonly string[];
  readonly range: TimeRange;
}

/** @param chosenId - a profile type, or "" for CPU or else the first type that has profiles. */
export async function fetchOverview(
  chosenId: string,
  range: TimeRange,
  signal: AbortSignal,
): Promise<LoadedOverview> {
  const fetchReport = (profileTypeId: string): Promise<ChangeReport> =>
    analysis(
      "listChanges",
      { profileTypeId, start: range.fromMs, end: range.toMs, includePoints: true },
      signal,
    );
  const likelyId = chosenId || CPU_TYPE_ID;
  const [services, likelyReport] = await Promise.all([fetchServices(range, signal), fetchReport(likelyId)]);
  const available = sortTypeIds(services.flatMap(({ typeIds }) => typeIds));
  const typeId = chosenId || (available[0] ?? CPU_TYPE_ID);
  const ids = [...new Set([typeId, ...available])];
  const reports = await Promise.all(
    ids
      .filter((id) => isEquivalentType(id, typeId))
      .map(async (id) => [id, id === likelyId ? likelyReport : await fetchReport(id)] as const),
  );
  return {
    ...buildOverview(services, new Map(reports)),
    type: profileType(typeId),
    typeIds: ids.filter((id) => ids.find((other) => isEquivalentType(id, other)) === id),
    range,
  };
}

async function fetchServices({ fromMs, toMs }: TimeRange, signal: AbortSignal): Promise<ServiceInfo[]> {
  const labelNames = ["service_name", "pyroscope_spy", "namespace", "__profile_type__"];
  const { labelsSet = [] } = await querier("series", { labelNames, start: fromMs, end: toMs - 1 }, signal);
  return describeServices(
    labelsSet.map(({ labels = [] }) =>
      Object.fromEntries(labels.map(({ name = "", value = "" }) => [name, value])),
    ),
  );
}
