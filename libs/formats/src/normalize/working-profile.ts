import { grown, heap, type Memory } from "@hearth/columns";

import { textView, type TextView } from "../platform/node.ts";
import type { PprofProfile, PprofSamples } from "../pprof/pprof-profile.ts";

const MAX_BYTES_PER_CODE_UNIT = 3;
const encoder = new TextEncoder();

/**
 * A mutable wrapper around a decoded profile, which lets callers add or replace strings and
 * truncate or extend stacks. It takes ownership of the decoded profile's columns and modifies them
 * in place.
 */
export class WorkingProfile {
  pprof: PprofProfile;
  /** The allocator for all intermediate data derived from this profile before encoding it. */
  readonly memory: Memory;
  /**
   * The buffer that holds the strings. `stringStart` and `stringEnd` give the offsets of each
   * string. The buffer grows as strings are added or replaced.
   */
  #bytes: Uint8Array;
  #text: TextView;
  #bytesUsed: number;
  #stringStart: Uint32Array;
  #stringEnd: Uint32Array;
  #stringCount: number;
  /** Whether functions were renamed, which may have created duplicates that need merging. */
  mayHaveEqualFunctions = false;
  /** The indexes of the strings that were replaced or added. */
  readonly changedStrings: number[] = [];

  /**
   * The location indexes of all stacks. The stack of sample `i` occupies the range `[stackStart[i],
   * stackEnd[i])`, leaf first.
   */
  stackLocations: Uint32Array;
  stackStart: Uint32Array;
  stackEnd: Uint32Array;

  constructor(pprof: PprofProfile, memory: Memory = heap) {
    this.pprof = pprof;
    this.memory = memory;
    this.#bytes = pprof.bytes;
    this.#text = textView(pprof.bytes);
    this.#bytesUsed = pprof.bytes.length;
    this.#stringStart = pprof.strings.start;
    this.#stringEnd = pprof.strings.end;
    this.#stringCount = pprof.strings.count;
    this.stackLocations = pprof.samples.location;
    this.stackEnd = pprof.samples.locationEnd;
    this.stackStart = startsOf(pprof.samples, memory);
  }

  get bytes(): Uint8Array {
    return this.#bytes;
  }

  get stringStart(): Uint32Array {
    return this.#stringStart;
  }

  get stringEnd(): Uint32Array {
    return this.#stringEnd;
  }

  get stringCount(): number {
    return this.#stringCount;
  }

  /**
   * Decodes the string at `index`. Use this only for the few strings that we need to inspect.
   * Symbols should stay as bytes.
   */
  text(index: number): string {
    return this.#text.toString("utf8", this.#stringStart[index], this.#stringEnd[index]);
  }

  /** Returns the range of {@link bytes} that contains all strings, to search them at once. */
  stringBytes(): Uint8Array {
    let first = this.#bytes.length;
    let end = 0;
    for (let index = 0; index < this.#stringCount; index++) {
      if (this.#stringStart[index]! < first) first = this.#stringStart[index]!;
      if (this.#stringEnd[index]! > end) end = this.#stringEnd[index]!;
    }
    return this.#bytes.subarray(first, end);
  }

  replaceString(index: number, text: string): void {
    this.#reserveBytes(text.length * MAX_BYTES_PER_CODE_UNIT);
    this.#stringStart[index] = this.#bytesUsed;
    this.#bytesUsed += encoder.encodeInto(text, this.#bytes.subarray(this.#bytesUsed)).written;
    this.#stringEnd[index] = this.#bytesUsed;
    this.changedStrings.push(index);
  }

  /** Appends a string to the string table and returns its index. */
  addString(text: string): number {
    const index = this.#stringCount++;
    this.#stringStart = grown(this.#stringStart, index + 1, this.memory);
    this.#stringEnd = grown(this.#stringEnd, index + 1, this.memory);
    this.replaceString(index, text);
    return index;
  }

  /**
   * Extends stacks with additional callers at their root end.
   *
   * @param tails - the locations to append to each stack, keyed by sample index.
   */
  extendStacks(tails: ReadonlyMap<number, readonly number[]>): void {
    let size = this.stackLocations.length;
    for (const [sample, tail] of tails)
      size += this.stackEnd[sample]! - this.stackStart[sample]! + tail.length;
    const locations = this.memory.uint32(size);
    locations.set(this.stackLocations);
    let position = this.stackLocations.length;
    for (const [sample, tail] of tails) {
      const stack = this.stackLocations.subarray(this.stackStart[sample], this.stackEnd[sample]);
      locations.set(stack, position);
      locations.set(tail, position + stack.length);
      this.stackStart[sample] = position;
      position += stack.length + tail.length;
      this.stackEnd[sample] = position;
    }
    this.stackLocations = locations;
  }

  replaceSamples(samples: PprofSamples): void {
    this.pprof = { ...this.pprof, samples };
    this.stackLocations = samples.location;
    this.stackEnd = samples.locationEnd;
    this.stackStart = startsOf(samples, this.memory);
  }

  #reserveBytes(sizeBytes: number): void {
    const needed = this.#bytesUsed + sizeBytes;
    if (needed <= this.#bytes.length) return;
    // Most profiles change only a few strings, so the buffer grows by less than `grown` would.
    const bytes = this.memory.uint8(needed + (needed >>> 2));
    bytes.set(this.#bytes);
    this.#bytes = bytes;
    this.#text = textView(this.#bytes);
  }
}

/** Returns the start offset of each sample's stack, which is where the previous stack ends. */
function startsOf({ count, locationEnd }: PprofSamples, memory: Memory): Uint32Array {
  const starts = memory.uint32(count);
  starts.set(locationEnd.subarray(0, -1), Math.min(1, count));
  return starts;
}
