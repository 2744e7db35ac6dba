import { heap, type Memory } from "@hearth/columns";
import type { RowColumns, SamplePage } from "@hearth/profile";
import { openSection } from "../codec/section-codec.ts";
import { fetchStored, type RangeReader } from "../dataset-reader.ts";
import { type Subsample, decodeRetainedSamples } from "./subsamples-section.ts";
import {
  retainedCountOf,
  sampleSystematically,
  type RetainedSamples,
  seedOf,
  apportion,
  sumOf,
} from "./retained-samples.ts";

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
