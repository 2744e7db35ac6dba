import { WireWriter } from "@hearth/columns/protobuf";

import type { Frame } from "./frames.ts";
import type { Profiler, ValueType } from "./profilers.ts";

export interface PprofSample {
  /** The leaf comes first. */
  readonly frames: readonly Frame[];
  /** One value for each of the profiler's sample types. */
  readonly values: readonly number[];
  readonly labels?: Readonly<Record<string, string>>;
}

/** Field numbers of `google.v1.Profile`. */
const FIELD = {
  sampleType: 1,
  sample: 2,
  location: 4,
  function: 5,
  string: 6,
  time: 9,
  duration: 10,
  periodType: 11,
  period: 12,
};

/** The shop has only about a thousand names and files, so each one is encoded once. */
const encodedSymbols = new Map<string, Uint8Array>();

export function encodePprof(profiler: Profiler, samples: readonly PprofSample[], unixMs: number): Uint8Array {
  const out = new WireWriter(32_768);
  const strings = new Map([["", 0]]);
  const indexOf = (text: string): number => strings.get(text) ?? strings.set(text, strings.size).size - 1;
  const writeValueType = (field: number, { type, unit }: ValueType): void =>
    writeNumbers(out, field, [indexOf(type), indexOf(unit)]);

  const locations = new Map<Frame, number>();
  for (const { frames } of samples)
    for (const frame of frames) if (!locations.has(frame)) locations.set(frame, locations.size + 1);
  writeSymbols(out, locations, indexOf);
  const symbolCount = strings.size;

  for (const { frames, values, labels = {} } of samples) {
    const sample = out.begin(FIELD.sample);
    const locationIds = frames.map((frame) => locations.get(frame) ?? 0);
    writePacked(out, 1, locationIds);
    writePacked(out, 2, values);
    for (const label of Object.entries(labels)) writeNumbers(out, 3, label.map(indexOf));
    out.end(sample);
  }
  for (const type of profiler.sampleTypes) writeValueType(FIELD.sampleType, type);
  writeValueType(FIELD.periodType, profiler.periodType);
  out.number(FIELD.period, profiler.period);
  out.int64(FIELD.time, BigInt(unixMs) * 1_000_000n);
  out.number(FIELD.duration, profiler.intervalMs * 1e6);
  for (const [text, index] of strings)
    out.bytes(FIELD.string, index < symbolCount ? encodeSymbol(text) : Buffer.from(text));
  return out.finish();
}

function writeSymbols(
  out: WireWriter,
  locations: ReadonlyMap<Frame, number>,
  indexOf: (text: string) => number,
): void {
  const functions = new Map<number, number>();
  for (const [{ name, file, line }, locationId] of locations) {
    const [nameIndex, fileIndex] = [indexOf(name), indexOf(file)];
    // Python functions in different files may have the same name.
    const key = nameIndex * 2 ** 15 + fileIndex;
    const functionId = functions.get(key) ?? functions.size + 1;
    // Go's compiler rejects a profile without start lines. The shop doesn't know the real ones.
    const startLine = file.endsWith(".go") ? 1 : 0;
    if (!functions.has(key))
      writeNumbers(out, FIELD.function, [functionId, nameIndex, 0, fileIndex, startLine]);
    functions.set(key, functionId);
    const location = out.begin(FIELD.location);
    out.number(1, locationId);
    writeNumbers(out, 4, [functionId, line]);
    out.end(location);
  }
}

/** Writes a message whose first fields are numbers. */
function writeNumbers(out: WireWriter, field: number, numbers: readonly number[]): void {
  const message = out.begin(field);
  numbers.forEach((value, index) => out.number(index + 1, value));
  out.end(message);
}

function writePacked(out: WireWriter, field: number, values: readonly number[]): void {
  const list = out.begin(field);
  for (const value of values) out.element(value >>> 0, Math.floor(value / 2 ** 32));
  out.end(list);
}

function encodeSymbol(text: string): Uint8Array {
  const known = encodedSymbols.get(text);
  if (known !== undefined) return known;
  const bytes = Buffer.from(text);
  encodedSymbols.set(text, bytes);
  return bytes;
}
