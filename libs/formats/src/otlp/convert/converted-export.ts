import { rejection, type Rejection, type RejectionFacts } from "@hearth/errors";
import type { Labels } from "@hearth/labels";
import type { Sender } from "@hearth/labels/senders";
import {
  profileIdOf,
  RowBuilder,
  type ProfileColumns,
  type ProfileHeader,
  type SampleGroup,
  type SeriesLabelRules,
} from "@hearth/profile";
import type { Symbols } from "@hearth/symbols";
import { OUT_OF_RANGE } from "../export/otlp-export.ts";

/** The result of `convertOtlpExport`. Pass it to `buildServices` to turn it into rows. */
export interface ConvertedExport {
  /** The converted profiles, in their original order. Rejected and empty profiles are left out. */
  readonly profiles: readonly ConvertedProfile[];
  /**
   * The symbol table built from the export's dictionary. All profiles share it, although most use
   * only a few of its entries.
   */
  readonly symbols: Symbols;
  /**
   * The rejected profiles and the reason for each, to be reported in the response's
   * `partial_success` field. Only the first {@link MAX_REJECTIONS} are listed.
   */
  readonly rejections: readonly ProfileRejection[];
  /** Advice for the sender about defects that did not cause a rejection. */
  readonly warnings: readonly string[];
  readonly counts: ConvertCounts;
}

/** Statistics about the conversion of an export, for use in metrics and logs. */
export interface ConvertCounts {
  readonly receivedProfiles: number;
  readonly rejectedProfiles: number;
  readonly receivedSamples: number;
  /** The number of stack traces that were dropped because the sum of their values is negative. */
  readonly negativeValues: number;
  /** The number of samples that were dropped because their value is 0. */
  readonly zeroSamples: number;
  /** The number of samples that the tenant's relabeling rules dropped. */
  readonly relabelDroppedSamples: number;
  /**
   * The number of attributes that were dropped to stay within the limit on labels per series. An
   * attribute counts once for each label set that it was dropped from.
   */
  readonly trimmedLabels: number;
  /** The number of stack traces that were truncated to the maximum depth. */
  readonly truncatedStacks: number;
  /** The number of strings that were truncated to the maximum length. */
  readonly truncatedStrings: number;
}

/**
 * Applies a tenant's relabeling and validation rules to a label set, and returns the resulting
 * labels. Returns `undefined` if samples with these labels should be dropped, or a `Rejection`
 * if the labels are invalid.
 */
export type PrepareLabels = (labels: Labels) => Labels | undefined | Rejection;

/** The maximum number of rejected profiles to report individually. Others are only counted. */
export const MAX_REJECTIONS = 1000;

export interface ConvertedProfile {
  /** The position of this profile in the export. */
  readonly index: number;
  readonly header: Omit<ProfileHeader, "profileId">;
  readonly knownSender: Sender | undefined;
  /** The sender's `profile_id`, if any, which distinguishes otherwise identical profiles. */
  readonly uploadId: string | undefined;
  /** The labels of the first sample group, used to identify the profile in error messages. */
  readonly labels: Labels;
  /**
   * The bytes from which `profileIdOf` derives the profile's ID. They cover the samples, the
   * resource attributes and the scope attributes, and don't depend on the order of dictionary
   * entries. Even identical profiles within one export get different payloads.
   */
  readonly payload: Uint8Array;
  /** The profile's samples by label set. Groups may belong to different services. */
  readonly groups: readonly SampleGroup[];
  /** The names of the labels that had too many values. */
  readonly limitedLabels: readonly string[];
}

/** A profile that was rejected, or has no samples left to store. */
export interface SkippedProfile {
  /** Index of the profile in the export. */
  readonly index: number;
  readonly serviceName: string;
  readonly why: "empty" | "dropped_by_relabel_rules" | Rejection;
}

export interface ProfileRejection extends Rejection {
  /** Index of the profile in the export. */
  readonly index: number;
}

/** The tenant's limits for the conversion. A value of 0 means no limit. */
export interface ConvertLimits {
  readonly maxSamplesPerProfile: number;
  readonly maxAttributesPerSample: number;
  /** The maximum number of values of a sample attribute in one profile of one service. */
  readonly maxSampleLabelValues: number;
  /** The maximum number of frames in a stack trace. Those nearest the root are kept. */
  readonly maxStacktraceDepth: number;
  /** The maximum length of a symbol, such as a function name. Longer ones lose their start. */
  readonly maxSymbolValueLengthBytes: number;
  /**
   * The maximum number of labels in a series. Attributes that don't fit are dropped and counted in
   * {@link ConvertCounts.trimmedLabels}.
   */
  readonly maxLabelNamesPerSeries: number;
}

/**
 * Thrown when a profile cannot be converted. The converter catches it and records a {@link
 * ProfileRejection}. This class doesn't extend `Error`, because capturing stack traces would
 * dominate the conversion time when many profiles are invalid.
 */
export class RejectedProfile {
  readonly rejection: Rejection;

  constructor(what: RejectionFacts | Rejection) {
    this.rejection = "problem" in what ? rejection(what) : what;
  }
}

/** Creates the rejection of a profile that is invalid regardless of its tenant's limits. */
export function malformed(problem: string, remedy?: string): RejectedProfile {
  return new RejectedProfile({ reason: "malformed_profile", problem, remedy });
}

/**
 * Returns the error for an index that is out of range.
 *
 * @param from - the kind of entry that the index refers to, such as "link".
 * @param table - the table's name in the OTLP protocol, such as "link_table".
 */
export function indexOutOfRange(
  from: string,
  index: number,
  { table, count }: { readonly table: string; readonly count: number },
): RejectedProfile {
  const text = index === OUT_OF_RANGE ? "negative or larger than 32 bits" : String(index);
  return malformed(
    `${from} index is out of range: it is ${text}, but ${table} has ${count} entries (counted from 0, which means "none")`,
  );
}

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
