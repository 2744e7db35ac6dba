import { Arena, heap, type Memory } from "@hearth/columns";
import { compileDeletion, type CompiledDeletion, type DataDeletion } from "../deletions/data-deletion.ts";
import { DataLossError, invariant } from "@hearth/errors";
import { copyOfRows, type SamplePage } from "@hearth/profile";
import { mapAhead, releaseBuffer, throwIfAborted } from "@hearth/runtime";
import { type BlockMeta, type DatasetMeta, isUnmerged, type SectionKind } from "../block-meta.ts";
import { BlockWriter, type OpenDataset } from "../block-writer.ts";
import { openSections, type RangeReader, sectionOf } from "../dataset-reader.ts";
import { decodeDataset, SourceDatasetReads, SourceReader } from "./source-reader.ts";
import { mergedDigest } from "../content-digest.ts";
import { fetchBlockMeta } from "../fetch-block-meta.ts";
import { BLOCK_FORMATS } from "../format-versions.ts";
import type { ByteSink } from "../byte-sink.ts";
import { readSamplePages, type PageSource } from "../read-sample-pages.ts";
import { decodeBatches } from "../sections/batch-sections.ts";
import { PAGE_VALUES } from "../sections/samples-writer.ts";
import { isShortLived, type BlockKind } from "../block-kind.ts";
import { DatasetMerge, deletedRows, type MergeChunk } from "./dataset-merge.ts";
import { faultOf, FaultySourcesError, type SourceFault } from "./faulty-sources-error.ts";
import { mergedBlockId, mergedLineage } from "./output-identity.ts";
import type { MergePlan, PlannedDataset, PlannedOutput, SourceDataset } from "./plan-merge.ts";

/** Default for {@link MergeInput.maxReads}. */
const DEFAULT_MAX_READS = 8;
/** The bytes of samples that a merge may prefetch, to save a request for each small dataset. */
const PREFETCHED_SAMPLE_BYTES = 4 << 20;
/**
 * A dataset is merged in an arena if its stored size is within this limit, and on the heap
 * otherwise. An arena keeps every temporary array until the dataset is finished, which would take
 * too much memory for a large dataset.
 */
const ARENA_BYTES = 1 << 20;
/** If the bucket fails for this many sources, the merge fails without trying the others. */
const OUTAGE_READS = 4;

/** A block to merge. */
export interface MergeSource {
  readonly meta: BlockMeta;
  readonly reader: RangeReader;
}

export interface MergeInput<Sink extends ByteSink> {
  /**
   * The blocks to merge, in any order. They must all have the same shard and kind, and no block
   * may be listed twice.
   */
  readonly sources: readonly MergeSource[];
  /**
   * Opens an empty sink for a tenant's output block. Sinks are opened one at a time, but all of
   * them stay open until the last block has been written. The caller is responsible for closing
   * them, even if the merge fails.
   */
  readonly openSink: (tenant: string) => Sink;
  /** Number of datasets to read concurrently; 8 by default. */
  readonly maxReads?: number;
  /** The deletions to apply during the merge. By default, no rows are deleted. */
  readonly deletions?: MergeDeletions;
  /**
   * The daily or downsampled kind to merge into, which must come after that of the sources (see
   * `compareKinds`). Omit it for an ordinary merge or a rewrite.
   */
  readonly targetKind?: BlockKind | undefined;
  /** The newest version of the format that the outputs may have. By default, any. */
  readonly maxFormatVersion?: number;
  /** The job's fencing token. Without it, outputs record no lineage (their original segments). */
  readonly token?: number;
  /** Awaited before each source dataset is added, and before each output dataset is encoded. */
  readonly yieldIfDue?: () => Promise<void>;
  /** The number of values after which a page of samples ends. Only tests change it. */
  readonly pageValues?: number;
}

/** The user-requested deletions that a merge applies. */
export interface MergeDeletions {
  /** All active deletions that affect the sources, up to the sequence number {@link upTo}. */
  readonly list: readonly DataDeletion[];
  /**
   * The sequence number of the latest deletion that this merge takes into account. It is recorded
   * in the metadata of the output blocks.
   */
  readonly upTo: number;
  /**
   * If true, the merge only removes the deleted rows from a single block, and the output stays at
   * that block's kind.
   */
  readonly isRewrite: boolean;
}

/** An output block of a merge, together with the sink that it was written to. */
export interface MergedBlock<Sink extends ByteSink> {
  readonly meta: BlockMeta;
  readonly sink: Sink;
}

/** The row counts satisfy `rowsIn = rowsOut + duplicateRows + deletedRows + summedRows`. */
export interface MergeResult<Sink extends ByteSink> {
  /** One block for each tenant that still has rows after deletions, sorted by tenant. */
  readonly outputs: readonly MergedBlock<Sink>[];
  readonly rowsIn: number;
  readonly rowsOut: number;
  /** The number of duplicate rows that were dropped. */
  readonly duplicateRows: number;
  /** The number of rows that deletions removed, for each tenant that lost any. */
  readonly deletedRows: ReadonlyMap<string, number>;
  /** The number of rows eliminated by downsampling, which sums the rows in the same time bucket. */
  readonly summedRows: number;
  /** The total number of bytes read from the source blocks. */
  readonly bytesRead: number;
}

/** An output block that has all its datasets, but no metadata and trailer yet. */
interface WrittenOutput<Sink extends ByteSink> {
  readonly tenant: string;
  readonly sink: Sink;
  readonly writer: BlockWriter;
}

/** Holds the state of a merge while it runs. See `mergeBlocks` for the public entry point. */
export class BlockMerge<Sink extends ByteSink> implements Disposable {
  readonly #plan: MergePlan;
  readonly #openSink: (tenant: string) => Sink;
  /**
   * Scratch memory for the dataset that is being merged. Each merge needs its own arena, because
   * other merges may run on the same thread while this merge is waiting for a read.
   */
  readonly #arena = new Arena();
  /**
   * Memory for the symbols of the current source. The arena is reused for every source, which
   * is safe because each source is added to the merge before the next one is decoded.
   */
  readonly #sourceArena = new Arena();
  /** Holds the page of samples that is being read. */
  readonly #pageArena = new Arena({ chunkBytes: 4 << 20 });
  /** Temporary memory, which `DatasetMerge` resets for each chunk and page. */
  readonly #scratch = new Arena();
  readonly #pageValues: number;
  readonly #signal: AbortSignal;
  readonly #yieldIfDue: MergeInput<Sink>["yieldIfDue"];
  readonly #readers: ReadonlyMap<string, SourceReader>;
  readonly #reads: SourceDatasetReads;
  /**
   * The missing or corrupt sources found so far, by block ID. After the first fault we stop
   * merging, but we still check the remaining sources so that all faults are reported together.
   */
  readonly #faults = new Map<string, SourceFault>();
  #failedReads = 0;
  /**
   * The decompressed `batches` section (a segment's profiles) of the dataset that is being added,
   * if its buffer can be freed right afterwards.
   */
  #batchBytes: Uint8Array | undefined;
  readonly #deletions: readonly CompiledDeletion[];
  readonly #deletionsApplied: number;
  readonly #maxFormatVersion: number;
  readonly #token: number | undefined;
  /** The metadata of the sources, by block ID. */
  readonly #sources: Map<string, BlockMeta>;
  readonly #deletedRows = new Map<string, number>();
  #rowsIn = 0;
  #duplicateRows = 0;
  #summedRows = 0;

  constructor(plan: MergePlan, input: MergeInput<Sink>, signal: AbortSignal) {
    const { sources, openSink, maxReads = DEFAULT_MAX_READS, deletions } = input;
    this.#deletions = (deletions?.list ?? []).map(compileDeletion);
    this.#deletionsApplied = deletions?.upTo ?? 0;
    this.#maxFormatVersion = input.maxFormatVersion ?? BLOCK_FORMATS.newest;
    this.#token = input.token;
    this.#sources = new Map(sources.map(({ meta }) => [meta.id, meta]));
    this.#plan = plan;
    this.#openSink = openSink;
    this.#signal = signal;
    this.#yieldIfDue = input.yieldIfDue;
    this.#pageValues = input.pageValues ?? PAGE_VALUES;
    const prefetchedBytes = PREFETCHED_SAMPLE_BYTES / (isShortLived(plan.kind) ? maxReads : sources.length);
    this.#readers = new Map(
      sources.map(({ meta, reader }) => [meta.id, new SourceReader(meta, reader, prefetchedBytes)]),
    );
    const planned = plan.outputs.flatMap(({ datasets }) =>
      datasets.flatMap((dataset) => dataset.sourceDatasets),
    );
    this.#reads = new SourceDatasetReads(planned, this.#readers, { maxReads, signal });
  }

  async run(): Promise<MergeResult<Sink>> {
    if (this.#token !== undefined) await this.#fetchOrigins();
    const written: WrittenOutput<Sink>[] = [];
    for (const planned of this.#plan.outputs) {
      const output = await this.#mergeTenant(planned);
      if (output) written.push(output);
    }
    if (this.#isFaulty) throw new FaultySourcesError([...this.#faults.values()].sort(byBlock));
    // Write the metadata last, because each block records how many blocks the merge produced. We
    // can't know that number in advance, since a tenant gets no block if all of its rows were
    // deleted.
    return this.#result(written.map((output) => this.#finish(output, written.length)));
  }

  /** Frees the merge's memory. The outputs hold no references into it. */
  [Symbol.dispose](): void {
    for (const arena of [this.#arena, this.#sourceArena, this.#pageArena, this.#scratch])
      arena[Symbol.dispose]();
  }

  /** The metastore's index lacks a block's lineage, so we read it from the block's object. */
  async #fetchOrigins(): Promise<void> {
    const fetchOrigin = async (source: BlockMeta): Promise<void> => {
      const { id } = source;
      const fetch = () => fetchBlockMeta(this.#readers.get(id)!, source, this.#signal);
      try {
        // As for datasets, one bad read is not enough to blame a block.
        const { origin } = (await fetch().catch(fetch)).meta;
        if (origin) this.#sources.set(id, { ...source, origin });
      } catch (error) {
        this.#recordFault(id, error);
      }
    };
    const merged = [...this.#sources.values()].filter(({ kind }) => kind.type !== "segment");
    await Array.fromAsync(mapAhead(merged, DEFAULT_MAX_READS, fetchOrigin));
  }

  /**
   * Merges a tenant's datasets and writes them to a new output block.
   *
   * @returns the unfinished block, or undefined if a source is faulty or all of the tenant's rows
   *   were deleted.
   */
  async #mergeTenant({ tenant, datasets }: PlannedOutput): Promise<WrittenOutput<Sink> | undefined> {
    let output: WrittenOutput<Sink> | undefined;
    for (const dataset of datasets) {
      const memory = this.#memoryFor(dataset);
      const valueCount = sum(dataset.sourceDatasets.map((planned) => planned.dataset.sampleCount));
      const open = (): OpenDataset => {
        output ??= this.#openOutput(tenant);
        return output.writer.openDataset({ tenant, service: dataset.service }, valueCount, memory);
      };
      const deps = { open, memory, scratch: this.#scratch, pageValues: this.#pageValues };
      const merge = new DatasetMerge(this.#plan, deps);
      for (const planned of dataset.sourceDatasets)
        await this.#addSource(merge, planned, memory).catch(ignoreRecordedFault);
      if (!this.#isFaulty && merge.keptRows > 0) await this.#finishDataset(merge).catch(ignoreRecordedFault);
    }
    return this.#isFaulty ? undefined : output;
  }

  #openOutput(tenant: string): WrittenOutput<Sink> {
    const { shard, kind } = this.#plan;
    const sink = this.#openSink(tenant);
    const options = { maxFormatVersion: this.#maxFormatVersion, pageValues: this.#pageValues };
    return { tenant, sink, writer: new BlockWriter({ tenant, shard, kind, createdBy: "" }, sink, options) };
  }

  #finish({ tenant, sink, writer }: WrittenOutput<Sink>, outputCount: number): MergedBlock<Sink> {
    const { sources, kind, isRewrite } = this.#plan;
    const deletionsApplied = this.#deletionsApplied;
    const token = this.#token;
    const id = mergedBlockId({ sources, tenant, kind, datasets: writer.datasets, deletionsApplied, token });
    const own = [...this.#sources.values()].filter(({ datasets }) =>
      datasets.some((one) => one.tenant === tenant),
    );
    const hasOtherRows = kind.type === "downsampled" || this.#deletedRows.has(tenant);
    const digest = mergedDigest(own, { id, tenant, hasOtherRows });
    const origin = {
      sources,
      outputCount,
      ...(deletionsApplied > 0 && { deletionsApplied }),
      ...(isRewrite && { isRewrite }),
      ...(token !== undefined && { lineage: { ...mergedLineage(own, token), ...(digest && { digest }) } }),
    };
    return { meta: writer.finish(id, origin), sink };
  }

  async #addSource(merge: DatasetMerge, planned: SourceDataset, memory: Memory): Promise<void> {
    const chunks = await this.#load(planned, memory);
    if (!chunks || this.#isFaulty) return;
    for (const chunk of chunks) {
      const deleted = deletedRows(chunk, planned.dataset, this.#deletions);
      await merge.add(chunk, deleted);
      this.#countDeleted(planned.dataset.tenant, deleted?.count ?? 0);
    }
    if (this.#batchBytes) releaseBuffer(this.#batchBytes.buffer);
    this.#batchBytes = undefined;
  }

  async #finishDataset(merge: DatasetMerge): Promise<void> {
    await this.#yieldIfDue?.();
    const writtenRows = await merge.finish();
    this.#rowsIn += merge.keptRows + merge.duplicateRows;
    this.#duplicateRows += merge.duplicateRows;
    this.#summedRows += merge.keptRows - writtenRows;
  }

  #countDeleted(tenant: string, count: number): void {
    if (count === 0) return;
    this.#rowsIn += count;
    this.#deletedRows.set(tenant, (this.#deletedRows.get(tenant) ?? 0) + count);
  }

  /**
   * Reads and decodes the next source dataset. The symbols in the result are only valid until the
   * next call.
   *
   * @returns the decoded rows, or undefined if the source block is missing or corrupt.
   */
  async #load(planned: SourceDataset, memory: Memory): Promise<MergeChunk[] | undefined> {
    const { block, dataset } = planned;
    throwIfAborted(this.#signal);
    const read = await this.#reads.next();
    await this.#yieldIfDue?.();
    if (this.#faults.has(block)) return undefined;
    try {
      if (read.type === "failed") throw read.error;
      return this.#decode(planned, openSections(read.sections, block), memory);
    } catch (error) {
      if (!(error instanceof DataLossError)) return this.#recordFault(block, error);
    }
    try {
      // Retry the read before reporting the block as corrupt. A corrupt block is quarantined until
      // an operator releases it, which would be too drastic for a single bad read.
      const sections = await this.#readers.get(block)!.fetchAgain(dataset, this.#signal);
      return this.#decode(planned, openSections(sections, block), memory);
    } catch (error) {
      return this.#recordFault(block, error);
    }
  }

  #decode(
    { block, dataset }: SourceDataset,
    sections: ReadonlyMap<SectionKind, Uint8Array>,
    memory: Memory,
  ): MergeChunk[] {
    if (isUnmerged(dataset)) {
      const batches = sections.get("batches")!;
      // An uncompressed section shares its buffer with whatever the reader has returned.
      const isOwn = sectionOf(dataset, "batches", block).codec !== "none";
      this.#batchBytes = isOwn && isShortLived(this.#plan.kind) ? batches : undefined;
      return batchChunks(batches, dataset, memory);
    }
    this.#sourceArena.reset();
    const { series, stored, symbols } = decodeDataset(dataset, sections, this.#sourceArena);
    const direct = this.#readers.get(block)!;
    const prefetched = sections.get("samples");
    const reader = prefetched
      ? readerOfCopy(prefetched, sectionOf(dataset, "samples", block).offset)
      : direct;
    const stacktraceCount = symbols.stacktraces.parent.length;
    const source = { block, meta: dataset, stored, stacktraceCount, reader, direct, arena: this.#pageArena };
    return [{ series, rows: stored.rows, symbols, pages: (selected) => this.#pages(source, selected) }];
  }

  async *#pages(source: PageSource, selected: Uint32Array): AsyncGenerator<SamplePage> {
    try {
      yield* readSamplePages(source, selected, this.#signal);
    } catch (error) {
      this.#recordFault(source.block, error);
      throw new FaultySourcesError([...this.#faults.values()]);
    }
  }

  /** Records the block as faulty if `error` concerns its object. Any other error is rethrown. */
  #recordFault(block: string, error: unknown): undefined {
    const fault = faultOf(block, error);
    if (!fault || this.#signal.aborted) throw error;
    // Most errors of a bucket don't say whether they concern one object. If several sources fail,
    // we assume an outage and blame no block.
    const mayBeOutage = fault.kind === "unreadable" && !(error instanceof DataLossError);
    if (mayBeOutage && ++this.#failedReads >= Math.min(OUTAGE_READS, this.#readers.size)) throw error;
    this.#faults.set(block, fault);
  }

  #memoryFor({ sourceDatasets }: PlannedDataset): Memory {
    this.#arena.reset();
    const sizeBytes = sourceDatasets.reduce((sum, { dataset }) => sum + dataset.sizeBytes, 0);
    return sizeBytes <= ARENA_BYTES ? this.#arena : heap;
  }

  #result(outputs: readonly MergedBlock<Sink>[]): MergeResult<Sink> {
    const rowsOut = sum(outputs.flatMap(({ meta }) => meta.datasets.map(({ rowCount }) => rowCount)));
    const deleted = sum([...this.#deletedRows.values()]);
    invariant(
      this.#rowsIn === rowsOut + this.#duplicateRows + deleted + this.#summedRows,
      "merge: row counts do not add up",
    );
    return {
      outputs,
      rowsIn: this.#rowsIn,
      rowsOut,
      duplicateRows: this.#duplicateRows,
      deletedRows: this.#deletedRows,
      summedRows: this.#summedRows,
      bytesRead: sum(Array.from(this.#readers.values(), ({ bytesRead }) => bytesRead)),
    };
  }

  get #isFaulty(): boolean {
    return this.#faults.size > 0;
  }
}

function batchChunks(batches: Uint8Array, dataset: DatasetMeta, memory: Memory): MergeChunk[] {
  return decodeBatches(batches, dataset).map(({ series, rows: view, samples, symbols }) => {
    // The merge keeps the rows, and a view would keep all batches alive.
    const rows = copyOfRows(view, memory);
    return {
      series,
      rows,
      symbols,
      used: samples.stacktrace,
      pages: (selected) => [{ rows, selected, samples }],
    };
  });
}

/** Serves reads from a copy of the section at `start`, so the fetched buffer can be freed. */
function readerOfCopy(section: Uint8Array, start: number): RangeReader {
  const bytes = new Uint8Array(section);
  return {
    read: (offset, length) => Promise.resolve(bytes.subarray(offset - start, offset - start + length)),
  };
}

/** A faulty page only ends the work on its dataset, because the other sources are still checked. */
function ignoreRecordedFault(error: unknown): void {
  if (!(error instanceof FaultySourcesError)) throw error;
}

function byBlock(a: SourceFault, b: SourceFault): number {
  return a.block < b.block ? -1 : 1;
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}
