import { type ExactColumn, grown } from "@hearth/columns";
import type { RowColumns, SampleColumns } from "@hearth/profile";
import type { SampleFilter, SamplePredicate } from "../select/sample-filter.ts";
import type { IndexedStacks, Selection } from "../selection.ts";

/**
 * A local copy of `WORD` from `@hearth/columns`. Reading the imported binding for every
 * sample makes summing 10% slower.
 */
const WORD = 2 ** 52;
/** A sum is `high * WORD + low`. This is the `high` of the largest sum, 2^63 - 1. */
const LARGEST_HIGH = 2 ** 11 - 1;
/**
 * A shared table often gains a few entries during a query. Without this much room for them, a tiny
 * query would allocate its long columns a second time, at twice the length.
 */
const HEADROOM = 1 / 8;

/** The columns and filters that are needed to sum the samples of a dataset. */
export interface SampledDataset {
  readonly rows: RowColumns;
  readonly samples: SampleColumns;
  /** Maps each of the dataset's stack traces to its entry in a table. */
  readonly numberOf: Uint32Array;
  /** Has a 1 for each stack trace that is summed. Undefined if all are. */
  readonly kept: Uint8Array | undefined;
  readonly inSpan: SamplePredicate;
}

/** A sparse vector of sums: `numbers[i]` is the table entry that sum `i` belongs to. */
export interface NonZeroSums extends ExactColumn {
  readonly numbers: Uint32Array;
}

/**
 * A table that queries share has the stacks of every service that was queried, so allocating a sum
 * for each would cost more than summing a query's own samples. A finished query therefore leaves
 * its zeroed sums here for the next one, unless they are garbage collected first.
 */
let spare: WeakRef<SampleSums> | undefined;

/** Keeps one exact sum for each entry of a table: a node of a call tree, or a stack trace. */
export class SampleSums {
  low: Float64Array = new Float64Array(0);
  high: Float64Array | undefined;
  /** The entries whose sum is not 0. */
  #touched = new Uint32Array(0);
  #touchedCount = 0;
  /** Whether sums were added without noting them in `#touched`. */
  #isDense = false;
  /** The number of entries that may have a sum. The columns can be far longer. */
  #count = 0;

  /** Returns sums that are all 0, if possible with the columns of an earlier query. */
  static reused(): SampleSums {
    const sums = spare?.deref() ?? new SampleSums();
    spare = undefined;
    return sums;
  }

  /** Passes these sums on to a later query. Call it after {@link drain}, and stop using them. */
  release(): void {
    if (this.#count === 0 && !this.high) spare = new WeakRef(this);
  }

  /** Makes room for a table with `count` entries, until the next {@link drain}. */
  reserve(count: number): void {
    const isEmpty = this.#count === 0;
    this.#count = Math.max(this.#count, count);
    if (count <= this.low.length) return;
    // Copying zeros would make the kernel provide pages that we might never write to.
    const length = Math.max(Math.ceil(count * (1 + HEADROOM)), 2 * this.low.length);
    this.low = isEmpty ? new Float64Array(length) : grown(this.low, length);
    this.#touched = isEmpty ? new Uint32Array(length) : grown(this.#touched, length);
    if (this.high) this.high = grown(this.high, length);
  }

  /** Adds the samples of a page that pass the filter. */
  addPage(
    page: Selection,
    { table, numberOf, isAsStored }: IndexedStacks<unknown>,
    filter: SampleFilter,
  ): void {
    const rows = page.rows!;
    const dataset = {
      rows,
      samples: page.samples!,
      numberOf,
      kept: filter.stacks(page),
      inSpan: filter.spans(page),
    };
    this.reserve(table.count);
    const isPlain = isAsStored && !dataset.kept && !dataset.inSpan && !dataset.samples.value.high;
    for (const row of filter.rows(page)) {
      const [start, end] = [rows.firstSample[row]!, rows.firstSample[row + 1]!];
      if (isPlain) this.#addDensely(dataset.samples, start, end);
      else this.#addSamples(dataset, start, end);
    }
  }

  /**
   * Adds sums, and returns how many were given. Call {@link reserve} first.
   *
   * @param kept - has a 0 for each sum that is left out.
   */
  addSums({ numbers, low, high }: NonZeroSums, kept?: Uint8Array): number {
    for (let i = 0; i < numbers.length; i++)
      if (!kept || kept[i] !== 0) this.#add(numbers[i]!, low[i]!, high ? high[i]! : 0);
    return numbers.length;
  }

  /** Returns the sums that are not 0, and starts again from zero. */
  drain(): NonZeroSums {
    if (this.#isDense) this.#findTouched();
    const numbers = this.#touched.slice(0, this.#touchedCount);
    this.#touchedCount = this.#count = 0;
    return {
      numbers,
      low: drainValues(this.low, numbers),
      high: this.high && drainValues(this.high, numbers),
    };
  }

  /**
   * The sums of a large dataset don't fit the processor's caches, so most additions wait for
   * memory. If no branch depends on a sum, the processor can load many of them at once, which makes
   * this loop several times faster.
   */
  #addDensely({ stacktrace, value: { low } }: SampleColumns, start: number, end: number): void {
    const sums = this.low;
    this.#isDense = true;
    for (let sample = start; sample < end; sample++) {
      const number = stacktrace[sample]!;
      const sum = sums[number]! + low[sample]!;
      if (sum < WORD) sums[number] = sum;
      else this.#add(number, low[sample]!, 0);
    }
  }

  #findTouched(): void {
    const { low, high } = this;
    const touched = this.#touched;
    let count = 0;
    for (let number = 0; number < this.#count; number++)
      if (low[number] !== 0 || (high && high[number] !== 0)) touched[count++] = number;
    this.#touchedCount = count;
    this.#isDense = false;
  }

  #addSamples({ samples, numberOf, kept, inSpan }: SampledDataset, start: number, end: number): void {
    const { low, high } = samples.value;
    for (let sample = start; sample < end; sample++) {
      const stacktrace = samples.stacktrace[sample]!;
      if ((kept && kept[stacktrace] === 0) || (inSpan && !inSpan(sample))) continue;
      this.#add(numberOf[stacktrace]!, low[sample]!, high ? high[sample]! : 0);
    }
  }

  /** Adds `high · 2^52 + low`. As in `ExactSums`, the sum is clamped to 2^63 - 1. */
  #add(number: number, low: number, high: number): void {
    const before = this.low[number]!;
    if (before === 0 && low + high > 0 && !this.high?.[number]) this.#touched[this.#touchedCount++] = number;
    const sum = before + low;
    if (sum < WORD && high === 0) {
      this.low[number] = sum;
      return;
    }
    this.high ??= new Float64Array(this.low.length);
    const carried = sum >= WORD;
    const sumHigh = this.high[number]! + high + (carried ? 1 : 0);
    const isTooLarge = sumHigh > LARGEST_HIGH;
    this.low[number] = isTooLarge ? WORD - 1 : carried ? sum - WORD : sum;
    this.high[number] = isTooLarge ? LARGEST_HIGH : sumHigh;
  }
}

function drainValues(values: Float64Array, numbers: Uint32Array): Float64Array {
  const drained = new Float64Array(numbers.length);
  for (let i = 0; i < numbers.length; i++) {
    drained[i] = values[numbers[i]!]!;
    values[numbers[i]!] = 0;
  }
  return drained;
}
