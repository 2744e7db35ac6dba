import type { ServiceChanges } from "@hearth/analysis";

import { analysis } from "../api/analysis.ts";
import { useQuery, type Query } from "../api/use-query.ts";
import { profileType, type ProfileType } from "../format/profile-types.ts";
import type { TimeRange } from "../time/time-range.ts";

export interface Changes extends Partial<ServiceChanges> {
  readonly type: ProfileType;
}

/** Loads the events of a service. Filters are ignored, so that all views show the same events. */
export function useChanges(serviceName: string, typeId: string, { fromMs, toMs }: TimeRange): Query<Changes> {
  const request = { serviceName, profileTypeId: typeId, start: fromMs, end: toMs };
  return useQuery(["service changes", request], async (signal) => {
    const { services } = await analysis("listChanges", request, signal);
    return { ...services[0], type: profileType(typeId) };
  });
}
