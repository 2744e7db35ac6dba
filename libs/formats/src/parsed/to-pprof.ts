import { grown } from "@hearth/columns";
import { WireWriter } from "@hearth/columns/protobuf";
import type { StringColumn } from "@hearth/symbols";
import { ROOT, type Mapping } from "./parsed-call-tree.ts";
import { FormatError } from "./format-error.ts";
import type { ParsedProfile, SampleType, ValueType } from "./parsed-profile.ts";

const TWO_32 = 2 ** 32;
const TWO_63 = 2 ** 63;
/** The ID of the mapping that all named frames share. */
const DEFAULT_MAPPING = 1;
const encoder = new TextEncoder();

/** The indexes of a label's strings in the output. */
type EncodedLabel = Record<"name" | "value", number>;

/**
 * Encodes a profile as uncompressed pprof, with values converted to their units and rounded. If the
 * result would exceed `maxSizeBytes`, the samples are spread over several pprof profiles, which
 * all cover the same time. A result
 * is larger than the limit only if it contains a single sample.
 *
 * @throws {FormatError} if a value does not fit in 64 bits.
 */
export function* toPprof(profile: ParsedProfile, maxSizeBytes = Infinity): Generator<Uint8Array> {
  let writer = new PprofWriter(profile);
  for (let sample = 0; sample < profile.samples.count; sample++) {
    const fittingBytes = writer.out.sizeBytes;
    writer.addSample(sample);
    if (writer.out.sizeBytes <= maxSizeBytes || sample === 0) continue;
    yield writer.out.finish().subarray(0, fittingBytes);
    writer = new PprofWriter(profile);
    writer.addSample(sample);
  }
  yield writer.out.finish();
}

/**
 * Writes each symbol just before the first sample that uses it. Protobuf allows fields in any
 * order, so the output is a complete profile after every sample. The field numbers are those of
 * pprof's `profile.proto`.
 */
class PprofWriter {
  readonly out = new WireWriter(1 << 14);
  readonly #profile: ParsedProfile;
  readonly #names: StringColumn;
  /** The index in the output's string table of each string that is not in the call tree. */
  readonly #texts = new Map([["", 0]]);
  #stringCount = 0;
  readonly #labelSets = new Map<number, readonly EncodedLabel[]>();
  readonly #mappings = new Map<Mapping | undefined, number>();
  /** These map the call tree's IDs to the output's, or to 0 if an entry is not written yet. */
  readonly #symbolNames: Uint32Array;
  readonly #functions: Uint32Array;
  readonly #locations: Uint32Array;
  #functionCount = 0;
  #locationCount = 0;
  #stack = new Uint32Array(0);

  constructor(profile: ParsedProfile) {
    const { kind, tree, startUnixNanos = 0n, durationNanos = 0 } = profile;
    const { out } = this;
    this.#profile = profile;
    this.#names = tree.strings.view();
    this.#locations = new Uint32Array(tree.frames.count);
    this.#functions = new Uint32Array(tree.functions.count);
    this.#symbolNames = new Uint32Array(tree.strings.count);
    this.#writeString(new Uint8Array(0));
    for (const sampleType of kind.sampleTypes) this.#writeType(1, sampleType);
    if (kind.periodType) this.#writeType(11, kind.periodType);
    out.int64(9, startUnixNanos);
    out.number(10, toSafeInteger(durationNanos));
    out.number(12, toSafeInteger(kind.period ?? 0));
    const mapping = out.begin(3);
    out.number(1, DEFAULT_MAPPING);
    out.number(7, 1); // has_functions
    out.end(mapping);
  }

  addSample(index: number): void {
    const { kind, samples } = this.#profile;
    const { out } = this;
    const depth = this.#collectStack(samples.stack[index]!);
    const labelSet = samples.labelSet[index]!;
    const labels = labelSet === 0 ? undefined : this.#labels(labelSet);

    const sample = out.begin(2);
    const locations = out.begin(1);
    out.elements(this.#stack, depth);
    out.end(locations);
    const values = out.begin(2);
    for (let type = 0; type < kind.sampleTypes.length; type++)
      this.#writeValue(samples.values[type]![index]!, kind.sampleTypes[type]!);
    out.end(values);
    if (labels !== undefined) for (const { name, value } of labels) this.#writePair(3, name, value);
    out.end(sample);
  }

  #labels(labelSet: number): readonly EncodedLabel[] {
    let encoded = this.#labelSets.get(labelSet);
    if (encoded === undefined) {
      const labels = this.#profile.labelSets?.[labelSet] ?? [];
      encoded = labels.map(({ name, value }) => ({ name: this.#string(name), value: this.#string(value) }));
      this.#labelSets.set(labelSet, encoded);
    }
    return encoded;
  }

  /** Fills `#stack` with a node's location IDs, leaf first, and returns their number. */
  #collectStack(leaf: number): number {
    const { parent: parents, frame: frames } = this.#profile.tree.nodes;
    const locations = this.#locations;
    let stack = this.#stack;
    let depth = 0;
    for (let node = leaf; node !== ROOT; node = parents[node]!) {
      if (depth === stack.length) stack = this.#stack = grown(stack, depth + 1);
      const frame = frames[node]!;
      stack[depth++] = locations[frame] ||= this.#writeLocation(frame);
    }
    return depth;
  }

  #writeValue(value: number, { type, unit, scale = 1 }: SampleType): void {
    const scaled = Math.round(value * scale);
    if (scaled >= 0 && scaled <= Number.MAX_SAFE_INTEGER)
      return this.out.element(scaled >>> 0, Math.floor(scaled / TWO_32));
    if (!(Math.abs(scaled) < TWO_63))
      throw new FormatError(
        `a stack's value does not fit in 64 bits: ${type}=${scaled} ${unit}`,
        "check the unit and the sample rate",
      );
    const exact =
      Number.isInteger(value) && Number.isInteger(scale) ? BigInt(value) * BigInt(scale) : BigInt(scaled);
    this.out.element(Number(BigInt.asUintN(32, exact)), Number(BigInt.asUintN(32, exact >> 32n)));
  }

  #writeLocation(frame: number): number {
    const { frames, addresses } = this.#profile.tree;
    const { out } = this;
    const native = addresses.get(frame);
    const mapping = native ? this.#mapping(native.mapping) : DEFAULT_MAPPING;
    const functionId = native ? 0 : this.#function(frames.first[frame]!);
    const location = out.begin(4);
    out.number(1, ++this.#locationCount);
    out.number(2, mapping);
    if (native) out.int64(3, native.address);
    else this.#writePair(4, functionId, frames.second[frame]! | 0);
    out.end(location);
    return this.#locationCount;
  }

  #function(index: number): number {
    if (this.#functions[index] !== 0) return this.#functions[index]!;
    const id = (this.#functions[index] = ++this.#functionCount);
    const { functions } = this.#profile.tree;
    const name = this.#symbolName(functions.first[index]!);
    const filename = this.#symbolName(functions.second[index]!);
    const message = this.out.begin(5);
    this.out.number(1, id);
    this.out.number(2, name);
    this.out.number(4, filename);
    this.out.end(message);
    return id;
  }

  #mapping(mapping: Mapping | undefined): number {
    let id = this.#mappings.get(mapping);
    if (id !== undefined) return id;
    this.#mappings.set(mapping, (id = DEFAULT_MAPPING + this.#mappings.size + 1));
    const { start = 0n, limit = 0n, fileOffset = 0n, filename = "" } = mapping ?? {};
    const filenameIndex = this.#string(filename);
    const message = this.out.begin(3);
    this.out.number(1, id);
    this.out.int64(2, start);
    this.out.int64(3, limit);
    this.out.int64(4, fileOffset);
    this.out.number(5, filenameIndex);
    this.out.end(message);
    return id;
  }

  #symbolName(id: number): number {
    if (id === 0) return 0;
    const { bytes, offsets } = this.#names;
    return (this.#symbolNames[id] ||= this.#writeString(bytes.subarray(offsets[id], offsets[id + 1])));
  }

  #string(text: string): number {
    let index = this.#texts.get(text);
    if (index === undefined) this.#texts.set(text, (index = this.#writeString(encoder.encode(text))));
    return index;
  }

  #writeString(content: Uint8Array): number {
    this.out.bytes(6, content);
    return this.#stringCount++;
  }

  #writeType(field: number, { type, unit }: ValueType): void {
    this.#writePair(field, this.#string(type), this.#string(unit));
  }

  /** Writes a message with two integer fields: a value type, a label or a line. */
  #writePair(field: number, first: number, second: number): void {
    const message = this.out.begin(field);
    this.out.int32(1, first);
    this.out.int32(2, second);
    this.out.end(message);
  }
}

function toSafeInteger(value: number): number {
  return value > 0 ? Math.min(Math.round(value), Number.MAX_SAFE_INTEGER) : 0;
}
