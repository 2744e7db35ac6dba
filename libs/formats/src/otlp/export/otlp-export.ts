import { SATURATED } from "@hearth/columns/protobuf";
import { RejectedError } from "@hearth/errors";
import { scaledLimit } from "@hearth/runtime/scaled-limit";

/**
 * A decoded OTLP profile export in columnar form. All encodings and OTLP versions are decoded to
 * this structure. Table indexes have not been validated yet and may be out of range. Any index that
 * is negative or does not fit in 32 bits is stored as {@link OUT_OF_RANGE}.
 */
export interface OtlpExport {
  readonly resources: readonly OtlpResource[];
  readonly dictionary: OtlpDictionary;
  /** Samples of all profiles, in order. */
  readonly samples: OtlpSamples;
}

/**
 * The value that is stored in place of a negative or oversized index. The value lies past the end
 * of any table, so it always fails the range check.
 */
export const OUT_OF_RANGE = SATURATED;

/** Limits on the content of an export, in addition to the limit on the request's size. */
export interface OtlpLimits {
  /** Limit on the total number of table entries, profiles and samples. */
  readonly maxEntryCount: number;
  /** Limit on the elements of all index lists, such as the locations of each stack. */
  readonly maxListedCount: number;
}

/**
 * The default limits. They are far above what a profiler that covers a whole machine sends in a
 * minute. An export that reaches both limits takes about 500 MB of memory to convert.
 */
export const DEFAULT_OTLP_LIMITS: OtlpLimits = {
  maxEntryCount: scaledLimit(2_000_000),
  maxListedCount: scaledLimit(16_000_000),
};

export interface OtlpResource {
  readonly attributes: readonly OtlpAttribute[];
  readonly scopes: readonly OtlpScope[];
}

export interface OtlpScope {
  /** The name of the library that made the profiles. */
  readonly name: string;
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
  /** The size of the profile's `original_payload`, which we don't decode, or 0 without one. */
  readonly originalPayloadBytes: number;
  /** The `original_payload_format`, such as `jfr`, or an empty string if there is none. */
  readonly originalPayloadFormat: string;
  /** This profile has the range `[firstSample, endSample)` of the export's `samples`. */
  readonly firstSample: number;
  readonly endSample: number;
}

/** A value type, such as `cpu`, and its unit. Both are indexes into the string table. */
export interface OtlpValueType {
  readonly type: number;
  readonly unit: number;
}

export interface OtlpSamples {
  readonly count: number;
  readonly stack: Uint32Array;
  readonly link: Uint32Array;
  /**
   * Offsets into `attribute`, with `count + 1` entries. The attributes of sample `i` are in the
   * range `[firstAttribute[i], firstAttribute[i + 1])`.
   */
  readonly firstAttribute: Uint32Array;
  readonly attribute: Uint32Array;
  readonly valueCount: Uint32Array;
  /**
   * The sum of each sample's values. If a sum is too large to be exact as a double, its entry is
   * NaN and the sum is stored in `wideValue`.
   */
  readonly value: Float64Array;
  /** The sums that are too large for `value` (2^53 or more), keyed by sample index. */
  readonly wideValue: ReadonlyMap<number, bigint>;
  readonly timestampCount: Uint32Array;
}

export interface OtlpAttribute {
  readonly key: string;
  /** The key as an index into the string table. This field is used only if `key` is empty. */
  readonly keyIndex: number;
  readonly value: OtlpAttributeValue;
}

/**
 * An attribute's value, given either as a string or as an index into the string table. It is
 * `undefined` if the value's type cannot be used in a label.
 */
export type OtlpAttributeValue = string | number | undefined;

/**
 * The lookup tables that all profiles in an export share. Entry 0 of each table, if present, should
 * be an empty placeholder (see `first-entries.ts`).
 */
export interface OtlpDictionary {
  readonly strings: OtlpStrings;
  readonly mappings: OtlpMappings;
  readonly locations: OtlpLocations;
  readonly functions: OtlpFunctions;
  readonly links: readonly OtlpLink[];
  readonly attributes: readonly OtlpAttribute[];
  readonly stacks: OtlpStacks;
}

/** An export's string table. String `i` is the UTF-8 in `bytes[offsets[i], offsets[i + 1])`. */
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
  /**
   * The offset of each location's first line. The lines of location `i` occupy the range
   * `[firstLine[i], firstLine[i + 1])`, with the innermost call first.
   */
  readonly firstLine: Uint32Array;
  readonly lineFunction: Uint32Array;
  /** The source line numbers, clamped to signed 32-bit integers. */
  readonly line: Int32Array;
}

export interface OtlpFunctions {
  readonly count: number;
  readonly name: Uint32Array;
  readonly systemName: Uint32Array;
  readonly filename: Uint32Array;
  /** The line on which each function starts, clamped to a signed 32-bit integer. */
  readonly startLine: Int32Array;
}

/**
 * A link from a sample to a trace span. The IDs have not been validated yet. A valid trace ID is 16
 * bytes long, and a valid span ID is 8 bytes long.
 */
export interface OtlpLink {
  readonly traceId: Uint8Array;
  readonly spanId: Uint8Array;
}

/**
 * An export's stack table. The locations of stack `i` are stored leaf first in `location`, in the
 * range `[firstLocation[i], firstLocation[i + 1])`.
 */
export interface OtlpStacks {
  readonly count: number;
  readonly firstLocation: Uint32Array;
  readonly location: Uint32Array;
}

/**
 * Converts a `profile_id` to hex. Returns `undefined` if the ID is all zeros or is not 16 bytes
 * long, because OTLP treats such IDs as absent.
 */
export function profileIdText(id: Uint8Array): string | undefined {
  return id.length === 16 && id.some((byte) => byte !== 0) ? Buffer.from(id).toString("hex") : undefined;
}

const SUPPORTED_LAYOUT =
  "OTLP 1.10 or later (OpenTelemetry Collector 0.148) is recommended, and 1.8 (Collector 0.136) is the minimum; async-profiler must be 4.3 or later";

/**
 * Creates the error for an export from an OTLP version that is too old. The message says which
 * version the sender should upgrade to.
 */
export function unsupportedLayout(found: string): RejectedError {
  return new RejectedError({
    reason: "invalid_request",
    problem: `otlp export has the layout of ${found}, which is not supported`,
    remedy: `update the sender: ${SUPPORTED_LAYOUT}`,
  });
}

/**
 * Checks that the export has a non-empty dictionary if it contains any profiles.
 *
 * @throws {RejectedError} if the dictionary is missing or empty.
 */
export function requireDictionary(resources: readonly OtlpResource[], dictionary: OtlpDictionary): void {
  const profiles = resources.flatMap(({ scopes }) => scopes.flatMap((scope) => scope.profiles));
  // A profile that consists only of an `original_payload` doesn't need a dictionary. We let such a
  // profile pass here, so that the converter can reject it with a more accurate error message.
  if (profiles.every((profile) => hasOnlyPayload(profile)) || hasEntries(dictionary)) return;
  throw new RejectedError({
    reason: "invalid_request",
    problem: "otlp export has profiles, but its dictionary is missing or empty",
    remedy:
      "make sure that the sender and any relays " +
      `include the field "dictionary", which has the strings and stacks. Senders without this field need an update: ${SUPPORTED_LAYOUT}`,
  });
}

/** Returns whether a profile has no samples, only an `original_payload`, which we don't decode. */
export function hasOnlyPayload({ originalPayloadBytes, firstSample, endSample }: OtlpProfile): boolean {
  return originalPayloadBytes > 0 && firstSample === endSample;
}

function hasEntries({ strings, stacks, attributes, ...others }: OtlpDictionary): boolean {
  const { mappings, locations, functions, links } = others;
  const counts = [strings, stacks, mappings, locations, functions].map(({ count }) => count);
  return [...counts, attributes.length, links.length].some((count) => count > 0);
}
