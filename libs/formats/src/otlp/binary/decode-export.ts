import { bytesTag, fixedTag, numberTag, WireReader } from "@hearth/columns/protobuf";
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
import { Uint32List } from "../export/uint32-list.ts";
import { readDictionary, readKeyValue, readText } from "./dictionary-decoder.ts";
import { detectSampleLayout, readSample } from "./sample-decoder.ts";

/**
 * Decodes an uncompressed `ExportProfilesServiceRequest` from OTLP 1.8 or later.
 *
 * Decoding takes two passes, because the field layout of samples varies between versions and can
 * only be detected once all tables have been read. The first pass reads the tables and records
 * where each sample is, and the second pass decodes the samples.
 *
 * @throws {InvalidArgumentError} if the message is invalid, uses a layout from before OTLP 1.8, or
 *   exceeds the limits.
 */
export function decodeOtlpExport(bytes: Uint8Array, limits: OtlpLimits = DEFAULT_OTLP_LIMITS): OtlpExport {
  return new ExportDecoder(new WireReader(bytes, { subject: "otlp export", ...limits })).decode();
}

class ExportDecoder {
  readonly #reader: WireReader;
  readonly #tables = new DictionaryBuilder();
  readonly #resources: OtlpResource[] = [];
  readonly #sampleStart = new Uint32List();
  readonly #sampleEnd = new Uint32List();

  constructor(reader: WireReader) {
    this.#reader = reader;
  }

  decode(): OtlpExport {
    const reader = this.#reader;
    const end = reader.bytes.length;
    while (reader.position < end) {
      const tag = reader.uint32();
      if (tag === bytesTag(1)) this.#resources.push(this.#readResource(reader.nestedEnd(end)));
      else if (tag === bytesTag(2)) readDictionary(reader, reader.nestedEnd(end), this.#tables);
      else reader.skip(tag, end);
    }
    reader.closeAt(end);
    const dictionary = this.#tables.build();
    requireDictionary(this.#resources, dictionary);
    const samples = this.#readSamples();
    return { resources: this.#resources, dictionary, samples: samples.build() };
  }

  #readSamples(): SamplesBuilder {
    const reader = this.#reader;
    const ranges = { start: this.#sampleStart.build(), end: this.#sampleEnd.build() };
    const layout = detectSampleLayout(reader, ranges, {
      attributeCount: this.#tables.attributes.length,
      linkCount: this.#tables.links.length,
    });
    const samples = new SamplesBuilder();
    for (let i = 0; i < ranges.start.length; i++) {
      reader.position = ranges.start[i]!;
      readSample(reader, ranges.end[i]!, layout, samples);
    }
    return samples;
  }

  #readResource(end: number): OtlpResource {
    const reader = this.#reader;
    reader.countEntry();
    let attributes: readonly OtlpAttribute[] = [];
    const scopes: OtlpScope[] = [];
    while (reader.position < end) {
      const tag = reader.uint32();
      if (tag === bytesTag(1)) ({ attributes } = this.#readResourceOrScope(reader.nestedEnd(end), 1));
      else if (tag === bytesTag(2)) scopes.push(this.#readScope(reader.nestedEnd(end)));
      else reader.skip(tag, end);
    }
    reader.closeAt(end);
    return { attributes, scopes };
  }

  /** Decodes a resource, whose attributes are field 1, or a scope, whose attributes are field 3. */
  #readResourceOrScope(end: number, field: number): Pick<OtlpScope, "name" | "attributes"> {
    const reader = this.#reader;
    let name = "";
    const attributes: OtlpAttribute[] = [];
    while (reader.position < end) {
      const tag = reader.uint32();
      if (tag === bytesTag(field)) {
        reader.countEntry();
        attributes.push(readKeyValue(reader, reader.nestedEnd(end)));
      } else if (tag === bytesTag(1)) name = readText(reader, end);
      else reader.skip(tag, end);
    }
    reader.closeAt(end);
    return { name, attributes };
  }

  #readScope(end: number): OtlpScope {
    const reader = this.#reader;
    reader.countEntry();
    let scope: Omit<OtlpScope, "profiles"> = { name: "", attributes: [] };
    const profiles: OtlpProfile[] = [];
    while (reader.position < end) {
      const tag = reader.uint32();
      if (tag === bytesTag(1)) scope = this.#readResourceOrScope(reader.nestedEnd(end), 3);
      else if (tag === bytesTag(2)) profiles.push(this.#readProfile(reader.nestedEnd(end)));
      else reader.skip(tag, end);
    }
    reader.closeAt(end);
    return { ...scope, profiles };
  }

  #readProfile(end: number): OtlpProfile {
    const reader = this.#reader;
    reader.countEntry();
    const profile = {
      sampleType: undefined as OtlpValueType | undefined,
      periodType: undefined as OtlpValueType | undefined,
      period: 0n,
      timeUnixNanos: 0n,
      durationNanos: 0n,
      id: undefined as string | undefined,
      originalPayloadBytes: 0,
      originalPayloadFormat: "",
      firstSample: this.#sampleStart.count,
      endSample: 0,
    };
    while (reader.position < end) {
      const tag = reader.uint32();
      switch (tag) {
        case bytesTag(1):
          profile.sampleType = this.#readValueType(reader.nestedEnd(end));
          break;
        case bytesTag(2):
          this.#recordSample(reader.nestedEnd(end));
          break;
        case fixedTag(3):
          profile.timeUnixNanos = reader.fixed64Value();
          break;
        case numberTag(4):
          profile.durationNanos = reader.uint64();
          break;
        case bytesTag(5):
          profile.periodType = this.#readValueType(reader.nestedEnd(end));
          break;
        case numberTag(6):
          profile.period = reader.int64();
          break;
        case bytesTag(7): {
          const idEnd = reader.nestedEnd(end);
          profile.id = profileIdText(reader.bytes.subarray(reader.position, idEnd));
          reader.position = idEnd;
          break;
        }
        case bytesTag(9):
          profile.originalPayloadFormat = readText(reader, end);
          break;
        case bytesTag(10): {
          const payloadEnd = reader.nestedEnd(end);
          profile.originalPayloadBytes = payloadEnd - reader.position;
          reader.position = payloadEnd;
          break;
        }
        default:
          this.#rejectOlderLayouts(tag);
          reader.skip(tag, end);
      }
    }
    reader.closeAt(end);
    profile.endSample = this.#sampleStart.count;
    return profile;
  }

  /**
   * Throws if the tag shows that the profile comes from OTLP 1.7 or earlier. We recognize those
   * versions by the wire types of fields 3, 5 and 6, which used to hold a list, the duration and
   * the period type.
   */
  #rejectOlderLayouts(tag: number): void {
    if (tag !== bytesTag(3) && tag !== numberTag(5) && tag !== bytesTag(6)) return;
    throw unsupportedLayout("OTLP 1.7 or earlier");
  }

  #recordSample(end: number): void {
    this.#reader.countEntry();
    this.#sampleStart.append(this.#reader.position);
    this.#sampleEnd.append(end);
    this.#reader.position = end;
  }

  #readValueType(end: number): OtlpValueType {
    const reader = this.#reader;
    let type = 0;
    let unit = 0;
    while (reader.position < end) {
      const tag = reader.uint32();
      if (tag === numberTag(1)) type = reader.uint32();
      else if (tag === numberTag(2)) unit = reader.uint32();
      else reader.skip(tag, end);
    }
    reader.closeAt(end);
    return { type, unit };
  }
}
