import { BASE_LABEL, type WorkingProfile } from "@hearth/formats/normalize";
import { WORD } from "@hearth/columns";
import type { Label } from "@hearth/labels";
import { finish, mix, SlotTable } from "@hearth/symbols";

import type { StoredType } from "./sample-types.ts";

/**
 * The labels attached to a profile's samples. Ordinary labels are grouped into sets and later
 * become series labels, while span and trace IDs are stored per sample.
 *
 * In this file, the *selected* samples are those that `selectSamples` has kept for storage, because
 * they have a nonzero value for a sample type that we store. The arrays here skip all others: if
 * samples 0, 2 and 5 are selected, `setOf[1]` belongs to sample 2.
 */
export interface SampleLabels {
  /** For each selected sample, the index of its label set in `sets`. */
  readonly setOf: Uint32Array;
  /** The distinct label sets. If a sample repeats a label name, only the last value is kept. */
  readonly sets: readonly (readonly Label[])[];
  /** The span IDs, 8 bytes per selected sample, or undefined if no sample has a span ID. */
  readonly spanId: Uint8Array | undefined;
  /** The trace IDs, 16 bytes per selected sample, or undefined if no sample has a trace ID. */
  readonly traceId: Uint8Array | undefined;
  /** The number of labels that were ignored because their value is numeric or empty. */
  readonly numericLabels: number;
  /** The number of span and trace IDs that were ignored because they are malformed. */
  readonly badSpanIds: number;
}

const SPAN_ID_BYTES = 8;
const TRACE_ID_BYTES = 16;

const MEANING = { plain: 1, spanId: 2, profileId: 3, traceId: 4, base: 5 } as const;
type Meaning = (typeof MEANING)[keyof typeof MEANING];

/**
 * The sample labels that get special treatment. Older agents send the span ID as `profile_id`.
 * `BASE_LABEL` comes from `go tool pprof -diff_base`, and is ignored.
 */
const MEANINGS: ReadonlyMap<string, Meaning> = new Map([
  ["span_id", MEANING.spanId],
  ["profile_id", MEANING.profileId],
  ["trace_id", MEANING.traceId],
  [BASE_LABEL, MEANING.base],
]);

/**
 * Reads the labels of the selected samples. `span_id` and `trace_id` go into their own columns, and
 * other string labels are collected into distinct label sets. Labels with a numeric or empty value
 * are ignored.
 *
 * @param samples - the indexes of the selected samples.
 * @param checkSetCount - may throw, before the sets are turned into objects.
 */
export function readSampleLabels(
  profile: WorkingProfile,
  samples: Uint32Array,
  checkSetCount: (count: number) => void,
): SampleLabels {
  if (profile.pprof.labels.count === 0) return withoutLabels(profile.memory.uint32(samples.length));
  const reader = new SampleLabelReader(profile, samples.length);
  for (let position = 0; position < samples.length; position++) reader.read(samples[position]!, position);
  checkSetCount(reader.setCount);
  return reader.finish();
}

/**
 * Returns the weight of each label set. Sample types have different units, so a weight is the sum
 * of the set's shares in each type's total.
 *
 * @param samples - the indexes of the selected samples.
 */
export function weighLabelSets(
  { pprof }: WorkingProfile,
  samples: Uint32Array,
  { sets, setOf }: SampleLabels,
  types: readonly StoredType[],
): Float64Array {
  const { low, high } = pprof.samples.value;
  const weights = new Float64Array(sets.length);
  const sums = new Float64Array(sets.length);
  for (const column of types.flatMap(({ columns }) => columns)) {
    sums.fill(0);
    for (let position = 0; position < samples.length; position++) {
      const at = samples[position]! * pprof.sampleTypes.length + column;
      sums[setOf[position]!]! += Math.max(0, low[at]! + WORD * (high?.[at] ?? 0));
    }
    const total = sums.reduce((all, sum) => all + sum, 0) || 1;
    for (let set = 0; set < sets.length; set++) weights[set]! += sums[set]! / total;
  }
  return weights;
}

function withoutLabels(setOf: Uint32Array): SampleLabels {
  return {
    setOf,
    sets: setOf.length === 0 ? [] : [[]],
    spanId: undefined,
    traceId: undefined,
    numericLabels: 0,
    badSpanIds: 0,
  };
}

class SampleLabelReader {
  readonly #profile: WorkingProfile;
  readonly #setOf: Uint32Array;
  /**
   * A cache of each label key's `Meaning`, indexed by the key's position in the string table. An
   * entry of 0 means that the key has not been looked up yet.
   */
  readonly #meanings: Uint8Array;
  readonly #sets = new SlotTable();
  readonly #texts = new Map<number, string>();
  /**
   * All distinct label sets, flattened into (key, value) pairs of string indexes. `#setEnd` holds
   * the offset at which each set ends.
   */
  readonly #pairs: number[] = [];
  readonly #setEnd: number[] = [];
  /** The current sample's labels, as flat (key, value) string indexes, sorted by key. */
  #current: number[] = [];
  readonly #equalsCurrent = (set: number): boolean => this.#isCurrent(set);
  #spanId: Uint8Array | undefined;
  #traceId: Uint8Array | undefined;
  #numericLabels = 0;
  #badSpanIds = 0;

  constructor(profile: WorkingProfile, sampleCount: number) {
    this.#profile = profile;
    this.#setOf = profile.memory.uint32(sampleCount);
    this.#meanings = profile.memory.uint8(profile.stringCount);
  }

  get setCount(): number {
    return this.#setEnd.length;
  }

  /**
   * Reads the labels of one sample.
   *
   * @param position - the sample's position in the list of selected samples.
   */
  read(sample: number, position: number): void {
    const { samples, labels } = this.#profile.pprof;
    const end = samples.labelEnd[sample]!;
    this.#current = [];
    for (let label = sample === 0 ? 0 : samples.labelEnd[sample - 1]!; label < end; label++) {
      this.#readLabel(labels.key[label]!, labels.text[label]!, position);
    }
    this.#setOf[position] = this.#internCurrent();
  }

  #readLabel(key: number, text: number, position: number): void {
    const { stringStart, stringEnd } = this.#profile;
    if (stringStart[text] === stringEnd[text]) {
      this.#numericLabels++;
      return;
    }
    switch (this.#meaningOf(key)) {
      case MEANING.spanId:
        return this.#readSpan(text, position, true);
      case MEANING.profileId:
        return this.#readSpan(text, position, false);
      case MEANING.traceId:
        return this.#readTrace(text, position);
      case MEANING.base:
        return;
      case MEANING.plain:
        return this.#insertPair(key, text);
    }
  }

  #meaningOf(key: number): Meaning {
    const known = this.#meanings[key]!;
    if (known !== 0) return known as Meaning;
    const meaning = MEANINGS.get(this.#profile.text(key)) ?? MEANING.plain;
    this.#meanings[key] = meaning;
    return meaning;
  }

  /**
   * Parses a label value and records it as the sample's span ID.
   *
   * @param replaces - whether to overwrite a span ID that the sample already has.
   */
  #readSpan(text: number, position: number, replaces: boolean): void {
    this.#spanId ??= this.#profile.memory.uint8(SPAN_ID_BYTES * this.#setOf.length);
    const target = this.#spanId.subarray(SPAN_ID_BYTES * position, SPAN_ID_BYTES * (position + 1));
    if (replaces || target.every((byte) => byte === 0)) this.#readHex(text, target);
  }

  #readTrace(text: number, position: number): void {
    this.#traceId ??= this.#profile.memory.uint8(TRACE_ID_BYTES * this.#setOf.length);
    this.#readHex(text, this.#traceId.subarray(TRACE_ID_BYTES * position, TRACE_ID_BYTES * (position + 1)));
  }

  #readHex(text: number, target: Uint8Array): void {
    const { bytes, stringStart, stringEnd } = this.#profile;
    if (!parseHex(bytes, stringStart[text]!, stringEnd[text]!, target)) this.#badSpanIds++;
  }

  /**
   * Inserts a label into the current set, keeping the set sorted by key. If the key is already
   * present, its value is replaced. Sets are small, so a linear search is fast enough.
   */
  #insertPair(key: number, text: number): void {
    const pairs = this.#current;
    let at = pairs.length;
    while (at > 0 && pairs[at - 2]! >= key) at -= 2;
    if (at === pairs.length) pairs.push(key, text);
    else pairs.splice(at, pairs[at] === key ? 2 : 0, key, text);
  }

  #internCurrent(): number {
    let hash = 0;
    for (const item of this.#current) hash = mix(hash, item);
    hash = finish(hash);
    const known = this.#sets.find(hash, this.#equalsCurrent);
    if (known >= 0) return known;
    this.#pairs.push(...this.#current);
    this.#setEnd.push(this.#pairs.length);
    return this.#sets.add(hash);
  }

  #isCurrent(set: number): boolean {
    const start = set === 0 ? 0 : this.#setEnd[set - 1]!;
    if (this.#setEnd[set]! - start !== this.#current.length) return false;
    return this.#current.every((item, i) => this.#pairs[start + i] === item);
  }

  finish(): SampleLabels {
    return {
      setOf: this.#setOf,
      sets: this.#setEnd.map((end, set) => this.#labelsBetween(set === 0 ? 0 : this.#setEnd[set - 1]!, end)),
      spanId: presentOrNone(this.#spanId),
      traceId: presentOrNone(this.#traceId),
      numericLabels: this.#numericLabels,
      badSpanIds: this.#badSpanIds,
    };
  }

  /** Decodes each string only once, because most sets repeat the names and values of others. */
  #text(index: number): string {
    let text = this.#texts.get(index);
    if (text === undefined) this.#texts.set(index, (text = this.#profile.text(index)));
    return text;
  }

  #labelsBetween(start: number, end: number): Label[] {
    const labels = new Map<string, Label>();
    for (let at = start; at < end; at += 2) {
      const name = this.#text(this.#pairs[at]!);
      labels.set(name, { name, value: this.#text(this.#pairs[at + 1]!) });
    }
    return [...labels.values()];
  }
}

function presentOrNone(ids: Uint8Array | undefined): Uint8Array | undefined {
  return ids?.some((byte) => byte !== 0) === true ? ids : undefined;
}

/**
 * Decodes a hexadecimal string into `target`. Returns false and leaves `target` unchanged if the
 * string has the wrong length or contains an invalid digit.
 */
function parseHex(bytes: Uint8Array, start: number, end: number, target: Uint8Array): boolean {
  if (end - start !== 2 * target.length) return false;
  const parsed = new Uint8Array(target.length);
  for (let i = 0; i < target.length; i++) {
    const high = hexDigit(bytes[start + 2 * i]!);
    const low = hexDigit(bytes[start + 2 * i + 1]!);
    if (high < 0 || low < 0) return false;
    parsed[i] = high * 16 + low;
  }
  target.set(parsed);
  return true;
}

function hexDigit(byte: number): number {
  if (byte >= 0x30 && byte <= 0x39) return byte - 0x30;
  const lower = byte | 0x20;
  return lower >= 0x61 && lower <= 0x66 ? lower - 0x61 + 10 : -1;
}
