import { profileIdOf, RowBuilder, type ProfileColumns, type SeriesLabelRules } from "@hearth/profile";
import type { ConvertedExport, ConvertedProfile } from "./converted-export.ts";

export interface ServiceColumns {
  /** The value of the `service_name` label, which is the same for all series in these columns. */
  readonly serviceName: string;
  readonly profile: ProfileColumns;
}

export interface BuildServicesOptions {
  readonly tenant: string;
  readonly rules: SeriesLabelRules;
}

/**
 * Builds an export's rows (one per profile and series) and returns one set of columns per service.
 * All services share the same symbol table, so it may contain symbols that a given service doesn't
 * use.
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
  { header, payload, groups, uploadId }: ConvertedProfile,
  tenant: string,
  builderOfService: (service: string) => RowBuilder,
): void {
  // We can leave the labels out of the profile ID, because the payload already includes a hash of
  // the resource and scope attributes.
  const profileId = profileIdOf({ tenant, labels: [], timeNanos: header.timeNanos, payload, uploadId });
  for (const group of groups) {
    const service = group.labels.find(({ name }) => name === "service_name")?.value ?? "";
    builderOfService(service).add({ ...header, profileId }, group);
  }
}

function builderOf(builders: Map<string, RowBuilder>, service: string, rules: SeriesLabelRules): RowBuilder {
  let builder = builders.get(service);
  if (builder === undefined) builders.set(service, (builder = new RowBuilder(rules)));
  return builder;
}
