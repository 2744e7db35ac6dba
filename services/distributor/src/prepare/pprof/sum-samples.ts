import { ExactSums, WORD, type ExactColumn, type Memory } from "@hearth/columns";
import { areIdsEqual, selectIds, type SampleGroup } from "@hearth/profile";
import { finish, mix, SlotTable } from "@hearth/symbols";

import type { StoredType } from "./sample-types.ts";

/** The samples that have been selected from a profile for summing. */
export interface SummableSamples {
  /** For each selected sample, the index of its stack trace. */
  readonly stacktrace: Uint32Array;
  readonly stacktraceCount: number;
  /** For each selected sample, its index in the original profile. */
  readonly sample: Uint32Array;
  /** The values of all samples in the profile, with `typeCount` consecutive values per sample. */
  readonly value: ExactColumn;
  readonly typeCount: number;
  readonly types: readonly StoredType[];
  /** Whether one negative sum discards all sums of its stack trace. See `countsSamples`. */
  readonly isAllOrNothing: boolean;
  readonly spanId: Uint8Array | undefined;
  readonly traceId: Uint8Array | undefined;
  /** The allocator to use for the sums. */
  readonly memory: Memory;
}

/**
 * Sums samples that have the same stack trace, span ID and trace ID, one label group at a time.
 *
 * A sum can be negative in a delta profile such as `/debug/pprof/heap?seconds=30`, where a stack
 * trace may have freed more memory than it allocated. Negative sums are discarded.
 */
export class SampleSummer {
  readonly #samples: SummableSamples;
  #negativeSums = 0;
  #sampleCount = 0;
  /**
   * Maps each stack trace to its 1-based output index in the current group, or to 0 if the stack
   * trace has none yet. This table is used only when the profile has no span or trace IDs.
   */
  readonly #outputOfStacktrace: Uint32Array;

  constructor(samples: SummableSamples) {
    this.#samples = samples;
    this.#outputOfStacktrace = samples.memory.uint32(samples.stacktraceCount);
  }

  /** The number of sums that came out negative, across all groups processed so far. */
  get negativeSums(): number {
    return this.#negativeSums;
  }

  /** The number of summed samples, across all groups processed so far. */
  get sampleCount(): number {
    return this.#sampleCount;
  }

  /**
   * Sums the samples of one label group.
   *
   * @param positions - the positions of the group's samples in the list of selected samples.
   */
  sum(positions: Uint32Array): Omit<SampleGroup, "labels"> {
    const { spanId, traceId } = this.#samples;
    const hasSpans = spanId !== undefined || traceId !== undefined;
    const outputs = hasSpans ? this.#groupBySpan(positions) : this.#groupByStacktrace(positions);
    this.#sampleCount += outputs.first.length;
    return {
      count: outputs.first.length,
      stacktrace: this.#stacktracesOf(outputs.first),
      values: this.#sumValues(positions, outputs),
      spanId: selectIds(spanId, 8, outputs.first),
      traceId: selectIds(traceId, 16, outputs.first),
    };
  }

  #stacktracesOf(positions: Uint32Array): Uint32Array {
    const stacktraces = this.#samples.memory.uint32(positions.length);
    for (let i = 0; i < positions.length; i++) stacktraces[i] = this.#samples.stacktrace[positions[i]!]!;
    return stacktraces;
  }

  #groupByStacktrace(positions: Uint32Array): OutputIndexes {
    const { stacktrace } = this.#samples;
    const outputOf = this.#samples.memory.uint32(positions.length);
    const first = this.#samples.memory.uint32(positions.length);
    let count = 0;
    for (let index = 0; index < positions.length; index++) {
      const node = stacktrace[positions[index]!]!;
      if (this.#outputOfStacktrace[node] === 0) {
        first[count++] = positions[index]!;
        this.#outputOfStacktrace[node] = count;
      }
      outputOf[index] = this.#outputOfStacktrace[node]! - 1;
    }
    // Clear the table for the next group.
    for (let output = 0; output < count; output++) this.#outputOfStacktrace[stacktrace[first[output]!]!] = 0;
    return { outputOf, first: first.subarray(0, count) };
  }

  #groupBySpan(positions: Uint32Array): OutputIndexes {
    const outputOf = this.#samples.memory.uint32(positions.length);
    const first = this.#samples.memory.uint32(positions.length);
    const table = new SlotTable(positions.length, this.#samples.memory);
    let current = 0;
    const equalsCurrent = (output: number): boolean => this.#areEqual(first[output]!, current);
    for (let index = 0; index < positions.length; index++) {
      current = positions[index]!;
      const hash = this.#hashOf(current);
      const known = table.find(hash, equalsCurrent);
      outputOf[index] = known >= 0 ? known : table.add(hash);
      if (known < 0) first[outputOf[index]!] = current;
    }
    return { outputOf, first: first.subarray(0, table.count) };
  }

  #hashOf(position: number): number {
    const { stacktrace, spanId, traceId } = this.#samples;
    let hash = mix(0, stacktrace[position]!);
    if (spanId !== undefined) hash = mixBytes(hash, spanId, 8 * position, 8);
    if (traceId !== undefined) hash = mixBytes(hash, traceId, 16 * position, 16);
    return finish(hash);
  }

  #areEqual(a: number, b: number): boolean {
    const { stacktrace, spanId, traceId } = this.#samples;
    return stacktrace[a] === stacktrace[b] && areIdsEqual(spanId, 8, a, b) && areIdsEqual(traceId, 16, a, b);
  }

  #sumValues(positions: Uint32Array, outputs: OutputIndexes): ExactColumn[] {
    const sums = this.#samples.types.map((type) => this.#sumType(type, positions, outputs));
    const belowZero = sums.flatMap((each) => each.removeNegative());
    this.#negativeSums += belowZero.length;
    if (this.#samples.isAllOrNothing)
      for (const output of belowZero) for (const each of sums) each.clear(output);
    return sums.map((each) => each.positive);
  }

  #sumType({ columns }: StoredType, positions: Uint32Array, { outputOf, first }: OutputIndexes): SignedSums {
    const { sample, value, typeCount, memory } = this.#samples;
    const { low, high } = value;
    const sums = new SignedSums(first.length, memory);
    for (const column of columns) {
      for (let index = 0; index < positions.length; index++) {
        const at = sample[positions[index]!]! * typeCount + column;
        sums.add(outputOf[index]!, low[at]!, high === undefined ? 0 : high[at]!);
      }
    }
    return sums;
  }
}

/**
 * An assignment of samples to the summed samples in the output. Samples with the same stack trace,
 * span ID and trace ID share an output.
 */
interface OutputIndexes {
  /** For each sample in the group, the output that it is summed into. */
  readonly outputOf: Uint32Array;
  /** For each output, the position of the first sample assigned to it. */
  readonly first: Uint32Array;
}

function mixBytes(hash: number, bytes: Uint8Array, start: number, length: number): number {
  let mixed = hash;
  for (let at = start; at < start + length; at += 4) {
    mixed = mix(mixed, bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24));
  }
  return mixed;
}

/** Exact sums of values that may be negative. Each sign is summed separately. */
class SignedSums {
  readonly #positive: ExactSums;
  /** The summed magnitudes of the negative values, allocated when the first one is added. */
  #negative: ExactSums | undefined;
  readonly #memory: Memory;

  constructor(count: number, memory: Memory) {
    this.#positive = new ExactSums(count, memory);
    this.#memory = memory;
  }

  /**
   * Adds the value `high · 2^52 + low` to the sum at `index`. `low` must have the sign of the
   * value, as in a decoded pprof profile: -2^52 has `low = -2^52` and `high = 0`.
   */
  add(index: number, low: number, high: number): void {
    if (low >= 0) this.#positive.add(index, low, high);
    else this.#addNegative(index, -low, -high);
  }

  #addNegative(index: number, low: number, high: number): void {
    this.#negative ??= new ExactSums(this.#positive.low.length, this.#memory);
    this.#negative.add(index, low, high);
  }

  /**
   * Computes the final sums, and replaces any negative sum with zero. Call this once, after all
   * values have been added.
   *
   * @returns the indexes of the sums that were negative.
   */
  removeNegative(): number[] {
    const removed: number[] = [];
    if (this.#negative === undefined) return removed;
    for (let index = 0; index < this.#negative.low.length; index++) {
      let low = this.#positive.low[index]! - this.#negative.low[index]!;
      let high = (this.#positive.high?.[index] ?? 0) - (this.#negative.high?.[index] ?? 0);
      if (low < 0) {
        low += WORD;
        high--;
      }
      this.clear(index);
      if (high < 0) removed.push(index);
      else this.#positive.add(index, low, high);
    }
    return removed;
  }

  clear(index: number): void {
    this.#positive.clear(index);
  }

  /** The final sums, which are valid only after {@link removeNegative} has been called. */
  get positive(): ExactColumn {
    return this.#positive;
  }
}
