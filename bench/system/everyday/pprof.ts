// Reads the recordings and encodes the profiles drawn from them. A run encodes thousands of
// profiles, so that direction uses `WireWriter` instead of generated messages.
import { fromBinary } from "@bufbuild/protobuf";
import { WireWriter } from "@hearth/columns/protobuf";
import {
  FunctionSchema,
  LineSchema,
  LocationSchema,
  MappingSchema,
  ProfileSchema,
  SampleSchema,
  ValueTypeSchema,
} from "@hearth/proto/google/v1";

const PROFILE = ProfileSchema.field;

interface SourceFunction {
  readonly name: string;
  readonly file: string;
  readonly startLine: number;
}

/** All stacks of a recording share these objects, so they can be compared by identity. */
export interface Location {
  readonly address: number;
  readonly lines: readonly { readonly source: SourceFunction; readonly line: number }[];
}

/** The leaf comes first. */
export type Stack = readonly Location[];

export interface Sample {
  readonly stack: Stack;
  readonly values: readonly number[];
}

type ValueType = readonly [type: string, unit: string];

export interface ProfileTypes {
  readonly sampleTypes: readonly ValueType[];
  readonly periodType: ValueType;
  readonly period: number;
}

export interface Profile extends ProfileTypes {
  readonly durationMs: number;
  readonly binary: string;
  readonly buildId: string;
  readonly samples: readonly Sample[];
}

/** Returns the samples of an uncompressed pprof. */
export function decodeSamples(bytes: Uint8Array): Sample[] {
  const profile = fromBinary(ProfileSchema, bytes);
  const textAt = (index: bigint): string => profile.stringTable[Number(index)]!;
  const functions = new Map<bigint, SourceFunction>();
  for (const { id, name, filename, startLine } of profile.function) {
    functions.set(id, { name: textAt(name), file: textAt(filename), startLine: Number(startLine) });
  }
  const locations = new Map<bigint, Location>();
  for (const location of profile.location) {
    const lines = location.line.map(({ functionId, line }) => ({
      source: functions.get(functionId)!,
      line: Number(line),
    }));
    locations.set(location.id, { address: Number(location.address), lines });
  }
  return profile.sample.map(({ locationId, value }) => ({
    stack: locationId.map((id) => locations.get(id)!),
    values: value.map(Number),
  }));
}

/** Returns an uncompressed pprof without a timestamp. Each string passes through `rename`. */
export function encodeProfile(profile: Profile, rename: (text: string) => string): Uint8Array {
  return new Encoder().encode(profile, rename);
}

/** Numbers its entries from 1, in the order of their first use. */
class Table<T> {
  readonly ids = new Map<T, number>();

  idOf(entry: T): number {
    return this.ids.get(entry) ?? this.ids.set(entry, this.ids.size + 1).size;
  }
}

const MAPPING_ID = 1;

class Encoder {
  readonly #out = new WireWriter(256 * 1024);
  readonly #locations = new Table<Location>();
  readonly #functions = new Table<SourceFunction>();
  readonly #strings = new Table<string>();

  encode(profile: Profile, rename: (text: string) => string): Uint8Array {
    const out = this.#out;
    for (const type of profile.sampleTypes) this.#valueType(PROFILE.sampleType.number, type);
    this.#valueType(PROFILE.periodType.number, profile.periodType);
    out.number(PROFILE.period.number, profile.period);
    out.number(PROFILE.durationNanos.number, profile.durationMs * 1e6);
    // Each table is complete once everything before it has been written.
    for (const sample of profile.samples) this.#sample(sample);
    this.#mapping(profile);
    for (const [location, id] of this.#locations.ids) this.#location(location, id);
    for (const [source, id] of this.#functions.ids) this.#function(source, id);
    // The string at index 0 must be empty.
    out.bytes(PROFILE.stringTable.number, new Uint8Array(0));
    for (const text of this.#strings.ids.keys()) out.string(PROFILE.stringTable.number, rename(text));
    return out.finish();
  }

  #valueType(field: number, [type, unit]: ValueType): void {
    const start = this.#out.begin(field);
    this.#string(ValueTypeSchema.field.type.number, type);
    this.#string(ValueTypeSchema.field.unit.number, unit);
    this.#out.end(start);
  }

  #sample({ stack, values }: Sample): void {
    const out = this.#out;
    const start = out.begin(PROFILE.sample.number);
    const stackStart = out.begin(SampleSchema.field.locationId.number);
    for (const location of stack) out.element(this.#locations.idOf(location), 0);
    out.end(stackStart);
    const valuesStart = out.begin(SampleSchema.field.value.number);
    for (const value of values) out.element(value >>> 0, Math.floor(value / 2 ** 32));
    out.end(valuesStart);
    out.end(start);
  }

  #mapping({ binary, buildId }: Profile): void {
    const out = this.#out;
    const { field } = MappingSchema;
    const start = out.begin(PROFILE.mapping.number);
    out.number(field.id.number, MAPPING_ID);
    out.number(field.memoryStart.number, 0x40_0000);
    out.number(field.memoryLimit.number, 0x400_0000);
    this.#string(field.filename.number, binary);
    this.#string(field.buildId.number, buildId);
    out.number(field.hasFunctions.number, 1);
    out.end(start);
  }

  #location({ address, lines }: Location, id: number): void {
    const out = this.#out;
    const { field } = LocationSchema;
    const start = out.begin(PROFILE.location.number);
    out.number(field.id.number, id);
    out.number(field.mappingId.number, MAPPING_ID);
    out.number(field.address.number, address);
    for (const { source, line } of lines) {
      const lineStart = out.begin(field.line.number);
      out.number(LineSchema.field.functionId.number, this.#functions.idOf(source));
      out.number(LineSchema.field.line.number, line);
      out.end(lineStart);
    }
    out.end(start);
  }

  #function({ name, file, startLine }: SourceFunction, id: number): void {
    const out = this.#out;
    const { field } = FunctionSchema;
    const start = out.begin(PROFILE.function.number);
    out.number(field.id.number, id);
    this.#string(field.name.number, name);
    this.#string(field.systemName.number, name);
    this.#string(field.filename.number, file);
    out.number(field.startLine.number, startLine);
    out.end(start);
  }

  #string(field: number, text: string): void {
    if (text !== "") this.#out.number(field, this.#strings.idOf(text));
  }
}
