import type { Label, LabelLimits, Labels } from "@hearth/labels";

/** One profile of a push, as the client sent it. */
export interface PushedProfile {
  /** Labels of the series, in any order. */
  readonly labels: readonly Label[];
  /** A pprof profile, compressed with gzip or not. */
  readonly body: Uint8Array;
  /** Whether the request had `Content-Encoding: gzip`. The content may be compressed once more. */
  readonly hasGzipEncoding?: boolean;
  /** ID that the client gave the profile. See {@link uploadIdOf}. */
  readonly id?: string;
  /** Set for profiles sent to `/ingest`. */
  readonly ingest?: IngestHints;
}

/** A pushed profile with the limits of its tenant: plain data for a worker thread. */
export interface PrepareInput extends PushedProfile {
  readonly tenant: string;
  readonly nowNanos: bigint;
  readonly limits: PrepareLimits;
}

/** Limits of a tenant. 0 means no limit, except in `labels` and for `maxSessionsPerSeries`. */
export interface PrepareLimits {
  readonly labels: LabelLimits;
  readonly disableLabelSanitization: boolean;
  /** 0 removes session IDs. */
  readonly maxSessionsPerSeries: number;
  readonly maxProfileSizeBytes: number;
  readonly maxProfileStacktraceSamples: number;
  readonly maxProfileStacktraceSampleLabels: number;
  readonly maxProfileStacktraceDepth: number;
  readonly maxProfileSymbolValueLengthBytes: number;
  readonly rejectOlderThanMs: number;
  readonly rejectNewerThanMs: number;
  /**
   * Whether the default relabeling rules apply, one of which renames sample types: see
   * `SeriesLabelRules`.
   */
  readonly renameWallCpu: boolean;
}

/** Parameters of `/ingest` that affect how a profile is prepared. */
export interface IngestHints {
  readonly spyName: string;
  /** Parameter `from`. Replaces a missing time. */
  readonly fromNanos: bigint;
  /** Part `sample_type_config` of the form, by sample type. */
  readonly sampleTypeConfig?: ReadonlyMap<string, { readonly displayName?: string }>;
}

/** Applies relabeling rules to a label set. Returns undefined if they drop it. */
export type Relabel = (labels: Labels) => Labels | undefined;

/**
 * The compiled relabeling rules of a tenant. A function is undefined if there are no rules for it.
 */
export interface Relabeling {
  readonly series?: Relabel | undefined;
  /**
   * Relabels the labels of the series plus `__type__` and `__unit__`. If it drops them, that sample
   * type is not stored.
   */
  readonly sampleType?: Relabel | undefined;
}

/**
 * Returns the ID by which a retry is recognized. Empty IDs and all-zero UUIDs do not count, since
 * clients that send them give every profile the same one.
 */
export function uploadIdOf({ id = "" }: Pick<PushedProfile, "id">): string | undefined {
  return /[^0-]/.test(id) ? id : undefined;
}
