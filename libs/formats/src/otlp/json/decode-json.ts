import { DictionaryBuilder } from "../export/dictionary-builder.ts";
import {
  DEFAULT_OTLP_LIMITS,
  profileIdText,
  requireDictionary,
  unsupportedLayout,
  type OtlpAttribute,
  type OtlpExport,
  type OtlpLimits,
  type OtlpProfile,
  type OtlpResource,
  type OtlpScope,
  type OtlpValueType,
} from "../export/otlp-export.ts";
import { SamplesBuilder } from "../export/samples-builder.ts";
import { EntryCounter, readJsonAttribute, readJsonDictionary } from "./json-dictionary.ts";
import {
  fieldOf,
  idOf,
  indexOf,
  integerOf,
  listOf,
  malformedJson,
  objectOf,
  parseJson,
  textOf,
  type JsonObject,
} from "./json-values.ts";

/**
 * Decodes a JSON export. Accepts both OTLP's JSON format (hex IDs, integer enums, unknown fields
 * ignored) and plain protobuf JSON (base64 IDs). JSON identifies fields by name rather than by
 * number, so the same code handles every version since OTLP 1.8.
 *
 * @throws {InvalidArgumentError} if the message is invalid, uses a layout from before OTLP 1.8, or
 *   exceeds the limits.
 */
export function decodeOtlpExportJson(
  input: string | Uint8Array,
  limits: OtlpLimits = DEFAULT_OTLP_LIMITS,
): OtlpExport {
  const parsed = parseJson(input);
  if (parsed === undefined || parsed === null) throw malformedJson("it is not an object");
  return new JsonExportDecoder(limits).decode(objectOf(parsed, "request"));
}

class JsonExportDecoder {
  readonly #counter: EntryCounter;
  readonly #samples = new SamplesBuilder();

  constructor(limits: OtlpLimits) {
    this.#counter = new EntryCounter(limits);
  }

  decode(request: JsonObject): OtlpExport {
    const tables = new DictionaryBuilder();
    readJsonDictionary(objectOf(fieldOf(request, "dictionary"), "dictionary"), tables, this.#counter);
    const resources = this.#list(request, "resourceProfiles", "resource_profiles").map((resource) =>
      this.#readResource(resource),
    );
    const dictionary = tables.build();
    requireDictionary(resources, dictionary);
    return { resources, dictionary, samples: this.#samples.build() };
  }

  #list(object: JsonObject, ...names: readonly [string, ...string[]]): readonly JsonObject[] {
    return listOf(fieldOf(object, ...names), names[0]).map((entry) => {
      this.#counter.countEntry();
      return objectOf(entry, names[0]);
    });
  }

  #readResource(resource: JsonObject): OtlpResource {
    return {
      attributes: this.#readAttributes(objectOf(fieldOf(resource, "resource"), "resource")),
      scopes: this.#list(resource, "scopeProfiles", "scope_profiles").map((scope) => this.#readScope(scope)),
    };
  }

  #readScope(scope: JsonObject): OtlpScope {
    const library = objectOf(fieldOf(scope, "scope"), "scope");
    return {
      name: textOf(fieldOf(library, "name"), "name"),
      attributes: this.#readAttributes(library),
      profiles: this.#list(scope, "profiles").map((profile) => this.#readProfile(profile)),
    };
  }

  #readAttributes(owner: JsonObject): readonly OtlpAttribute[] {
    return this.#list(owner, "attributes").map((attribute) => readJsonAttribute(attribute));
  }

  #readProfile(profile: JsonObject): OtlpProfile {
    const sampleType = fieldOf(profile, "sampleType", "sample_type");
    const isOld =
      Array.isArray(sampleType) || fieldOf(profile, "locationIndices", "location_indices") !== undefined;
    if (isOld) throw unsupportedLayout("OTLP 1.7 or earlier");
    const firstSample = this.#samples.count;
    for (const sample of this.#list(profile, "samples", "sample")) this.#readSample(sample);
    return {
      sampleType: readValueType(sampleType),
      periodType: readValueType(fieldOf(profile, "periodType", "period_type")),
      period: BigInt.asIntN(64, integerOf(fieldOf(profile, "period"), "period")),
      timeUnixNanos: unsigned(fieldOf(profile, "timeUnixNano", "time_unix_nano"), "timeUnixNano"),
      durationNanos: unsigned(fieldOf(profile, "durationNano", "duration_nano"), "durationNano"),
      id: profileIdText(idOf(fieldOf(profile, "profileId", "profile_id"), "profileId", 16)),
      originalPayloadBytes: Buffer.byteLength(
        textOf(fieldOf(profile, "originalPayload", "original_payload"), "originalPayload"),
        "base64",
      ),
      originalPayloadFormat: textOf(
        fieldOf(profile, "originalPayloadFormat", "original_payload_format"),
        "originalPayloadFormat",
      ),
      firstSample,
      endSample: this.#samples.count,
    };
  }

  #readSample(sample: JsonObject): void {
    const samples = this.#samples;
    samples.stack = indexOf(fieldOf(sample, "stackIndex", "stack_index"), "stackIndex");
    samples.link = indexOf(fieldOf(sample, "linkIndex", "link_index"), "linkIndex");
    for (const index of listOf(
      fieldOf(sample, "attributeIndices", "attribute_indices"),
      "attributeIndices",
    )) {
      this.#counter.countListed();
      samples.addAttribute(indexOf(index, "attributeIndices"));
    }
    for (const value of listOf(fieldOf(sample, "values"), "values")) {
      samples.addValue(toNumberIfSafe(BigInt.asIntN(64, integerOf(value, "values"))));
    }
    const timestamps = fieldOf(sample, "timestampsUnixNano", "timestamps_unix_nano");
    samples.timestampCount = listOf(timestamps, "timestampsUnixNano").length;
    samples.end();
  }
}

function toNumberIfSafe(value: bigint): number | bigint {
  const number = Number(value);
  return Number.isSafeInteger(number) ? number : value;
}

function unsigned(value: unknown, name: string): bigint {
  return BigInt.asUintN(64, integerOf(value, name));
}

function readValueType(value: unknown): OtlpValueType | undefined {
  if (value === undefined) return undefined;
  const object = objectOf(value, "sampleType");
  return {
    type: indexOf(fieldOf(object, "typeStrindex", "type_strindex"), "typeStrindex"),
    unit: indexOf(fieldOf(object, "unitStrindex", "unit_strindex"), "unitStrindex"),
  };
}
