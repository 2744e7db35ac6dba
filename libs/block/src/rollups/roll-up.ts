import { heap, WORD } from "@hearth/columns";
import { labelValue } from "@hearth/labels";
import { DurationInferrer, Intervals } from "@hearth/profile";
import { mapAhead, ulidFrom, ulidTimeMs } from "@hearth/runtime";
import { DAY_MS, HOUR_MS, MINUTE_MS } from "@hearth/runtime/time-units";
import { SymbolsBuilder } from "@hearth/symbols";

import type { RollupPeriod, TimeSpan } from "../block-kind.ts";
import { INDEXED_LABELS, PROFILE_TYPE_LABEL } from "../block-meta.ts";
import { BlockWriter } from "../block-writer.ts";
import type { ByteSink } from "../byte-sink.ts";
import type { DatasetCounts } from "../codec/dataset-payload.ts";
import type { EncodedSection } from "../codec/section-codec.ts";
import { contentDigestOf, digestOfPeriod } from "../content-digest.ts";
import { depthFirst } from "../depth-first.ts";
import { DuplicateFilter } from "../duplicate-filter.ts";
import { fetchBlockMeta } from "../fetch-block-meta.ts";
import { namesProblem } from "../indexed-labels.ts";
import type { MergedBlock, MergeSource } from "../merge/block-merge.ts";
import { encodeSeriesSection } from "../sections/series-section.ts";
import { downsample } from "../subsamples/downsample.ts";
import {
  encodeSubsampleSections,
  MAX_RETAINED_SAMPLES,
  retainedCountsOf,
} from "../subsamples/write-subsamples.ts";
import { RetainedSampleList, sequence } from "../subsamples/retained-samples.ts";
import {
  type BuiltSums,
  isWorkloadOrVersionLabel,
  measureRows,
  RowSummer,
  typedRows,
} from "../sums/summed-rows.ts";
import { encodeSummedRows, PlaceSums } from "../sums/summed-section.ts";
import {
  fetchServicesAhead,
  readSourceSamples,
  readSourceRows,
  type RollupSource,
  type SourceRows,
  type WantedSamples,
} from "./rollup-source.ts";

export interface RollupInput<Sink extends ByteSink> {
  /** All blocks of one tenant that overlap the period. None may be a segment. */
  readonly sources: readonly MergeSource[];
  readonly period: RollupPeriod;
  readonly openSink: () => Sink;
  /**
   * Ten random bytes for the ID, which must be new: a period may be rolled up again from the same
   * blocks, while the object of its last rollup is being removed.
   */
  readonly entropy: Uint8Array;
  /** The memory that the job may take. With less, it keeps fewer samples and labels. */
  readonly memoryBytes: number;
  /** The newest version of the format that the block may have. By default, any. */
  readonly maxFormatVersion?: number;
}

/**
 * Builds a rollup: a downsampled copy of a tenant's profiles of one period, in which each profile
 * counts once. It applies no deletions.
 *
 * @returns undefined if the period has no profiles, or more profile types than the index allows.
 * @throws {FaultySourcesError} with the first source that is missing, corrupt or unreadable.
 * @remarks This function is CPU-bound, so call it in a worker thread.
 */
export async function rollUp<Sink extends ByteSink>(
  input: RollupInput<Sink>,
  signal: AbortSignal,
): Promise<MergedBlock<Sink> | undefined> {
  const { sources, period } = input;
  const { tenant } = sources[0]!.meta;
  const shard = Math.min(...sources.map(({ meta }) => meta.shard));
  const sink = input.openSink();
  const writer = new BlockWriter({ tenant, shard, kind: period.kind, createdBy: "" }, sink, input);
  const all = sources
    .flatMap(({ meta: { id, kind, datasets }, reader }) =>
      datasets.map((meta) => ({ block: id, kind, meta, reader })),
    )
    .filter(({ meta }) => meta.minTimeMs < period.endMs && meta.maxTimeMs >= period.startMs)
    .sort((a, b) => a.meta.minTimeMs - b.meta.minTimeMs || (a.block < b.block ? -1 : 1));
  const services = Map.groupBy(all, ({ meta }) => meta.service).values();
  for await (const datasets of fetchServicesAhead(services, input.memoryBytes, signal))
    await new ServiceRollup(datasets, input, signal).writeTo(writer);
  if (writer.datasets.length === 0 || writer.datasets.some(namesProblem)) return undefined;
  const timeMs = Math.max(...sources.map(({ meta }) => ulidTimeMs(meta.id)));
  // The block lists no sources (`origin`), or it would be mistaken for their replacement.
  const id = ulidFrom(timeMs, input.entropy);
  return { meta: writer.finish(id, undefined, await fetchSourceDigest(input, signal)), sink };
}

const CONCURRENT_META_READS = 16;

/**
 * The index lacks the digests of blocks, so we read them from the objects. If that fails, the rollup
 * is as good for queries, but a rebuild of the index will not keep it.
 */
async function fetchSourceDigest(
  { sources, period }: Pick<RollupInput<ByteSink>, "sources" | "period">,
  signal: AbortSignal,
): Promise<number | undefined> {
  const digestOf = async ({ meta, reader }: MergeSource): Promise<string> =>
    contentDigestOf((await fetchBlockMeta(reader, meta, signal)).meta, meta.tenant);
  const digests = Array.fromAsync(mapAhead(sources, CONCURRENT_META_READS, digestOf));
  return digests.then(
    (all) => digestOfPeriod(all, period),
    () => undefined,
  );
}

/**
 * A rollup stores subsamples: random selections of the samples. The largest retains one sample out
 * of this many. Queries with narrow filters can still read the original blocks.
 */
const DOWNSAMPLING_FACTOR = 256;
/**
 * A busy program may have few, large values. Without this minimum, each retained sample would stand
 * for so much that queries across many services would be imprecise.
 */
const MIN_RETAINED_PER_TYPE = 4096;
/** Each subsample has this many times the sampling interval of the next finer one. */
const SUBSAMPLE_RATIO = 3;

/** A label with more values probably has one for each request, so summing would save no rows. */
const MAX_LABEL_VALUES = 10_000;

/** The job memory to budget per retained sample and stack trace: about twice their real size. */
const JOB_BYTES = { perRetainedSample: 256, perStack: 160 };
/** Summed rows, sums by place and inferring durations may each take this share of the memory. */
const ROWS_SHARE = 1 / 4;
/** The memory needed to infer the duration of a row. */
const INFERENCE_BYTES_PER_ROW = 64;
const MAX_ATTEMPTS = 8;

/** The dataset's counts have 32 bits. */
const MAX_COUNT = 2 ** 32 - 1;

/**
 * Builds one service's dataset in a rollup, a downsampled copy of a period. A first pass over the
 * rows chooses the labels and the sampling intervals (the value per retained sample). If the second
 * pass outgrows its memory, it starts again with fewer samples or labels.
 */
class ServiceRollup {
  readonly #sources: readonly RollupSource[];
  readonly #job: { readonly period: TimeSpan; readonly memoryBytes: number };
  readonly #signal: AbortSignal;
  readonly #types = new Map<string, { number: number; total: number; valueCount: number }>();
  /** The values of each label, up to just beyond the limit. A missing label has the empty value. */
  readonly #labels = new Map<string, Set<string>>();
  /** The counts of the source profiles, from which planners predict the cost of an exact query. */
  readonly #counts = { seriesCount: 0, rowCount: 0, sampleCount: 0, stacktraceCount: 0, symbolBytes: 0 };
  readonly #times = { minTimeMs: Infinity, maxTimeMs: 0 };
  readonly #inferrer = new DurationInferrer();
  /** The sources whose uploads `#inferrer` has. */
  readonly #inferredTogether = new Set<RollupSource>();
  #rowsToInferCount = 0;

  /** @param sources - sorted by their start. */
  constructor(
    sources: readonly RollupSource[],
    job: { period: TimeSpan; memoryBytes: number },
    signal: AbortSignal,
  ) {
    this.#sources = sources;
    this.#job = job;
    this.#signal = signal;
  }

  async writeTo(writer: BlockWriter): Promise<void> {
    for (const source of this.#sources) {
      const rows = await readSourceRows(source, this.#job.period, this.#signal);
      this.#count(source, rows);
      this.#collectUploads(source, rows);
    }
    if (this.#counts.rowCount === 0) return;
    const { tenant, service } = this.#sources[0]!.meta;
    const all = this.#sources.flatMap(({ meta }) => meta.labelSets);
    const labelSets = [...new Map(all.map((labels) => [JSON.stringify(labels), labels])).values()];
    writer.addEncoded({ tenant, service, labelSets, ...this.#times, ...this.#counts }, await this.#encode());
  }

  /**
   * Collects the uploads of a source, to infer durations from all sources together. A source that
   * exceeds the memory for this is inferred alone.
   */
  #collectUploads(source: RollupSource, part: SourceRows): void {
    const typed = typedRows(part);
    const toInfer = new Intervals(typed).rowsToInfer(sequence(part.rows.count));
    this.#rowsToInferCount += toInfer.length;
    if (this.#rowsToInferCount * INFERENCE_BYTES_PER_ROW > ROWS_SHARE * this.#job.memoryBytes) return;
    this.#inferrer.add(typed, toInfer);
    this.#inferredTogether.add(source);
  }

  #count({ meta }: RollupSource, { index, rows, selected, typeOf }: SourceRows): void {
    for (const row of selected) {
      const name = typeOf(row);
      if (!this.#types.has(name))
        this.#types.set(name, { number: this.#types.size, total: 0, valueCount: 0 });
      const type = this.#types.get(name)!;
      type.total += rows.total.low[row]! + WORD * (rows.total.high?.[row] ?? 0);
      type.valueCount += rows.firstSample[row + 1]! - rows.firstSample[row]!;
      this.#times.minTimeMs = Math.min(this.#times.minTimeMs, rows.timeMs[row]!);
      this.#times.maxTimeMs = Math.max(this.#times.maxTimeMs, rows.timeMs[row]!);
    }
    for (const { name, values, valueOf } of index.columns) {
      const known = this.#labels.get(name) ?? this.#labels.set(name, new Set()).get(name)!;
      if (valueOf.includes(0)) known.add("");
      for (const value of values) if (known.size <= MAX_LABEL_VALUES) known.add(value);
    }
    for (const key of Object.keys(this.#counts) as (keyof DatasetCounts)[])
      this.#counts[key] = Math.min(
        MAX_COUNT,
        this.#counts[key] + Math.ceil((meta[key] * selected.length) / rows.count),
      );
  }

  async #encode(): Promise<EncodedSection[]> {
    const varying = [...this.#labels]
      .filter(([name, { size }]) => size > 1 && !INDEXED_LABELS.includes(name))
      .sort(([, a], [, b]) => b.size - a.size);
    const names = varying.map(([name]) => name);
    let droppedCount = varying.filter(([, { size }]) => size > MAX_LABEL_VALUES).length;
    const types = [...this.#types.values()];
    const retainedCounts = retainedCountsOf(
      types.map(({ valueCount }) => valueCount),
      {
        downsamplingFactor: DOWNSAMPLING_FACTOR,
        minPerType: MIN_RETAINED_PER_TYPE,
        maxInAll: Math.min(MAX_RETAINED_SAMPLES, this.#job.memoryBytes / JOB_BYTES.perRetainedSample),
      },
    );
    let samplingIntervals = types.map(({ total }, i) => total / retainedCounts[i]!);

    for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      const hours = new RowSummer(HOUR_MS, names.slice(0, droppedCount));
      const dropped = names.filter((name, i) => i < droppedCount || !isWorkloadOrVersionLabel(name));
      const minutes = new RowSummer(MINUTE_MS, dropped);
      const places = new PlaceSums(
        { all: [...this.#labels.keys()], dropped },
        ROWS_SHARE * this.#job.memoryBytes,
      );
      const result = await this.#attempt({ hours, minutes, places }, samplingIntervals);
      if (result === "too many rows") droppedCount++;
      else if (result === "too many stacks")
        samplingIntervals = samplingIntervals.map((interval) => SUBSAMPLE_RATIO * interval);
      else return result;
    }
    // No attempt fit. An empty dataset lets queries find the service and read its source blocks.
    return [{ kind: "series", raw: encodeSeriesSection([]), compression: "normal" }];
  }

  async #attempt(
    { hours, minutes, places }: { hours: RowSummer; minutes: RowSummer; places: PlaceSums },
    samplingIntervals: readonly number[],
  ): Promise<EncodedSection[] | "too many rows" | "too many stacks"> {
    const { period, memoryBytes } = this.#job;
    const duplicates = new DuplicateFilter(this.#sources.map(({ meta }) => meta));
    const joined = { list: new RetainedSampleList(), symbols: new SymbolsBuilder(), samplingIntervals };
    for (const [position, source] of this.#sources.entries()) {
      const stored = await readSourceRows(source, period, this.#signal);
      const part = {
        ...stored,
        selected: duplicates.newRows(position, stored.index, stored.rows, stored.selected),
      };
      if (part.selected.length === 0) continue;
      const measured = measureRows(part, this.#inferredTogether.has(source) ? this.#inferrer : undefined);
      const keys = hours.add(measured);
      minutes.add(measured);
      // Places are judged by the minute only in ranges of a few hours, so a day has no such sums.
      if (period.endMs - period.startMs < DAY_MS) places.add(measured);
      if (hours.sizeBytes + minutes.sizeBytes > ROWS_SHARE * memoryBytes) return "too many rows";
      const samplingIntervalOf = (row: number): number =>
        samplingIntervals[this.#types.get(part.typeOf(row))?.number ?? -1] || Infinity;
      await this.#addRetainedSamples(source, { ...part, keys, samplingIntervalOf }, joined);
      if (joined.symbols.stacktraceCount * JOB_BYTES.perStack > memoryBytes) return "too many stacks";
    }
    const sums = hours.build();
    const [subsamples, retained] = this.#subsamplesOf(sums, joined);
    // A query reads `hours` together with `subsamples`, so the two are stored side by side.
    const ofMinutes = encodeSummedRows(minutes.build(), { kind: "minutes", ...this.#times });
    const ofHours = encodeSummedRows(sums, { kind: "hours", ...this.#times });
    return [ofMinutes, ...places.encode(this.#times.minTimeMs), ofHours, subsamples!, retained!];
  }

  /**
   * Downsamples a source before adding it to `joined`, so that memory depends only on the result.
   */
  async #addRetainedSamples(
    source: RollupSource,
    wanted: WantedSamples,
    joined: JoinedSamples,
  ): Promise<void> {
    const { list, symbols } = await readSourceSamples(source, wanted, this.#signal);
    const lastRows = new Map(Array.from(wanted.selected, (row) => [wanted.keys[row]!, row]));
    const keys = Uint32Array.from(lastRows.keys());
    const rows = {
      timeMs: Float64Array.from(lastRows.values(), (row) => wanted.rows.timeMs[row]!),
      type: Uint32Array.from(lastRows.values(), (row) => this.#types.get(wanted.typeOf(row))!.number),
    };
    const retained = downsample(
      list.build(keys),
      symbols,
      rows,
      joined.samplingIntervals.map((samplingInterval) => samplingInterval / 2),
    );
    const numberOf = joined.symbols.merge(symbols, retained.stack);
    for (const [row, key] of keys.entries()) joined.list.addRow(retained, row, key, numberOf);
  }

  #subsamplesOf(sums: BuiltSums, joined: JoinedSamples): EncodedSection[] {
    const { symbols, numbers } = depthFirst(joined.symbols.view(), heap);
    const types = sums.series.map(
      ({ labels }) => this.#types.get(labelValue(labels, PROFILE_TYPE_LABEL))!.number,
    );
    const rows = { timeMs: sums.rows.timeMs, type: sums.rows.series.map((series) => types[series]!) };
    const finest = downsample(joined.list.build(sums.keys, numbers), symbols, rows, joined.samplingIntervals);
    return encodeSubsampleSections({ ...sums, symbols }, finest, {
      ratio: SUBSAMPLE_RATIO,
      hasSamples: false,
    });
  }
}

/** The retained samples and the symbols of all sources that have been read so far. */
interface JoinedSamples {
  readonly list: RetainedSampleList;
  readonly symbols: SymbolsBuilder;
  /** The sampling interval of each profile type in the finest subsample. */
  readonly samplingIntervals: readonly number[];
}
