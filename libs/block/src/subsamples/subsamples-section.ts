/**
 * The `subsamples` section lists the subsamples of a dataset, and the `retained` section has their
 * content. A subsample has all rows and their totals, but retains only a random selection of the
 * samples. A row is what one profile has for one series: a time, a total and its samples.
 */
import { heap, type Memory } from "@hearth/columns";
import { DataLossError } from "@hearth/errors";
import type { RowColumns, SamplePage } from "@hearth/profile";

import type { DatasetMeta, Section, SectionKind } from "../block-meta.ts";
import { openSection, SectionReader, SectionWriter } from "../codec/section-codec.ts";
import { fetchStored, type RangeReader, sectionOf } from "../dataset-reader.ts";
import {
  apportion,
  retainedCountOf,
  type RetainedSamples,
  sampleSystematically,
  seedOf,
  sumOf,
} from "./retained-samples.ts";

/** Says where a subsample is stored. Its content is read with `fetchRetainedSamples`. */
export interface Subsample {
  readonly stacktraceCount: number;
  /** The `names` and `symbols` of the retained samples. Several subsamples may share them. */
  readonly symbols: readonly Section[];
  readonly types: readonly SubsampledType[];
}

/** The retained samples of the rows `[firstRow, endRow)`, which have one profile type. */
export interface SubsampledType {
  readonly firstRow: number;
  readonly endRow: number;
  /** The most that a retained sample stands for. It is infinite if a total is 2^52 or more. */
  readonly samplingInterval: number;
  /** The number of distinct stack traces that each row retains, added up over the rows. */
  readonly entryCount: number;
  readonly retained: Section;
}

/**
 * Encodes a list of subsamples, whose offsets count from the start of `retained`. A subsample
 * without symbols uses those of its dataset.
 */
export function encodeSubsamples(subsamples: readonly Subsample[]): Uint8Array {
  const writer = new SectionWriter();
  const place = ({ offset, sizeBytes, rawSizeBytes, crc }: Section): void => {
    for (const number of [offset, sizeBytes, rawSizeBytes, crc]) writer.uint(number);
  };
  writer.uint(subsamples.length);
  for (const { stacktraceCount, symbols, types } of subsamples) {
    writer.uint(symbols.length > 0 ? stacktraceCount : 0);
    symbols.forEach(place);
    writer.uint(types.length);
    for (const { firstRow, endRow, samplingInterval, entryCount, retained } of types) {
      for (const number of [
        endRow - firstRow,
        samplingInterval < Infinity ? samplingInterval : 0,
        entryCount,
      ])
        writer.integer(number);
      place(retained);
    }
  }
  return writer.written();
}

/**
 * Returns the subsamples of a dataset, the finest first, with offsets from the start of the block.
 *
 * @throws {DataLossError} if the section is corrupt.
 */
export function decodeSubsamples(bytes: Uint8Array, dataset: DatasetMeta, block: string): Subsample[] {
  const reader = new SectionReader(bytes, "subsamples");
  const whole = sectionOf(dataset, "retained", block);
  const place = (kind: SectionKind): Section => {
    const [offset, sizeBytes, rawSizeBytes, crc] = [
      reader.uint(),
      reader.uint(),
      reader.uint(),
      reader.uint(),
    ];
    if (offset + sizeBytes > whole.sizeBytes) throw corrupt("a subsample lies outside its section");
    const codec = sizeBytes < rawSizeBytes ? "zstd" : "none";
    return { kind, offset: whole.offset + offset, sizeBytes, rawSizeBytes, crc, codec };
  };
  const subsamples = Array.from({ length: reader.count() }, (): Subsample => {
    const ownCount = reader.uint();
    const symbols = (["names", "symbols"] as const).map((kind) =>
      ownCount > 0 ? place(kind) : sectionOf(dataset, kind, block),
    );
    let row = 0;
    const types = Array.from({ length: reader.count() }, () => ({
      firstRow: row,
      endRow: (row += reader.uint()),
      samplingInterval: reader.integer() || Infinity,
      entryCount: reader.uint(),
      retained: place("retained"),
    }));
    return { stacktraceCount: ownCount || dataset.stacktraceCount, symbols, types };
  });
  reader.end();
  return subsamples;
}

/**
 * Stores how often each stack trace was picked instead of its value, so that proportional sample
 * types, such as `cpu` and `samples`, encode alike.
 */
export function encodeRetainedSamples(
  retained: RetainedSamples,
  { firstRow, endRow }: Pick<SubsampledType, "firstRow" | "endRow">,
): Uint8Array {
  const { first, stack, weight, samplingInterval, frameless } = retained;
  const writer = new SectionWriter();
  for (let row = firstRow; row < endRow; row++) {
    writer.uint(first[row + 1]! - first[row]!);
    writer.integer(frameless[row]!);
    for (let i = first[row]!, last = 0; i < first[row + 1]!; last = stack[i++]!) {
      const count = Math.round(weight[i]! / samplingInterval[row]!);
      writer.uint(2 * (stack[i]! - last) + Number(count > 1));
      if (count > 1) writer.uint(count);
    }
  }
  return writer.written();
}

/**
 * Decodes the retained samples of `subsample.types`, which may be only some of the types. Other
 * rows get none.
 *
 * @param parts - the retained samples of each type, decompressed.
 * @throws {DataLossError} if they are corrupt, or don't fit the rows.
 */
export function decodeRetainedSamples(
  parts: readonly Uint8Array[],
  subsample: Subsample,
  rows: RowColumns,
  memory: Memory = heap,
): RetainedSamples {
  const size = subsample.types.reduce(
    (sum, { entryCount }, i) => sum + Math.min(entryCount, parts[i]!.length),
    0,
  );
  const retained = {
    first: memory.uint32(rows.count + 1),
    stack: memory.uint32(size),
    weight: memory.float64(size),
    samplingInterval: memory.float64(rows.count),
    frameless: memory.float64(rows.count),
  };
  for (const [i, { firstRow, endRow }] of subsample.types.entries()) {
    if (endRow > rows.count) throw corrupt("a subsample has too many rows");
    const reader = new SectionReader(parts[i]!, "retained");
    for (let row = firstRow; row < endRow; row++)
      if (readRow(reader, retained, row, rows.total.low[row]!) >= subsample.stacktraceCount)
        throw corrupt("a retained sample refers to an unknown stack trace");
    reader.end();
    retained.first.fill(
      retained.first[endRow]!,
      endRow,
      (subsample.types[i + 1]?.firstRow ?? rows.count) + 1,
    );
  }
  return retained;
}

/** Decodes one row into `retained`, and returns the highest stack trace number in it. */
function readRow(reader: SectionReader, retained: RetainedSamples, row: number, total: number): number {
  const { first, stack, weight } = retained;
  const start = first[row]!;
  const end = (first[row + 1] = start + reader.count());
  const framed = total - (retained.frameless[row] = reader.integer());
  let last = 0;
  let count = 0;
  for (let i = start; i < end; i++) {
    const code = reader.uint();
    stack[i] = last += code >>> 1;
    count += weight[i] = code & 1 ? reader.uint() : 1;
  }
  if (end > stack.length || Math.sign(framed) !== Math.sign(count))
    throw corrupt("retained samples do not fit the total of their row");
  const samplingInterval = (retained.samplingInterval[row] = count && framed / count);
  for (let i = start; i < end; i++) weight[i]! *= samplingInterval;
  return last;
}

function corrupt(problem: string): DataLossError {
  return new DataLossError(`block: ${problem}: section=retained`);
}

/**
 * Fetches and decodes the samples that a subsample (a stored random selection, weighted by value)
 * has retained for `subsample.types`.
 *
 * @throws {DataLossError} if they are corrupt.
 */
export async function fetchRetainedSamples(
  subsample: Subsample,
  { rows, reader, block, memory }: { rows: RowColumns; reader: RangeReader; block: string; memory?: Memory },
  signal: AbortSignal,
): Promise<RetainedSamples> {
  const parts = await fetchStored(
    subsample.types.map(({ retained }) => retained),
    reader,
    signal,
  );
  return decodeRetainedSamples(
    parts.map(({ section, stored }) => openSection(section, stored, block)),
    subsample,
    rows,
    memory,
  );
}

/** Turns the selected rows' retained samples into a page. They add up to each row's exact total. */
export function pageOfRetainedSamples(
  retained: RetainedSamples,
  rows: RowColumns,
  selected: Uint32Array,
  memory: Memory = heap,
): SamplePage {
  const { first, stack, weight, frameless } = retained;
  const capacity = selected.reduce((sum, row) => sum + first[row + 1]! - first[row]! + 1, 0);
  const [stacktrace, low] = [memory.uint32(capacity), memory.float64(capacity)];
  const firstSample = memory.uint32(rows.count + 1);
  let count = 0;
  selected.forEach((row) => {
    firstSample[row] = count;
    if (frameless[row]! > 0) low[count++] = frameless[row]!;
    const start = count;
    count += first[row + 1]! - first[row]!;
    for (let to = start, end = count, from = first[row]!; to < end; to++, from++) {
      stacktrace[to] = stack[from]!;
      low[to] = weight[from]!;
    }
    // Most rows of a coarse subsample have one sample, which needs no rounding.
    const total = rows.total.low[row]! - frameless[row]!;
    if (count === start + 1) low[start] = total;
    else apportion(low.subarray(start, count), total, seedOf(rows, row, row));
    firstSample[row + 1] = count;
  });
  const samples = {
    count,
    stacktrace,
    value: { low, high: undefined },
    spanId: undefined,
    traceId: undefined,
  };
  return { rows: { ...rows, firstSample }, selected, samples };
}

/**
 * Downsamples a page of a dataset that has no suitable subsample. Samples that are not picked get
 * the value 0, and each row keeps its exact total.
 *
 * @param samplingInterval - the value that one picked sample should stand for.
 * @param numberOf - is 0 for the stack traces without frames, whose values stay as they are.
 */
export function downsamplePage(
  page: SamplePage,
  samplingInterval: number,
  numberOf: Uint32Array,
): SamplePage {
  const { rows, selected, samples } = page;
  const { stacktrace, value } = samples;
  if (rows.total.high || value.high) return page;
  const low = new Float64Array(samples.count);
  for (const row of selected) {
    const [start, end] = [rows.firstSample[row]!, rows.firstSample[row + 1]!];
    for (let i = start; i < end; i++) if (numberOf[stacktrace[i]!] !== 0) low[i] = value.low[i]!;
    const values = low.subarray(start, end);
    const total = sumOf(values);
    const count = retainedCountOf(total, samplingInterval);
    if (total > 0 && count < values.length) {
      const seed = seedOf(rows, row, row + rows.count * rows.profileId[16 * row + 15]!);
      sampleSystematically(values, total, count, seed);
      apportion(values, total, seed);
    }
    if (total === rows.total.low[row]) continue;
    for (let i = start; i < end; i++) if (numberOf[stacktrace[i]!] === 0) low[i] = value.low[i]!;
  }
  return { ...page, samples: { ...samples, value: { low, high: undefined } } };
}
