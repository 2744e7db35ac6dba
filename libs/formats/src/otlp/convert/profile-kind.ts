import { storedTypeName } from "@hearth/labels";
import { knownSampleType } from "@hearth/labels/known-types";
import { MAX_PROFILE_TYPES_BYTES, validateTypeLength, type TypeAndUnit } from "@hearth/profile";
import type { OtlpProfile, OtlpStrings, OtlpValueType } from "../export/otlp-export.ts";
import { asyncProfilerTypes } from "./async-profiler.ts";
import type { AttributeReader } from "./attributes.ts";
import { indexOutOfRange, malformed, RejectedProfile } from "./converted-export.ts";

/** The name of a profile, and what its values measure. */
export interface OtlpProfileKind {
  /** The value of the `__name__` label. It is never empty. */
  readonly name: string;
  readonly sampleType: TypeAndUnit;
  /** The type and unit of the sampling period, or `undefined` if the profile has no period. */
  readonly periodType: TypeAndUnit | undefined;
  /** Whether the sample values are event counts that must be multiplied by the sampling period. */
  readonly isScaledByPeriod: boolean;
  /** Whether a sample may have several values without a timestamp for each, as in off-CPU. */
  readonly hasManyValues: boolean;
}

/** Period types that are used directly as the profile name. */
const NAMES: ReadonlySet<string> = new Set([
  "block",
  "goroutine",
  "memory",
  "mutex",
  "off_cpu",
  "process_cpu",
  "wall",
]);

/** Maps a period type to the name of a profile whose sample type does not imply one. */
const NAME_OF_PERIOD_TYPE: ReadonlyMap<string, string> = new Map([
  ["cpu", "process_cpu"],
  ["space", "memory"],
]);

/**
 * Derives a profile's kind from its sample type and period type. CPU sample counts (`samples:count`
 * with the period type `cpu:nanoseconds`) are converted to CPU time, to match Go's own profiles.
 * The types of async-profiler are translated. Any other profile takes the first name that applies
 * from this list:
 *
 * 1. The period type, if it is a well-known profile name.
 * 2. The well-known name associated with the sample type, or else with the period type.
 * 3. The period type, if there is one.
 * 4. The sample type.
 *
 * @param sampleType - the sample type, whose `type` must not be empty.
 * @param periodType - the period type, or `undefined` if the profile has no period.
 */
export function profileKind(sampleType: TypeAndUnit, periodType: TypeAndUnit | undefined): OtlpProfileKind {
  const translated = asyncProfilerTypes(sampleType, periodType);
  if (translated) return { ...translated, hasManyValues: false };
  if (isCountedCpu(sampleType, periodType)) {
    const cpuTime = { type: "cpu", unit: "nanoseconds" };
    return {
      name: "process_cpu",
      sampleType: cpuTime,
      periodType,
      isScaledByPeriod: true,
      hasManyValues: false,
    };
  }
  return {
    name: nameOf(sampleType.type, periodType?.type ?? ""),
    sampleType,
    periodType,
    isScaledByPeriod: false,
    hasManyValues: sampleType.type === "off_cpu",
  };
}

function isCountedCpu(sampleType: TypeAndUnit, periodType: TypeAndUnit | undefined): boolean {
  return (
    (sampleType.type === "samples" || sampleType.type === "cpu") &&
    sampleType.unit === "count" &&
    periodType?.type === "cpu" &&
    periodType.unit === "nanoseconds"
  );
}

function nameOf(sampleType: string, periodType: string): string {
  if (NAMES.has(periodType)) return periodType;
  const known = knownSampleType(sampleType)?.profileName ?? NAME_OF_PERIOD_TYPE.get(periodType);
  return known ?? (periodType === "" ? sampleType : periodType);
}

const encoder = new TextEncoder();

/**
 * Determines the `OtlpProfileKind` of each profile in an export. It also limits the combined length of
 * the export's distinct profile types to {@link MAX_PROFILE_TYPES_BYTES}.
 */
export class KindReader {
  readonly #strings: OtlpStrings;
  readonly #reader: AttributeReader;
  readonly #profileTypes = new Set<string>();
  /** The kinds that were read so far, keyed by the string indexes of their types. */
  readonly #known = new Map<string, OtlpProfileKind>();
  #sizeBytes = 0;

  constructor(strings: OtlpStrings, reader: AttributeReader) {
    this.#strings = strings;
    this.#reader = reader;
  }

  /**
   * Determines a profile's kind from its sample type and period type.
   *
   * @throws {RejectedProfile} if the sample type is missing, or if either type is too long.
   */
  read(profile: OtlpProfile): OtlpProfileKind {
    const { sampleType, periodType, period } = profile;
    const key = `${sampleType?.type} ${sampleType?.unit} ${periodType?.type} ${periodType?.unit} ${period > 0n}`;
    let kind = this.#known.get(key);
    if (kind === undefined) this.#known.set(key, (kind = this.#readNew(profile)));
    return kind;
  }

  #readNew({ sampleType, periodType, period }: OtlpProfile): OtlpProfileKind {
    const type = sampleType === undefined ? undefined : this.#typeOf("sample_type", sampleType);
    if (type === undefined || type.type === "")
      throw malformed("profile has no sample type", "set sample_type with type_strindex and unit_strindex");
    const hasPeriod = period > 0n && periodType !== undefined;
    const kind = profileKind(
      { ...type, type: storedTypeName(type.type) },
      hasPeriod ? this.#typeOf("period_type", periodType) : undefined,
    );
    this.#count(kind);
    return kind;
  }

  #typeOf(field: string, { type, unit }: OtlpValueType): TypeAndUnit {
    const { count, offsets } = this.#strings;
    const sizeOf = (index: number): number => (offsets[index + 1] ?? 0) - (offsets[index] ?? 0);
    const violation =
      validateTypeLength(`the name of ${field}`, sizeOf(type)) ??
      validateTypeLength(`the unit of ${field}`, sizeOf(unit));
    if (violation !== undefined) throw new RejectedProfile(violation);
    const texts = { type: this.#reader.text(type), unit: this.#reader.text(unit) };
    const table = { table: "string_table", count };
    if (texts.type === undefined) throw indexOutOfRange("type_strindex: string", type, table);
    if (texts.unit === undefined) throw indexOutOfRange("unit_strindex: string", unit, table);
    return { type: texts.type, unit: texts.unit };
  }

  #count({ name, sampleType, periodType }: OtlpProfileKind): void {
    const period = `${periodType?.type ?? ""}:${periodType?.unit ?? ""}`;
    const profileType = `${name}:${sampleType.type}:${sampleType.unit}:${period}`;
    if (this.#profileTypes.has(profileType)) return;
    const sizeBytes = this.#sizeBytes + encoder.encode(profileType).length;
    if (sizeBytes > MAX_PROFILE_TYPES_BYTES)
      throw malformed(
        `the ${this.#profileTypes.size + 1} profile types of the export have ${sizeBytes} bytes in total, ` +
          `and the limit is ${MAX_PROFILE_TYPES_BYTES}`,
        "use attributes for names that vary",
      );
    this.#profileTypes.add(profileType);
    this.#sizeBytes = sizeBytes;
  }
}
