import type { ExactColumn } from "@hearth/columns";
import type { Labels } from "@hearth/labels";
import type { Symbols } from "@hearth/symbols";

/**
 * The decoded profiles of one service in columnar form. Distributors send profiles to segment
 * writers in this form, and merges operate on it too.
 *
 * A pushed profile can have several sample types, and its samples can have different labels. Each
 * combination of sample type and label set becomes one row, whose samples are stored contiguously.
 */
export interface ProfileColumns extends ProfileRows {
  readonly samples: SampleColumns;
  /** The symbols that the samples refer to. Unused symbols may be present too. */
  readonly symbols: Symbols;
}

/** The part of profile columns that says which profiles there are, and what their totals are. */
export interface ProfileRows {
  readonly series: readonly Series[];
  readonly rows: RowColumns;
}

/** A series, identified by its full set of labels, including the profile type. */
export interface Series {
  /** All labels, including `__profile_type__` and the like, in the order of `storedLabels`. */
  readonly labels: Labels;
  /** Unsigned 64-bit xxHash64 of the labels. */
  readonly fingerprint: bigint;
}

/**
 * The columns that have one entry per row. Rows with the same series, time and profile ID are
 * duplicates, and a merge keeps only one of them.
 */
export interface RowColumns {
  readonly count: number;
  /** Each row's series, as an index into `ProfileColumns.series`. */
  readonly series: Uint32Array;
  /** The time in whole Unix milliseconds. `timeRestNanos` has the rest, from 0 to 999,999. */
  readonly timeMs: Float64Array;
  readonly timeRestNanos: Uint32Array;
  /** Each row's 16-byte profile ID, which is derived from the profile's content. */
  readonly profileId: Uint8Array;
  /** The sum of each row's sample values. */
  readonly total: ExactColumn;
  /**
   * The part of the total in which threads waited for work. It is 0 or absent unless the profile
   * type measures waiting, and may be rounded above 2^53.
   */
  readonly idle?: Float64Array | undefined;
  /**
   * Offsets into the sample columns, with `count + 1` entries. The samples of row `i` are in the
   * range `[firstSample[i], firstSample[i + 1])`.
   */
  readonly firstSample: Uint32Array;
  /** Sampling period in units of the period type; 0 if unknown. */
  readonly period: Float64Array;
  readonly durationNanos: Float64Array;
  /**
   * Tells which rows arrived as the same series, before sample labels split it. See `sender.ts`. It
   * is 0 or absent where that is unknown, and in rows that were summed over time.
   */
  readonly sender?: Uint32Array | undefined;
  /** Absent if no row is a sum of several profiles. */
  readonly summed?: SummedCounts;
  /**
   * Only rows that were summed over time have the time of their first profile. Their `timeMs` is
   * that of the last one, and their duration is the sum of the times that the profiles cover.
   */
  readonly firstTimeMs?: Float64Array;
}

/** How many profiles each row stands for. Use `ProfileCounter` to count them. */
export interface SummedCounts {
  /** The number of profiles that contributed to the row, at least 1. */
  readonly rowProfiles: Uint32Array;
  /**
   * The number of distinct profiles in the row's set, which is all rows with the same profile type
   * and profile ID.
   */
  readonly setProfiles: Uint32Array;
}

export interface SampleColumns {
  readonly count: number;
  /** Each sample's index into `symbols.stacktraces`, or 0 if its stack is empty. */
  readonly stacktrace: Uint32Array;
  /** Each sample's value, which is always greater than 0. */
  readonly value: ExactColumn;
  /**
   * Each sample's 8-byte span ID, decoded from the hex string that the client sent. Samples without
   * a span have an all-zero ID. The column is undefined if no sample has a span.
   */
  readonly spanId: Uint8Array | undefined;
  /** Each sample's 16-byte trace ID, or zeros. Undefined if no sample has a trace ID. */
  readonly traceId: Uint8Array | undefined;
}

/** Compares the span or trace IDs of samples `a` and `b`. Each ID has `width` bytes. */
export function areIdsEqual(bytes: Uint8Array | undefined, width: number, a: number, b: number): boolean {
  if (bytes === undefined) return true;
  for (let i = 0; i < width; i++) if (bytes[width * a + i] !== bytes[width * b + i]) return false;
  return true;
}

/** Copies the span or trace IDs of some samples into a new column. Each ID has `width` bytes. */
export function selectIds(
  bytes: Uint8Array | undefined,
  width: number,
  samples: Uint32Array,
): Uint8Array | undefined {
  if (bytes === undefined) return undefined;
  const picked = new Uint8Array(width * samples.length);
  for (const [index, sample] of samples.entries())
    picked.set(bytes.subarray(width * sample, width * (sample + 1)), width * index);
  return picked;
}

/** The samples of some rows of a dataset (one service's data in a block). */
export interface SamplePage {
  /** All rows of the dataset. `firstSample` indexes `samples`, but only for the selected rows. */
  readonly rows: RowColumns;
  /** The rows whose samples are in this page, in ascending order. */
  readonly selected: Uint32Array;
  readonly samples: SampleColumns;
}

/** Orders two rows by time and profile ID. The result is 0 for rows of the same profile. */
export function compareProfiles({ timeMs, profileId }: RowColumns, a: number, b: number): number {
  let order = timeMs[a]! - timeMs[b]!;
  for (let i = 0; i < 16 && order === 0; i++) order = profileId[a * 16 + i]! - profileId[b * 16 + i]!;
  return order;
}
