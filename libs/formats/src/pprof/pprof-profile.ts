import type { ExactColumn } from "@hearth/columns";

/** The placeholder that we store when a profile refers to an ID that does not exist. */
export const UNKNOWN = 0xff_ff_ff_ff;

/**
 * A decoded pprof profile (`google.v1.Profile`) in columnar form. Only the protobuf encoding has
 * been validated, so the content may still be invalid.
 *
 * Mappings, functions and locations are numbered from 1 in the order they were received, and entry
 * 0 of each table is empty. References use these entry numbers instead of the original IDs. A
 * reference to ID 0 stays 0, and a reference to a nonexistent ID becomes `UNKNOWN`. If several
 * entries have the same ID, a reference may resolve to any of them (see `repeatedId`).
 *
 * String indexes are unchanged and may be out of range, except that an index becomes `UNKNOWN` if
 * it is negative or does not fit in 32 bits.
 */
export interface PprofProfile {
  /** The original encoded profile. The offsets in `strings` point into these bytes. */
  readonly bytes: Uint8Array;
  readonly strings: PprofStrings;
  readonly sampleTypes: readonly PprofValueType[];
  readonly samples: PprofSamples;
  readonly labels: PprofLabels;
  readonly mappings: PprofMappings;
  readonly locations: PprofLocations;
  readonly lines: PprofLines;
  readonly functions: PprofFunctions;
  readonly periodType: PprofValueType | undefined;
  readonly period: bigint;
  readonly timeNanos: bigint;
  readonly durationNanos: bigint;
  /** The profile's comments, as indexes into {@link strings}. */
  readonly comments: Uint32Array;
  /** The name of the default sample type, as an index into {@link strings}. */
  readonly defaultSampleType: number;
  /** The pattern for frames to drop, as an index into {@link strings}. */
  readonly dropFrames: number;
  /** The pattern for frames to keep, as an index into {@link strings}. */
  readonly keepFrames: number;
}

/**
 * A profile's string table. String `i` occupies the byte range `[start[i], end[i])` of the encoded
 * profile. Strings are not guaranteed to be valid UTF-8.
 */
export interface PprofStrings {
  readonly count: number;
  readonly start: Uint32Array;
  readonly end: Uint32Array;
}

/** A value type, such as `cpu`, and its unit. Both are indexes into the string table. */
export interface PprofValueType {
  readonly type: number;
  readonly unit: number;
}

/**
 * A profile's samples, with their locations, values and labels stored in flat arrays. The locations
 * of sample `i` end at `locationEnd[i]` and start where the previous sample's locations end.
 * `valueEnd` and `labelEnd` work the same way.
 */
export interface PprofSamples {
  readonly count: number;
  readonly locationEnd: Uint32Array;
  /** The location numbers of all samples. Each sample's stack is listed leaf first. */
  readonly location: Uint32Array;
  readonly valueEnd: Uint32Array;
  /** The exact values of all samples. A value is negative if its `low` part is negative. */
  readonly value: ExactColumn;
  /** For each sample, the offset at which its labels end in `PprofProfile.labels`. */
  readonly labelEnd: Uint32Array;
}

/** The labels of all samples. A label's value is a string if `text` is nonzero, else a number. */
export interface PprofLabels {
  readonly count: number;
  /** Each label's name, as an index into the string table. */
  readonly key: Uint32Array;
  /** Each label's string value, as an index into the string table. */
  readonly text: Uint32Array;
  readonly number: ExactColumn;
  /** The unit of each label's numeric value, as an index into the string table. */
  readonly numberUnit: Uint32Array;
}

/** A profile's mapping table. Entry 0 is an empty placeholder, and is included in `count`. */
export interface PprofMappings {
  readonly count: number;
  readonly startLow: Uint32Array;
  readonly startHigh: Uint32Array | undefined;
  readonly limitLow: Uint32Array;
  readonly limitHigh: Uint32Array | undefined;
  readonly offsetLow: Uint32Array;
  readonly offsetHigh: Uint32Array | undefined;
  /** Each binary's file name, as an index into the string table. */
  readonly filename: Uint32Array;
  /** Each binary's build ID, as an index into the string table. */
  readonly buildId: Uint32Array;
  /**
   * A bit mask for each mapping: 1 = has_functions, 2 = has_filenames, 4 = has_line_numbers, 8 =
   * has_inline_frames.
   */
  readonly flags: Uint32Array;
  /** The first ID that several mappings have, if any. References to it are ambiguous. */
  readonly repeatedId: bigint | undefined;
}

/** A profile's location table. Entry 0 is an empty placeholder, and is included in `count`. */
export interface PprofLocations {
  readonly count: number;
  /** Each location's mapping, as an index into the mapping table. */
  readonly mapping: Uint32Array;
  readonly addressLow: Uint32Array;
  readonly addressHigh: Uint32Array | undefined;
  /**
   * Offsets into the line table, with `count + 1` entries. The lines of location `i` are in the
   * range `[firstLine[i], firstLine[i + 1])`, with the innermost call first.
   */
  readonly firstLine: Uint32Array;
  readonly isFolded: Uint32Array;
  /** Whether any location has a missing or zero ID. Samples cannot refer to such a location. */
  readonly hasZeroId: boolean;
  /** The first ID that several locations have, if any. References to it are ambiguous. */
  readonly repeatedId: bigint | undefined;
}

export interface PprofLines {
  readonly count: number;
  /** Each line's function, as an index into the function table. */
  readonly functionIndex: Uint32Array;
  /**
   * The source line numbers, clamped to signed 32-bit integers. Because the array is unsigned, you
   * must apply `| 0` to recover the sign.
   */
  readonly line: Uint32Array;
}

/** A profile's function table. Entry 0 is an empty placeholder, and is included in `count`. */
export interface PprofFunctions {
  readonly count: number;
  /** `name`, `systemName` and `filename` hold indexes into the string table. */
  readonly name: Uint32Array;
  readonly systemName: Uint32Array;
  readonly filename: Uint32Array;
  /**
   * The line on which each function starts, clamped to a signed 32-bit integer. The array is
   * unsigned, so apply `| 0` to recover the sign.
   */
  readonly startLine: Uint32Array;
  /** Whether any function has a missing or zero ID. Locations cannot refer to such a function. */
  readonly hasZeroId: boolean;
  /** The first ID that several functions have, if any. References to it are ambiguous. */
  readonly repeatedId: bigint | undefined;
}
