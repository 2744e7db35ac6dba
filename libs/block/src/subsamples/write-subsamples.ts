import { crc32 } from "node:zlib";
import { heap } from "@hearth/columns";
import { invariant } from "@hearth/errors";
import { labelValue } from "@hearth/labels";
import type { ProfileRows, SamplePage, Series } from "@hearth/profile";
import { pickSymbols, type Symbols } from "@hearth/symbols";

import { encodeSymbolSections } from "../arrange-symbols.ts";
import { PROFILE_TYPE_LABEL, type Section } from "../block-meta.ts";
import { compressSection, type EncodedSection, SectionWriter } from "../codec/section-codec.ts";
import { renumbered } from "../depth-first.ts";
import { downsample } from "./downsample.ts";
import { RetainedSampleList, type RetainedSamples, seedOf, sumOf } from "./retained-samples.ts";
import {
  type SubsampledType,
  type Subsample,
  encodeSubsamples,
  encodeRetainedSamples,
} from "./subsamples-section.ts";

/**
 * A subsample (a random selection of the samples) is stored only if it has at most this share of
 * the entries (stacks with their weights) of the next finer one. Likewise, it gets its own symbols
 * only if they have at most this share of the stacks of the symbols that it would otherwise use.
 */
const MAX_SHARE = 0.6;

/**
 * Opening a subsample costs as much as reading about this many entries, so none need be smaller.
 */
const FEW_ENTRIES = 256;

export interface SubsampleOptions {
  /** The factor by which the value per retained sample grows from one subsample to the next. */
  readonly ratio: number;
  /** Whether the dataset also stores all samples and symbols, as all blocks but rollups do. */
  readonly hasSamples: boolean;
}

type RowRange = Pick<SubsampledType, "firstRow" | "endRow">;

/**
 * Makes ever coarser subsamples from the finest one, and returns the sections `subsamples` and
 * `retained`. There are none if the rows have too few values for a subsample to save much.
 *
 * @throws {InvariantError} if the retained samples of a row do not add up to its total.
 */
export function encodeSubsampleSections(
  dataset: ProfileRows & { readonly symbols: Symbols },
  finest: RetainedSamples,
  { ratio, hasSamples }: SubsampleOptions,
): EncodedSection[] {
  const { rows } = dataset;
  const ranges = typeRanges(dataset);
  const type = new Uint32Array(rows.count);
  for (const [i, { firstRow, endRow }] of ranges.entries()) type.fill(i, firstRow, endRow);

  const content = new RetainedSection();
  const subsamples: Subsample[] = [];
  let [retained, symbols] = [finest, dataset.symbols];
  // Where the current symbols are stored. An empty list stands for the dataset's own sections.
  let places: Section[] | undefined = hasSamples ? [] : undefined;
  for (let finerCount = hasSamples ? rows.firstSample[rows.count]! : Infinity; ;) {
    if (retained.stack.length <= MAX_SHARE * finerCount) {
      finerCount = retained.stack.length;
      const used = pickSymbols(symbols, retained.stack);
      if (!places || stackCountOf(used.symbols) <= MAX_SHARE * stackCountOf(symbols)) {
        retained = withStacks(retained, renumbered(retained.stack, used.remap, heap));
        symbols = used.symbols;
        places = Array.from(encodeSymbolSections(symbols, heap), ({ raw }) => content.add(raw));
      }
      const types = ranges.map((range) => subsampledType(retained, dataset, range, content));
      subsamples.push({ stacktraceCount: stackCountOf(symbols), symbols: places, types });
    }
    if (retained.stack.length <= Math.max(FEW_ENTRIES, 2 * rows.count)) break;
    const samplingIntervals = ranges.map((range) => ratio * meanSamplingInterval(retained, range));
    retained = downsample(retained, symbols, { timeMs: rows.timeMs, type }, samplingIntervals);
  }
  if (subsamples.length === 0) return [];
  return [
    { kind: "subsamples", raw: encodeSubsamples(subsamples), compression: "normal" },
    { kind: "retained", raw: content.writer.written(), compression: "own" },
  ];
}

function withStacks(retained: RetainedSamples, stack: Uint32Array): RetainedSamples {
  return { ...retained, stack };
}

/** Series are sorted by their profile type first, so the rows of a type follow each other. */
function typeRanges({ series, rows }: ProfileRows): RowRange[] {
  const types = series.map(({ labels }) => labelValue(labels, PROFILE_TYPE_LABEL));
  const ranges: RowRange[] = [];
  for (let firstRow = 0, endRow = 1; endRow <= rows.count; endRow++) {
    if (endRow < rows.count && types[rows.series[endRow]!] === types[rows.series[firstRow]!]) continue;
    ranges.push({ firstRow, endRow });
    firstRow = endRow;
  }
  return ranges;
}

function subsampledType(
  retained: RetainedSamples,
  { rows: { total } }: ProfileRows,
  range: RowRange,
  content: RetainedSection,
): SubsampledType {
  const { firstRow, endRow } = range;
  // A type with a total of 2^52 or more gets no retained samples.
  if (total.high?.subarray(firstRow, endRow).some(Boolean))
    return { ...range, samplingInterval: Infinity, entryCount: 0, retained: content.add(new Uint8Array(1)) };
  let samplingInterval = 1;
  for (let row = firstRow; row < endRow; row++) {
    const missing = total.low[row]! - retained.frameless[row]! - weightOf(retained, row);
    invariant(
      Math.abs(missing) <= 1e-9 * total.low[row]!,
      "block: retained samples do not add up to the total of their row",
    );
    samplingInterval = Math.max(samplingInterval, Math.ceil(retained.samplingInterval[row]!));
  }
  const entryCount = retained.first[endRow]! - retained.first[firstRow]!;
  return {
    ...range,
    samplingInterval,
    entryCount,
    retained: content.add(encodeRetainedSamples(retained, range)),
  };
}

/** The mean is weighted by value, so that many tiny rows with one sample each don't lower it. */
function meanSamplingInterval(retained: RetainedSamples, { firstRow, endRow }: RowRange): number {
  let [sum, total] = [0, 0];
  for (let row = firstRow; row < endRow; row++) {
    const weight = weightOf(retained, row);
    sum += weight * retained.samplingInterval[row]!;
    total += weight;
  }
  return sum / total;
}

function weightOf({ first, weight }: RetainedSamples, row: number): number {
  return sumOf(weight.subarray(first[row], first[row + 1]));
}

function stackCountOf({ stacktraces }: Symbols): number {
  return stacktraces.parent.length;
}

/** Builds the section `retained`, which consists of separately compressed chunks. */
class RetainedSection {
  readonly writer = new SectionWriter();
  #latest: { readonly raw: Uint8Array; readonly place: Section } | undefined;

  /** Compresses and appends a chunk, unless it equals the one before. */
  add(raw: Uint8Array): Section {
    if (this.#latest && Buffer.compare(this.#latest.raw, raw) === 0) return this.#latest.place;
    const { bytes, codec } = compressSection(raw, "normal");
    const sizes = { offset: this.writer.length, sizeBytes: bytes.length, rawSizeBytes: raw.length };
    this.writer.bytes(bytes);
    this.#latest = { raw, place: { kind: "retained", ...sizes, crc: crc32(bytes), codec } };
    return this.#latest.place;
  }
}

/**
 * The finest subsample (random selection of the samples) of a block retains one sample for this
 * many values, up to about `MAX_RETAINED_SAMPLES` in all.
 */
const DOWNSAMPLING_FACTOR = 16;
export const MAX_RETAINED_SAMPLES = 2 ** 20;

/** Returns about how many samples the finest subsample of a dataset retains at most. */
export function finestRetainedCount(valueCount: number): number {
  // See `retainedCountsOf` for the factor of 2.
  return Math.min(MAX_RETAINED_SAMPLES, (2 * valueCount) / DOWNSAMPLING_FACTOR);
}

/**
 * Returns how many samples each profile type retains. The sampling error depends only on that
 * number, so a type with few values, such as locks, gets as many as the average type. That less
 * than doubles the sum.
 */
export function retainedCountsOf(
  valueCounts: readonly number[],
  {
    downsamplingFactor,
    minPerType,
    maxInAll,
  }: Record<"downsamplingFactor" | "minPerType" | "maxInAll", number>,
): number[] {
  const mean = valueCounts.reduce((sum, count) => sum + count, 0) / valueCounts.length;
  const wanted = valueCounts.map((count) => Math.max(minPerType, Math.max(count, mean) / downsamplingFactor));
  const scale = Math.min(1, maxInAll / wanted.reduce((sum, count) => sum + count, 0));
  return wanted.map((count) => scale * count);
}

/**
 * Draws the finest subsample of a dataset from one page of samples after another. The totals are
 * not known until the end, so the sampling interval (the value that one retained sample stands for)
 * follows the mean of the values so far.
 */
export class PageSampler {
  readonly retained = new RetainedSampleList();
  readonly #valueCount: number;
  readonly #types = new Map<
    string,
    { total: number; valueCount: number; rowCount: number; samplingInterval: number }
  >();

  /** @param valueCount - an upper bound on the number of sample values in the dataset. */
  constructor(valueCount: number) {
    this.#valueCount = valueCount;
  }

  /** Returns a function to call for each selected row. See {@link RetainedSampleList.draw}. */
  open(
    { rows, selected, samples }: SamplePage,
    series: readonly Series[],
  ): (row: number, key: number, order: Uint32Array) => void {
    const typeOf = (row: number) => {
      const name = labelValue(series[rows.series[row]!]!.labels, PROFILE_TYPE_LABEL);
      if (!this.#types.has(name))
        this.#types.set(name, { total: 0, valueCount: 0, rowCount: 0, samplingInterval: 0 });
      return this.#types.get(name)!;
    };
    for (const row of selected) {
      const type = typeOf(row);
      type.total += rows.total.low[row]!;
      type.valueCount += rows.firstSample[row + 1]! - rows.firstSample[row]!;
    }
    this.#updateSamplingIntervals();
    return (row, key, order) => {
      const type = typeOf(row);
      // If values keep growing, the interval lags behind and too many samples are retained. To
      // bound the memory, each further row then retains only one.
      const isCoarsest = this.retained.count > 2 * MAX_RETAINED_SAMPLES || rows.total.high?.[row];
      const samplingInterval = isCoarsest ? Infinity : type.samplingInterval;
      const seed = seedOf(rows, row, type.rowCount++);
      this.retained.draw(samples, { key, first: rows.firstSample[row]!, order }, { samplingInterval, seed });
    };
  }

  #updateSamplingIntervals(): void {
    const types = [...this.#types.values()].filter(({ valueCount }) => valueCount > 0);
    const valueCounts = types.map(({ valueCount }) => valueCount);
    const seenShare = valueCounts.reduce((sum, count) => sum + count, 0) / this.#valueCount;
    const limits = {
      downsamplingFactor: DOWNSAMPLING_FACTOR,
      minPerType: 0,
      maxInAll: seenShare * MAX_RETAINED_SAMPLES,
    };
    for (const [i, count] of retainedCountsOf(valueCounts, limits).entries())
      types[i]!.samplingInterval = types[i]!.total / count;
  }
}
