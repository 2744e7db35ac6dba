import { profileIdOf, RowBuilder, type ProfileColumns, type SeriesLabelRules } from "@hearth/profile";
import type { ConvertedExport, ConvertedProfile } from "./converted-export.ts";

export interface ServiceColumns {
  /** Value of the label `service_name` of all series. */
  readonly serviceName: string;
  readonly profile: ProfileColumns;
}

export interface BuildServicesOptions {
  readonly tenant: string;
  readonly rules: SeriesLabelRules;
}

/**
 * Builds the rows of an export, one set of columns per service. The services share one symbol
 * table, and each uses only part of it.
 */
export function buildServices(
  { profiles, symbols }: Pick<ConvertedExport, "profiles" | "symbols">,
  { tenant, rules }: BuildServicesOptions,
): readonly ServiceColumns[] {
  const builders = new Map<string, RowBuilder>();
  for (const profile of profiles)
    addProfile(profile, tenant, (service) => builderOf(builders, service, rules));
  return Array.from(builders, ([serviceName, builder]) => ({ serviceName, profile: builder.build(symbols) }));
}

function addProfile(
  { head, payload, groups, uploadId }: ConvertedProfile,
  tenant: string,
  builderOfService: (service: string) => RowBuilder,
): void {
  // The payload identifies resource and scope, so labels are not needed here.
  const profileId = profileIdOf({ tenant, labels: [], timeNanos: head.timeNanos, payload, uploadId });
  for (const group of groups) {
    const service = group.labels.find(({ name }) => name === "service_name")?.value ?? "";
    builderOfService(service).add({ ...head, profileId }, group);
  }
}

function builderOf(builders: Map<string, RowBuilder>, service: string, rules: SeriesLabelRules): RowBuilder {
  let builder = builders.get(service);
  if (builder === undefined) builders.set(service, (builder = new RowBuilder(rules)));
  return builder;
}
