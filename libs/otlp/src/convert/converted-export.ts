import type { Labels } from "@hearth/labels";
import type { ProfileHead, SampleGroup } from "@hearth/profile";
import type { Symbols } from "@hearth/symbols";
import { OUT_OF_RANGE } from "../otlp-export.ts";

/** A converted export, from which rows are built. */
export interface ConvertedExport {
  /** Profiles in the order of the export, without rejected and empty ones. */
  readonly profiles: readonly ConvertedProfile[];
  /** The converted dictionary, which all profiles share. Most profiles use few of its entries. */
  readonly symbols: Symbols;
  /**
   * The first {@link MAX_REJECTIONS} profiles that cannot be stored, with reasons for
   * `partial_success`.
   */
  readonly rejections: readonly ProfileRejection[];
  readonly counts: ConvertCounts;
}

/** Counts for metrics and logs. */
export interface ConvertCounts {
  readonly receivedProfiles: number;
  /** Profiles that cannot be stored. */
  readonly rejectedProfiles: number;
  readonly receivedSamples: number;
  /** Stack traces that were dropped because their values add up to less than 0. */
  readonly negativeValues: number;
  /** Samples that were dropped because their value is 0. */
  readonly zeroSamples: number;
  /** Samples that were dropped by the tenant's relabeling rules. */
  readonly relabelDroppedSamples: number;
  /** Attributes that were dropped because their label set was full, counted once per label set. */
  readonly trimmedLabels: number;
  /** Stack traces that were truncated to the maximum depth. */
  readonly truncatedStacks: number;
}

/**
 * Applies a tenant's rules to a label set. Returns the new label set, `undefined` if the rules drop
 * its samples, or a refusal.
 */
export type PrepareLabels = (labels: Labels) => Labels | undefined | LabelRefusal;

export interface LabelRefusal {
  /** Label `reason` of the metrics that count discarded profiles. */
  readonly reason: string;
  readonly message: string;
}

/** Maximum number of rejections that are reported individually. All are counted. */
export const MAX_REJECTIONS = 1000;

export interface ConvertedProfile {
  /** Index in the export. */
  readonly index: number;
  readonly head: Omit<ProfileHead, "profileId">;
  /** The `profile_id` that the sender chose, if any. It tells identical profiles apart. */
  readonly uploadId: string | undefined;
  /** Labels of the first group, for messages. */
  readonly labels: Labels;
  /**
   * Identifies the profile in `profileIdOf`, by its samples and the attributes of its resource and
   * scope. It does not depend on the numbering of the dictionary. Identical profiles of one export
   * get different payloads.
   */
  readonly payload: Uint8Array;
  /** One group per distinct label set. Groups may differ in `service_name`. */
  readonly groups: readonly SampleGroup[];
}

export interface ProfileRejection {
  /** Index of the profile in the export. */
  readonly index: number;
  /**
   * Label `reason` of the metrics that count discarded profiles: `malformed_profile`,
   * `samples_limit`, `sample_labels_limit`, or the reason of a {@link LabelRefusal}.
   */
  readonly reason: string;
  readonly message: string;
}

/** The tenant's limits. 0 means no limit. */
export interface ConvertLimits {
  readonly maxSamplesPerProfile: number;
  readonly maxAttributesPerSample: number;
  /** Deeper stacks are truncated to the frames nearest the root. */
  readonly maxStacktraceDepth: number;
  /** Longer strings are truncated at the front. */
  readonly maxSymbolValueLengthBytes: number;
  /** Further attributes are dropped; see {@link ConvertCounts.trimmedLabels}. */
  readonly maxLabelNamesPerSeries: number;
}

/**
 * Thrown when a profile cannot be converted, and turned into a {@link ProfileRejection}. It is not
 * an `Error`, because capturing stack traces would dominate the cost when many profiles are
 * invalid.
 */
export class RejectedProfile {
  readonly message: string;
  readonly reason: string;

  constructor(message: string, reason = "malformed_profile") {
    this.message = message;
    this.reason = reason;
  }
}

/**
 * Returns the error for an index that is out of range.
 *
 * @param from - kind of entry that the index refers to.
 * @param table - name of the table in the protocol.
 */
export function indexOutOfRange(
  from: string,
  index: number,
  { table, count }: { readonly table: string; readonly count: number },
): RejectedProfile {
  const shown = index === OUT_OF_RANGE ? "negative or larger than 32 bits" : String(index);
  return new RejectedProfile(
    `${from} index is out of range: it is ${shown}, but ${table} has ${count} entries (counted from 0, which means "none")`,
  );
}
