/**
 * A subsample of a dataset has the same rows (one for each profile and series) and totals, but
 * retains only some of the samples. They are drawn by weight: one for each sampling interval of a
 * row's total, and at least one. A row with 15 seconds of CPU time and a sampling interval of 5
 * seconds retains three, each of which counts 5 seconds. As in a heap profiler, the interval is in
 * the unit of the values.
 */
import { grown } from "@hearth/columns";
import type { RowColumns, SampleColumns } from "@hearth/profile";
import { stableMix } from "@hearth/symbols";

/** The retained samples of all rows. A stack trace that was drawn repeatedly has one entry. */
export interface RetainedSamples {
  /** The entries of row `i` are `[first[i], first[i + 1])`, sorted by stack trace. */
  readonly first: Uint32Array;
  readonly stack: Uint32Array;
  /** The value that each entry stands for. */
  readonly weight: Float64Array;
  /** For each row, the most that one retained sample stands for. */
  readonly samplingInterval: Float64Array;
  /** For each row, the exact value of its samples without frames, which no flame graph counts. */
  readonly frameless: Float64Array;
}

/**
 * A tolerance for rounding up. Proportional sample types, such as `cpu` and `samples`, must retain
 * equally many samples despite rounding errors.
 */
export const EPSILON = 1e-9;

/**
 * Returns how many samples a row retains. Deciding that before the draw keeps small rows unbiased.
 */
export function retainedCountOf(total: number, samplingInterval: number): number {
  return Math.max(1, Math.ceil(total / samplingInterval - EPSILON));
}

/**
 * Systematic sampling: lays the values end to end, and picks at even steps from a random start.
 * Each value is replaced with how often it was picked. These numbers add up to `count`.
 *
 * @param total - must be the result of {@link sumOf}, and above 0.
 */
export function sampleSystematically(values: Float64Array, total: number, count: number, seed: number): void {
  const start = (seed >>> 12) / 2 ** 20;
  for (let i = 0, sum = 0, given = 0; i < values.length; i++) {
    const reached = Math.floor(((sum += values[i]!) / total) * count + start);
    values[i] = reached - given;
    given = reached;
  }
}

/**
 * Replaces weights with whole numbers in the same proportions that add up to exactly `total`. It
 * rounds at random, or the first of two samples would get the larger half in every row.
 */
export function apportion(weights: Float64Array, total: number, seed: number): void {
  const all = sumOf(weights);
  const threshold = (stableMix(seed, 1) >>> 0) / 2 ** 32;
  for (let i = 0, sum = 0, given = 0; i < weights.length; i++) {
    const share = ((sum += weights[i]!) / all) * total;
    const whole = Math.floor(share);
    const reached = whole + Number(share - whole > threshold);
    weights[i] = reached - given;
    given = reached;
  }
}

export function sumOf(values: Float64Array): number {
  let sum = 0;
  for (let i = 0; i < values.length; i++) sum += values[i]!;
  return sum;
}

/**
 * Derives the randomness of a draw from the data, so that a repeated merge writes the same bytes.
 *
 * @param ordinal - tells apart the rows of one profile type. Types whose values are multiples of
 *   each other retain the same samples if their rows have the same ordinals.
 */
export function seedOf({ timeMs }: Pick<RowColumns, "timeMs">, row: number, ordinal: number): number {
  return stableMix(stableMix(1, timeMs[row]!), ordinal);
}

/**
 * Collects retained samples for rows that arrive in any order. The caller identifies each row by a
 * number, its key.
 */
export class RetainedSampleList {
  count = 0;
  #key = new Uint32Array(0);
  #stack = new Uint32Array(0);
  #weight = new Float64Array(0);
  /** `#samplingInterval` and `#frameless` are indexed by the key of a row. */
  #samplingInterval = new Float64Array(0);
  #frameless = new Float64Array(0);
  #values = new Float64Array(0);

  /**
   * Draws the retained samples of a row, whose samples start at index `first`.
   *
   * @param row.order - sorts its samples by stack trace, so that each subtree gets its fair share.
   */
  draw(
    { stacktrace, value: { low } }: SampleColumns,
    { key, first, order }: { key: number; first: number; order: Uint32Array },
    { samplingInterval, seed }: { samplingInterval: number; seed: number },
  ): void {
    const values = (this.#values = grown(this.#values, order.length)).subarray(0, order.length);
    for (let i = 0; i < order.length; i++) values[i] = low[first + order[i]!]!;
    let frameless = 0;
    for (let i = 0; i < order.length && stacktrace[first + order[i]!] === 0; i++) {
      frameless += values[i]!;
      values[i] = 0;
    }
    const total = sumOf(values);
    if (total === 0) return this.#recordRow(key, 0, frameless);
    const count = retainedCountOf(total, samplingInterval);
    this.#recordRow(key, total / count, frameless);
    sampleSystematically(values, total, count, seed);
    for (let i = 0; i < order.length; i++)
      if (values[i]! > 0) this.#push(key, stacktrace[first + order[i]!]!, (values[i]! * total) / count);
  }

  /** Adds the retained samples of a row under `key`. `numberOf` renumbers its stack traces. */
  addRow(retained: RetainedSamples, row: number, key: number, numberOf?: Uint32Array): void {
    const { first, stack, weight } = retained;
    this.#recordRow(key, retained.samplingInterval[row]!, retained.frameless[row]!);
    for (let i = first[row]!; i < first[row + 1]!; i++)
      this.#push(key, numberOf ? numberOf[stack[i]!]! : stack[i]!, weight[i]!);
  }

  /**
   * Sorts the retained samples into rows. Nothing can be added afterwards.
   *
   * @param keys - the key of each row. It must include all keys that were used.
   * @param numberOf - gives the stack traces new numbers.
   */
  build(keys: Uint32Array, numberOf?: Uint32Array): RetainedSamples {
    const rowOf = new Uint32Array(this.#samplingInterval.length);
    for (let row = 0; row < keys.length; row++) rowOf[keys[row]!] = row;
    const [rows, stacks] = [this.#key.subarray(0, this.count), this.#stack.subarray(0, this.count)];
    for (let i = 0; i < rows.length; i++) rows[i] = rowOf[rows[i]!]!;
    if (numberOf) for (let i = 0; i < stacks.length; i++) stacks[i] = numberOf[stacks[i]!]!;
    const order = sortedBy(sortedBy(sequence(this.count), stacks), rows);

    const first = new Uint32Array(keys.length + 1);
    const [stack, weight] = [new Uint32Array(order.length), new Float64Array(order.length)];
    let end = 0;
    for (let row = 0, at = 0; row < keys.length; first[++row] = end) {
      for (; at < order.length && rows[order[at]!] === row; at++) {
        if (end === first[row] || stack[end - 1] !== stacks[order[at]!]) stack[end++] = stacks[order[at]!]!;
        weight[end - 1]! += this.#weight[order[at]!]!;
      }
    }
    return {
      first,
      stack: stack.subarray(0, end),
      weight: weight.subarray(0, end),
      samplingInterval: Float64Array.from(keys, (key) => this.#samplingInterval[key] ?? 0),
      frameless: Float64Array.from(keys, (key) => this.#frameless[key] ?? 0),
    };
  }

  #recordRow(key: number, samplingInterval: number, frameless: number): void {
    this.#samplingInterval = grown(this.#samplingInterval, key + 1);
    this.#frameless = grown(this.#frameless, key + 1);
    this.#samplingInterval[key] = Math.max(this.#samplingInterval[key]!, samplingInterval);
    this.#frameless[key]! += frameless;
  }

  #push(key: number, stack: number, weight: number): void {
    const at = this.count++;
    if (at === this.#key.length) {
      this.#key = grown(this.#key, at + 1);
      this.#stack = grown(this.#stack, at + 1);
      this.#weight = grown(this.#weight, at + 1);
    }
    this.#key[at] = key;
    this.#stack[at] = stack;
    this.#weight[at] = weight;
  }
}

/** Returns the numbers `[0, count)`. */
export function sequence(count: number): Uint32Array {
  const numbers = new Uint32Array(count);
  for (let i = 0; i < count; i++) numbers[i] = i;
  return numbers;
}

/** Sorts items by `keys[item]`, which must be small. This is a stable counting sort. */
export function sortedBy(items: Uint32Array, keys: Uint32Array): Uint32Array {
  let largest = 0;
  for (let i = 0; i < keys.length; i++) largest = Math.max(largest, keys[i]!);
  const [next, sorted] = [new Uint32Array(largest + 2), new Uint32Array(items.length)];
  for (let i = 0; i < items.length; i++) next[keys[items[i]!]! + 1]!++;
  for (let key = 1; key < next.length; key++) next[key]! += next[key - 1]!;
  for (let i = 0; i < items.length; i++) sorted[next[keys[items[i]!]!]!++] = items[i]!;
  return sorted;
}
