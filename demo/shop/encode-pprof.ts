import { WireWriter } from "@hearth/columns/protobuf";

import type { Profiler, ValueType } from "./profilers.ts";
import type { Sample } from "./sampler.ts";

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

/** The shop has only a few hundred distinct strings, so each one is encoded once. */
const encodedStrings = new Map<string, Uint8Array>();

/** Encodes the profile of a pod that uses `cores` cores. */
export function encodePprof(
  profiler: Profiler,
  samples: readonly Sample[],
  { cores, unixMs }: { cores: number; unixMs: number },
): Uint8Array {
  const out = new WireWriter(16_384);
  // Function names come first in the string table. A name's index then doubles as the ID of its
  // function and of its location.
  const strings = new Map([["", 0]]);
  const indexOf = (text: string): number => strings.get(text) ?? strings.set(text, strings.size).size - 1;
  const writeValueType = (field: number, { type, unit }: ValueType): void =>
    writePair(out, field, [indexOf(type), indexOf(unit)]);

  for (const { frames, share } of samples) {
    const values = profiler.sampleTypes.map(({ perCore }) => Math.round(perCore * cores * share));
    const sample = out.begin(FIELD.sample);
    writePacked(out, 1, frames.map(indexOf));
    writePacked(out, 2, values);
    out.end(sample);
  }
  for (let id = 1; id < strings.size; id++) writeSymbol(out, id);
  for (const type of profiler.sampleTypes) writeValueType(FIELD.sampleType, type);
  writeValueType(FIELD.periodType, profiler.periodType);
  out.number(FIELD.period, profiler.period);
  out.int64(FIELD.time, BigInt(unixMs) * 1_000_000n);
  out.number(FIELD.duration, profiler.intervalMs * 1e6);
  for (const text of strings.keys()) out.bytes(FIELD.string, utf8(text));
  return out.finish();
}

function writeSymbol(out: WireWriter, id: number): void {
  writePair(out, FIELD.function, [id, id]);
  const location = out.begin(FIELD.location);
  out.number(1, id);
  const lineNumber = 0;
  writePair(out, 4, [id, lineNumber]);
  out.end(location);
}

/** Writes a message whose fields 1 and 2 are numbers. */
function writePair(out: WireWriter, field: number, [first, second]: readonly [number, number]): void {
  const message = out.begin(field);
  out.number(1, first);
  out.number(2, second);
  out.end(message);
}

function writePacked(out: WireWriter, field: number, values: readonly number[]): void {
  const list = out.begin(field);
  for (const value of values) out.element(value >>> 0, Math.floor(value / 2 ** 32));
  out.end(list);
}

function utf8(text: string): Uint8Array {
  const known = encodedStrings.get(text);
  if (known !== undefined) return known;
  const bytes = Buffer.from(text);
  encodedStrings.set(text, bytes);
  return bytes;
}
