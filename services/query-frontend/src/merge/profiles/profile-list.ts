import { fromBinary } from "@bufbuild/protobuf";
import { type FoundProfile, ProfilesReportSchema } from "@hearth/proto/hearth/query/v1";

import { PROFILE_TYPE_LABEL } from "../../request/selectors.ts";
import { uuid } from "../time-series/series-response.ts";

interface ListedProfile extends Pick<FoundProfile, "timeMs" | "value" | "summedCount"> {
  readonly profileId: string;
  readonly profileTypeId: string;
  readonly labels: Readonly<Record<string, string>>;
}

/**
 * Merges the backends' `ProfilesReport` messages into a `ListProfilesResponse`. The rows of a
 * profile have the same shard and time, so a single backend reads them all and knows its full
 * value. The largest profiles overall are therefore among the largest of each report.
 */
export function mergeProfileLists(
  encoded: readonly Uint8Array[],
  maxProfiles: number,
): { profiles: ListedProfile[]; profileCount: number } {
  const reports = encoded.map((report) => fromBinary(ProfilesReportSchema, report));
  const profiles = reports
    .flatMap((report) => report.profiles)
    .sort((a, b) => b.value - a.value || a.timeMs - b.timeMs || Buffer.compare(a.profileId, b.profileId))
    .slice(0, maxProfiles);
  return {
    profiles: profiles.map(listed),
    profileCount: reports.reduce((sum, { profileCount }) => sum + profileCount, 0),
  };
}

function listed({ profileId, timeMs, value, labels, summedCount }: FoundProfile): ListedProfile {
  const visible = labels.filter(({ name }) => !name.startsWith("__"));
  return {
    profileId: uuid(profileId),
    profileTypeId: labels.find(({ name }) => name === PROFILE_TYPE_LABEL)?.value ?? "",
    timeMs,
    value,
    labels: Object.fromEntries(visible.map((label) => [label.name, label.value])),
    summedCount,
  };
}
