import { Arena } from "@hearth/columns";
import type { SeriesIndex } from "@hearth/labels";
import { mapAhead, Semaphore, throwIfAborted } from "@hearth/runtime";
import type { Symbols } from "@hearth/symbols";
import { type DatasetMeta, hasSection, PROFILE_TYPE_LABEL } from "../block-meta.ts";
import { decodeSubsamples, fetchRetainedSamples } from "../subsamples/subsamples-section.ts";
import { RetainedSampleList, seedOf, sequence } from "../subsamples/retained-samples.ts";
import { fetchSections, type RangeReader } from "../dataset-reader.ts";
import { faultOf, FaultySourcesError } from "../merge/faulty-sources-error.ts";
import { readSamplePages } from "../read-sample-pages.ts";
import { decodeNames, decodeSymbols } from "../sections/symbols-section.ts";
import { decodeProfiles, type StoredRows } from "../sections/profiles-section.ts";
import { decodeSeriesSection } from "../sections/series-section.ts";
import type { TimeSpan, BlockKind } from "../block-kind.ts";
import { MAX_RETAINED_SAMPLES } from "../subsamples/write-subsamples.ts";

/** A dataset in one of the blocks that a rollup (a downsampled copy of a period) is made from. */
export interface RollupSource {
  readonly block: string;
  readonly kind: BlockKind;
  readonly meta: DatasetMeta;
  readonly reader: RangeReader;
}

export interface SourceRows extends StoredRows {
  readonly index: SeriesIndex;
  /** The rows that lie in the rollup's period. */
  readonly selected: Uint32Array;
  /** The interval over which the source's rows were summed, if they were. */
  readonly resolutionMs: number | undefined;
  /** Returns a row's profile type. */
  readonly typeOf: (row: number) => string;
}

export interface WantedSamples extends SourceRows {
  /** For each selected row, the output row under which its drawn samples are collected. */
  readonly keys: Uint32Array;
  /** The most that one drawn sample may stand for, in the unit of the row's values. */
  readonly samplingIntervalOf: (row: number) => number;
}

interface SourceSamples {
  readonly list: RetainedSampleList;
  readonly symbols: Symbols;
}

/**
 * Sampling each row independently lets random errors add up. So we draw this many times the wanted
 * samples, and `downsample` later reduces them in a way that cancels errors.
 */
const OVERSAMPLING_FACTOR = 16;

/** The services whose datasets we hold at a time, and the requests that may be under way for them. */
const AHEAD = { services: 8, requests: 32 };
/** The share of the job's memory that those datasets may take. */
const AHEAD_SHARE = 1 / 16;
/** A larger dataset is mostly samples, which a rollup doesn't need. */
const MAX_WHOLE_BYTES = 256 << 10;

/**
 * Yields the datasets of each service, with the small ones already in memory. A rollup reads four or
 * five parts of each dataset, one after another. With thousands of small services, it would spend
 * nearly all its time waiting for the bucket.
 */
export function fetchServicesAhead(
  services: Iterable<readonly RollupSource[]>,
  memoryBytes: number,
  signal: AbortSignal,
): AsyncIterable<RollupSource[]> {
  const requests = new Semaphore(AHEAD.requests);
  let hasFailed = false;
  const fetchWhole = async (source: RollupSource): Promise<RollupSource> => {
    const { offset: start, sizeBytes } = source.meta;
    // The first read of a part will meet the failure again, and report it.
    const bytes = hasFailed
      ? undefined
      : await source.reader.read(start, sizeBytes, signal).catch(() => undefined);
    hasFailed ||= !bytes;
    if (!bytes) return source;
    // Each part gets a copy, as it would from the bucket.
    const read = async (offset: number, length: number) =>
      new Uint8Array(bytes.subarray(offset - start, offset - start + length));
    return { ...source, reader: { read } };
  };
  return mapAhead(services, AHEAD.services, (sources) => {
    let freeBytes = (AHEAD_SHARE * memoryBytes) / AHEAD.services;
    const fetch = async (source: RollupSource): Promise<RollupSource> => {
      if (source.meta.sizeBytes > Math.min(freeBytes, MAX_WHOLE_BYTES)) return source;
      freeBytes -= source.meta.sizeBytes;
      return requests.run(() => fetchWhole(source), signal);
    };
    return Promise.all(sources.map(fetch));
  });
}

/** @throws {FaultySourcesError} if the source is missing, corrupt or unreadable. */
export function readSourceRows(
  source: RollupSource,
  period: TimeSpan,
  signal: AbortSignal,
): Promise<SourceRows> {
  return withSourceFaults(source, signal, async () => {
    const sections = await fetchSections(source.meta, ["series", "profiles"], source, signal);
    const index = decodeSeriesSection(sections.get("series")!);
    const stored = decodeProfiles(sections.get("profiles")!, {
      series: index.count,
      samples: source.meta.sampleCount,
    });
    const { count, timeMs, series } = stored.rows;
    const selected = sequence(count).filter(
      (row) => timeMs[row]! >= period.startMs && timeMs[row]! < period.endMs,
    );
    const types = index.columns.find(({ name }) => name === PROFILE_TYPE_LABEL);
    return {
      ...stored,
      index,
      selected,
      resolutionMs: source.kind.resolutionMs,
      typeOf: (row) => types?.values[types.valueOf[series[row]!]! - 1] ?? "",
    };
  });
}

/**
 * Reads the smallest stored subsample (a random selection of the samples) that is precise enough.
 * Without an intact one, it draws from all samples.
 *
 * @throws {FaultySourcesError} if the source is missing, corrupt or unreadable.
 */
export function readSourceSamples(
  source: RollupSource,
  wanted: WantedSamples,
  signal: AbortSignal,
): Promise<SourceSamples> {
  return withSourceFaults(source, signal, async () => {
    const subsampled = await fromSubsample(source, wanted, signal).catch(() => undefined);
    return subsampled ?? fromSamples(source, wanted, signal);
  });
}

async function fromSubsample(
  source: RollupSource,
  { rows, selected, keys, samplingIntervalOf }: WantedSamples,
  signal: AbortSignal,
): Promise<SourceSamples | undefined> {
  const { meta, block } = source;
  if (!hasSection(meta, "subsamples")) return undefined;
  const subsamples = decodeSubsamples(
    (await fetchSections(meta, ["subsamples"], source, signal)).get("subsamples")!,
    meta,
    block,
  );
  const subsample = subsamples.findLast(({ types }) =>
    types.every(({ samplingInterval, firstRow }) => samplingInterval < samplingIntervalOf(firstRow)),
  );
  if (!subsample) return undefined;
  const retained = await fetchRetainedSamples(subsample, { ...source, rows }, signal);
  const list = new RetainedSampleList();
  for (const row of selected) list.addRow(retained, row, keys[row]!);
  return {
    list,
    symbols: await readSymbols({ ...source, meta: { ...meta, sections: subsample.symbols } }, signal),
  };
}

async function fromSamples(
  source: RollupSource,
  wanted: WantedSamples,
  signal: AbortSignal,
): Promise<SourceSamples> {
  const symbols = await readSymbols(source, signal);
  const stacktraceCount = symbols.stacktraces.parent.length;
  const paged = { ...source, stored: wanted, stacktraceCount, direct: source.reader, arena: new Arena() };
  const [list, ordinals] = [new RetainedSampleList(), new Map<string, number>()];
  for await (const { rows, selected, samples } of readSamplePages(paged, wanted.selected, signal)) {
    const inOrder = sequence(samples.count);
    for (const row of selected) {
      const [first, type] = [rows.firstSample[row]!, wanted.typeOf(row)];
      const order = inOrder.subarray(0, rows.firstSample[row + 1]! - first);
      const seed = seedOf(rows, row, ordinals.set(type, (ordinals.get(type) ?? 0) + 1).get(type)!);
      const samplingInterval =
        wanted.samplingIntervalOf(row) / (list.count < MAX_RETAINED_SAMPLES ? OVERSAMPLING_FACTOR : 1);
      list.draw(samples, { key: wanted.keys[row]!, first, order }, { samplingInterval, seed });
    }
  }
  return { list, symbols };
}

async function readSymbols(source: RollupSource, signal: AbortSignal): Promise<Symbols> {
  const sections = await fetchSections(source.meta, ["names", "symbols"], source, signal);
  return decodeSymbols(sections.get("symbols")!, decodeNames(sections.get("names")!));
}

async function withSourceFaults<T>(
  { block }: RollupSource,
  signal: AbortSignal,
  read: () => Promise<T>,
): Promise<T> {
  try {
    return await read();
  } catch (error) {
    throwIfAborted(signal);
    const fault = faultOf(block, error);
    throw fault ? new FaultySourcesError([fault], { cause: error }) : error;
  }
}
