import type { ExactColumn } from "@hearth/exact-integers";

/** Replaces references to ids that do not exist. */
export const UNKNOWN = 0xff_ff_ff_ff;

/**
 * A pprof profile (`google.v1.Profile`) in columns, as received: only the encoding has been
 * checked.
 *
 * Mappings, functions and locations are numbered from 1 in the order received; entry 0 is empty.
 * References by id are replaced by these numbers: 0 for the id 0, `UNKNOWN` for an id that does not
 * exist. If several entries share an id, any of them may be referenced: see `repeatedId`. String
 * indexes are kept as received and may be out of range; those that are negative or do not fit in 32
 * bits are `UNKNOWN`.
 */
export interface PprofProfile {
  /** The encoded profile, which `strings` refers to. */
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
  /** Indexes into {@link strings}. */
  readonly comments: Uint32Array;
  /** Index into {@link strings}. */
  readonly defaultSampleType: number;
  /** Index into {@link strings}. */
  readonly dropFrames: number;
  /** Index into {@link strings}. */
  readonly keepFrames: number;
}

/** String `i` is the bytes `[start[i], end[i])` of the input, which may be invalid UTF-8. */
export interface PprofStrings {
  readonly count: number;
  readonly start: Uint32Array;
  readonly end: Uint32Array;
}

/** A type and its unit, as string indexes. */
export interface PprofValueType {
  readonly type: number;
  readonly unit: number;
}

/**
 * The locations, values and labels of sample `i` end at `…End[i]` and begin where those of the
 * previous sample end.
 */
export interface PprofSamples {
  readonly count: number;
  readonly locationEnd: Uint32Array;
  /** Location numbers, leaf first. */
  readonly location: Uint32Array;
  readonly valueEnd: Uint32Array;
  /** Exact values. The low part carries the sign. */
  readonly value: ExactColumn;
  /** Positions in `PprofProfile.labels`. */
  readonly labelEnd: Uint32Array;
}

/** Labels of samples. A label is a string if `text` is not 0, otherwise a number. */
export interface PprofLabels {
  readonly count: number;
  /** String index. */
  readonly key: Uint32Array;
  /** String index. */
  readonly text: Uint32Array;
  readonly number: ExactColumn;
  /** String index. */
  readonly numberUnit: Uint32Array;
}

/** Entry 0 is empty; `count` includes it. */
export interface PprofMappings {
  readonly count: number;
  readonly startLow: Uint32Array;
  readonly startHigh: Uint32Array | undefined;
  readonly limitLow: Uint32Array;
  readonly limitHigh: Uint32Array | undefined;
  readonly offsetLow: Uint32Array;
  readonly offsetHigh: Uint32Array | undefined;
  /** String index. */
  readonly filename: Uint32Array;
  /** String index. */
  readonly buildId: Uint32Array;
  /** Bits: 1 has_functions, 2 has_filenames, 4 has_line_numbers, 8 has_inline_frames. */
  readonly flags: Uint32Array;
  /** An id that several entries share, which makes references to it ambiguous. */
  readonly repeatedId: bigint | undefined;
}

/** Entry 0 is empty; `count` includes it. */
export interface PprofLocations {
  readonly count: number;
  /** Mapping number. */
  readonly mapping: Uint32Array;
  readonly addressLow: Uint32Array;
  readonly addressHigh: Uint32Array | undefined;
  /**
   * Location `i` has the lines `[firstLine[i], firstLine[i + 1])`, innermost call first. The column
   * has `count + 1` entries.
   */
  readonly firstLine: Uint32Array;
  readonly isFolded: Uint32Array;
  /** Whether an entry has the id 0 or none, so that it cannot be referenced. */
  readonly hasZeroId: boolean;
  /** An id that several entries share, which makes references to it ambiguous. */
  readonly repeatedId: bigint | undefined;
}

export interface PprofLines {
  readonly count: number;
  /** Function number. */
  readonly functionIndex: Uint32Array;
  /** Signed 32-bit numbers, clamped; read them with `| 0`. */
  readonly line: Uint32Array;
}

/** Entry 0 is empty; `count` includes it. */
export interface PprofFunctions {
  readonly count: number;
  /** String indexes. */
  readonly name: Uint32Array;
  readonly systemName: Uint32Array;
  readonly filename: Uint32Array;
  /** Signed 32-bit numbers, clamped; read them with `| 0`. */
  readonly startLine: Uint32Array;
  /** Whether an entry has the id 0 or none, so that it cannot be referenced. */
  readonly hasZeroId: boolean;
  /** An id that several entries share, which makes references to it ambiguous. */
  readonly repeatedId: bigint | undefined;
}
