import { SATURATED } from "@hearth/protobuf-wire";

/**
 * An OTLP export of profiles in columns, independent of its encoding and layout. Only the encoding
 * has been checked: indexes are as received and may be out of range. Indexes that are negative or
 * do not fit in 32 bits are {@link OUT_OF_RANGE}.
 */
export interface OtlpExport {
  readonly resources: readonly OtlpResource[];
  readonly dictionary: OtlpDictionary;
  /** Samples of all profiles, in order. */
  readonly samples: OtlpSamples;
}

/** Replaces invalid indexes. No table is that long. */
export const OUT_OF_RANGE = SATURATED;

/** Limits of one export, in addition to the size of its body. */
export interface OtlpLimits {
  /** Limit on the total number of table entries, profiles and samples. */
  readonly maxEntryCount: number;
  /**
   * Limit on the total number of list elements, such as the locations of stacks and attributes of
   * samples.
   */
  readonly maxListedCount: number;
}

/**
 * Far above what a node-wide profiler sends in a minute. An export at both limits takes about 500
 * MB to convert.
 */
export const DEFAULT_OTLP_LIMITS: OtlpLimits = { maxEntryCount: 2_000_000, maxListedCount: 16_000_000 };

export interface OtlpResource {
  readonly attributes: readonly OtlpAttribute[];
  readonly scopes: readonly OtlpScope[];
}

export interface OtlpScope {
  readonly attributes: readonly OtlpAttribute[];
  readonly profiles: readonly OtlpProfile[];
}

export interface OtlpProfile {
  readonly sampleType: OtlpValueType | undefined;
  readonly periodType: OtlpValueType | undefined;
  readonly period: bigint;
  readonly timeUnixNanos: bigint;
  readonly durationNanos: bigint;
  /** The `profile_id` in hex, or undefined if the sender did not set a valid ID. */
  readonly id: string | undefined;
  /** Size of the embedded original profile, which is not decoded. 0 if there is none. */
  readonly originalPayloadBytes: number;
  /** The profile has the samples `[firstSample, endSample)` of the export. */
  readonly firstSample: number;
  readonly endSample: number;
}

/** A type and its unit, as string indexes. */
export interface OtlpValueType {
  readonly type: number;
  readonly unit: number;
}

export interface OtlpSamples {
  readonly count: number;
  readonly stack: Uint32Array;
  readonly link: Uint32Array;
  /**
   * Sample `i` has the attributes `attribute[firstAttribute[i], firstAttribute[i + 1])`. The column
   * has `count + 1` entries.
   */
  readonly firstAttribute: Uint32Array;
  readonly attribute: Uint32Array;
  readonly valueCount: Uint32Array;
  /** Sum of the values, or NaN if the sum is in `wideValue`. */
  readonly value: Float64Array;
  /** Sums of at least 2^53, by sample. */
  readonly wideValue: ReadonlyMap<number, bigint>;
  readonly timestampCount: Uint32Array;
}

export interface OtlpAttribute {
  readonly key: string;
  /** String index of the key, used if `key` is empty. */
  readonly keyIndex: number;
  readonly value: OtlpAttributeValue;
}

/** A string, a string index, or `undefined` if the value cannot be a label. */
export type OtlpAttributeValue = string | number | undefined;

/** The tables of an export. Entry 0 of each table is empty, if it exists. */
export interface OtlpDictionary {
  readonly strings: OtlpStrings;
  readonly mappings: OtlpMappings;
  readonly locations: OtlpLocations;
  readonly functions: OtlpFunctions;
  readonly links: readonly OtlpLink[];
  readonly attributes: readonly OtlpAttribute[];
  readonly stacks: OtlpStacks;
}

/** String `i` is the UTF-8 `bytes[offsets[i], offsets[i + 1])`. */
export interface OtlpStrings {
  readonly count: number;
  readonly bytes: Uint8Array;
  readonly offsets: Uint32Array;
}

export interface OtlpMappings {
  readonly count: number;
  readonly startLow: Uint32Array;
  readonly startHigh: Uint32Array;
  readonly limitLow: Uint32Array;
  readonly limitHigh: Uint32Array;
  readonly offsetLow: Uint32Array;
  readonly offsetHigh: Uint32Array;
  readonly filename: Uint32Array;
  readonly firstAttribute: Uint32Array;
  readonly attribute: Uint32Array;
}

export interface OtlpLocations {
  readonly count: number;
  readonly mapping: Uint32Array;
  readonly addressLow: Uint32Array;
  readonly addressHigh: Uint32Array;
  /** Location `i` has the lines `[firstLine[i], firstLine[i + 1])`, innermost call first. */
  readonly firstLine: Uint32Array;
  readonly lineFunction: Uint32Array;
  /** Signed, clamped to 32 bits. */
  readonly line: Int32Array;
}

export interface OtlpFunctions {
  readonly count: number;
  readonly name: Uint32Array;
  readonly systemName: Uint32Array;
  readonly filename: Uint32Array;
  /** Signed, clamped to 32 bits. */
  readonly startLine: Int32Array;
}

/** Ids as received. Valid ones have 16 and 8 bytes. */
export interface OtlpLink {
  readonly traceId: Uint8Array;
  readonly spanId: Uint8Array;
}

/** Stack `i` has the locations `location[firstLocation[i], firstLocation[i + 1])`, leaf first. */
export interface OtlpStacks {
  readonly count: number;
  readonly firstLocation: Uint32Array;
  readonly location: Uint32Array;
}

/**
 * Converts a `profile_id` to hex. OTLP treats an ID as absent unless it has 16 bytes, not all
 * zero.
 */
export function profileIdText(id: Uint8Array): string | undefined {
  return id.length === 16 && id.some((byte) => byte !== 0) ? Buffer.from(id).toString("hex") : undefined;
}
