import { ProtoWriter } from "./proto-writer.ts";

/** A human-readable description of a test profile, which {@link buildPprof} encodes as pprof. */
export interface PprofSketch {
  /** The `[type, unit]` pair for each of a sample's values. */
  readonly sampleTypes: readonly (readonly [string, string])[];
  readonly samples: readonly SampleSketch[];
  readonly periodType?: readonly [string, string];
  readonly period?: number | bigint;
  readonly timeNanos?: number | bigint;
  readonly durationNanos?: number | bigint;
  readonly defaultSampleType?: string;
  /**
   * The mapping that all locations belong to. Omit it to mimic a profile from an interpreted
   * language, which has no mappings.
   */
  readonly mapping?: {
    readonly filename: string;
    readonly buildId?: string;
    readonly hasFunctions?: boolean;
  };
  /** Strings to put at the start of the string table, right after the empty string at index 0. */
  readonly strings?: readonly string[];
}

export interface SampleSketch {
  /** The frames of the stack trace, leaf first as in pprof. */
  readonly stack: readonly FrameSketch[];
  readonly values: readonly (number | bigint)[];
  readonly labels?: Readonly<Record<string, string>>;
  readonly numberLabels?: Readonly<Record<string, number>>;
}

/**
 * A stack frame, given either as a function name or as an object that describes a single-line
 * location. Identical frames share one location in the encoded profile.
 */
export type FrameSketch =
  | string
  | {
      readonly name: string;
      readonly file?: string;
      readonly line?: number;
      readonly startLine?: number;
      readonly address?: number;
    };

/** Encodes a profile (`google.v1.Profile`). Symbols are numbered in order of first use. */
export function buildPprof(sketch: PprofSketch): Uint8Array {
  return new PprofBuilder(sketch).build();
}

class PprofBuilder {
  readonly #sketch: PprofSketch;
  readonly #strings = new Map<string, number>([["", 0]]);
  /** Large profiles reuse their frames, so this spares most of the work of comparing them. */
  readonly #sketches = new Map<FrameSketch, number>();
  readonly #locations = new Map<string, number>();
  readonly #locationFrames: Exclude<FrameSketch, string>[] = [];
  readonly #functions = new Map<string, number>();
  readonly #functionFrames: Exclude<FrameSketch, string>[] = [];
  readonly #out = new ProtoWriter();

  constructor(sketch: PprofSketch) {
    this.#sketch = sketch;
    for (const text of sketch.strings ?? []) this.#string(text);
  }

  build(): Uint8Array {
    const sketch = this.#sketch;
    for (const type of sketch.sampleTypes) this.#writeValueType(1, type);
    for (const sample of sketch.samples) this.#writeSample(sample);
    this.#writeMapping();
    for (const [index, frame] of this.#locationFrames.entries()) this.#writeLocation(index + 1, frame);
    for (const [index, frame] of this.#functionFrames.entries()) this.#writeFunction(index + 1, frame);
    this.#out.nonZero(9, sketch.timeNanos ?? 0).nonZero(10, sketch.durationNanos ?? 0);
    if (sketch.periodType !== undefined) this.#writeValueType(11, sketch.periodType);
    this.#out.nonZero(12, sketch.period ?? 0);
    this.#out.nonZero(14, this.#string(sketch.defaultSampleType ?? ""));
    for (const text of this.#strings.keys()) this.#out.string(6, text);
    return this.#out.finish();
  }

  #writeValueType(field: number, [type, unit]: readonly [string, string]): void {
    this.#out.message(field, (message) =>
      message.nonZero(1, this.#string(type)).nonZero(2, this.#string(unit)),
    );
  }

  #writeSample({ stack, values, labels = {}, numberLabels = {} }: SampleSketch): void {
    this.#out.message(2, (message) => {
      message.packed(
        1,
        stack.map((frame) => this.#location(frame)),
      );
      message.packed(2, values);
      for (const [key, text] of Object.entries(labels)) {
        message.message(3, (label) => label.number(1, this.#string(key)).nonZero(2, this.#string(text)));
      }
      for (const [key, number] of Object.entries(numberLabels)) {
        message.message(3, (label) => label.number(1, this.#string(key)).number(3, number));
      }
    });
  }

  #writeMapping(): void {
    const { mapping } = this.#sketch;
    if (mapping === undefined) return;
    this.#out.message(3, (message) =>
      message
        .number(1, 1)
        .number(2, 0x40_00_00)
        .number(3, 0x80_00_00)
        .nonZero(5, this.#string(mapping.filename))
        .nonZero(6, this.#string(mapping.buildId ?? ""))
        .nonZero(7, mapping.hasFunctions === true ? 1 : 0),
    );
  }

  #writeLocation(id: number, frame: Exclude<FrameSketch, string>): void {
    this.#out.message(4, (message) =>
      message
        .number(1, id)
        .nonZero(2, this.#sketch.mapping === undefined ? 0 : 1)
        .nonZero(3, frame.address ?? 0)
        .message(4, (line) => line.number(1, this.#function(frame)).nonZero(2, frame.line ?? 0)),
    );
  }

  #writeFunction(id: number, { name, file = "", startLine = 0 }: Exclude<FrameSketch, string>): void {
    const nameIndex = this.#string(name);
    this.#out.message(5, (message) =>
      message
        .number(1, id)
        .nonZero(2, nameIndex)
        .nonZero(3, nameIndex)
        .nonZero(4, this.#string(file))
        .nonZero(5, startLine),
    );
  }

  #location(sketch: FrameSketch): number {
    return idOf(this.#sketches, sketch, () => this.#equalLocation(sketch));
  }

  #equalLocation(sketch: FrameSketch): number {
    const frame = typeof sketch === "string" ? { name: sketch } : sketch;
    const key = JSON.stringify([frame.name, frame.file, frame.line, frame.address]);
    return idOf(this.#locations, key, () => this.#locationFrames.push(frame));
  }

  #function(frame: Exclude<FrameSketch, string>): number {
    return idOf(this.#functions, JSON.stringify([frame.name, frame.file]), () =>
      this.#functionFrames.push(frame),
    );
  }

  #string(text: string): number {
    const known = this.#strings.get(text);
    if (known !== undefined) return known;
    this.#strings.set(text, this.#strings.size);
    return this.#strings.size - 1;
  }
}

/**
 * Returns the ID stored for `key`. If the key is new, calls `add` to allocate an ID and stores it.
 */
function idOf<Key>(ids: Map<Key, number>, key: Key, add: () => number): number {
  const known = ids.get(key);
  if (known !== undefined) return known;
  const id = add();
  ids.set(key, id);
  return id;
}
