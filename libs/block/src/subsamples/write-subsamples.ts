import { crc32 } from "node:zlib";
import { heap } from "@hearth/columns";
import { invariant } from "@hearth/errors";
import { labelValue } from "@hearth/labels";
import type { ProfileRows } from "@hearth/profile";
import { pickSymbols, type Symbols } from "@hearth/symbols";
import { PROFILE_TYPE_LABEL, type Section } from "../block-meta.ts";
import { SectionWriter } from "../codec/section-bytes.ts";
import { compressSection, type EncodedSection } from "../codec/section-codec.ts";
import { renumbered } from "../depth-first.ts";
import { encodeSymbolSections } from "../arrange-symbols.ts";
import {
  type SubsampledType,
  type Subsample,
  encodeSubsamples,
  encodeRetainedSamples,
} from "./subsamples-section.ts";
import { type RetainedSamples, sumOf } from "./retained-samples.ts";
import { downsample } from "./downsample.ts";

/**
 * A subsample (a random selection of the samples) is stored only if it has at most this share of
 * the entries of the next finer one. The same rule decides whether it gets its own symbols.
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
