import { Arena, heap, type Memory } from "@hearth/columns";
import { compileDeletion, type CompiledDeletion, type DataDeletion } from "../deletions/data-deletion.ts";
import { DataLossError, invariant } from "@hearth/errors";
import { type ProfileColumns, ProfileMerger, sumRowsByTime } from "@hearth/profile";
import { throwIfAborted } from "@hearth/runtime";
import type { BlockMeta } from "../block-meta.ts";
import { BlockWriter } from "../block-writer.ts";
import { openSections, type RangeReader, type StoredSection } from "../dataset-reader.ts";
import { decodeDataset } from "../decode-dataset.ts";
import { BLOCK_FORMATS } from "../format-versions.ts";
import type { PartSink } from "../part-sink.ts";
import { ConservationLedger } from "./conservation.ts";
import { deletedRows } from "./deleted-rows.ts";
import { faultOf, FaultySourcesError, type SourceFault } from "./faulty-sources-error.ts";
import { mergedBlockId } from "./merged-block-id.ts";
import type { MergePlan, PlannedDataset, PlannedOutput, PlannedPart } from "./plan-merge.ts";
import { PartReads } from "./read-parts.ts";
import { SourceReader } from "./source-reader.ts";

/** Default for {@link MergeInput.maxReads}. */
const DEFAULT_MAX_READS = 8;
/**
 * Rollups (precomputed sums) are only written for blocks at this level or higher. At lower levels,
 * the same row may appear in several blocks, and rollups would count that row more than once.
 * Rollups would also be of little use there, because lower-level blocks are compacted again within
 * minutes.
 */
const ROLLUP_LEVEL = 2;
/**
 * A dataset is merged in an arena if its stored size is within this limit, and on the heap
 * otherwise. An arena keeps every temporary array until the dataset is finished, which would take
 * too much memory for a large dataset.
 */
const ARENA_BYTES = 4 << 20;
/** If the bucket fails for this many sources, the merge gives up without trying the others. */
const OUTAGE_READS = 4;

/** A block to merge. */
export interface MergeSource {
  readonly meta: BlockMeta;
  readonly reader: RangeReader;
}

export interface MergeInput<Sink extends PartSink> {
  /**
   * The blocks to merge, in any order. They must all have the same shard and level, and no block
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
   * The level of the tier to merge into, which must be higher than the level of the sources. If the
   * tier has a time resolution, rows are summed per time bucket. For an ordinary merge or a
   * rewrite, omit this field or set it to 0.
   */
  readonly outputLevel?: number;
  /** The newest version of the format that the outputs may have. By default, any. */
  readonly maxFormatVersion?: number;
}

/** The user-requested deletions that a merge applies. */
export interface MergeDeletions {
  /**
   * All active deletions that affect the source blocks and have a sequence number no greater than
   * {@link upTo}.
   */
  readonly list: readonly DataDeletion[];
  /**
   * The sequence number of the latest deletion that this merge takes into account. It is recorded
   * in the metadata of the output blocks.
   */
  readonly upTo: number;
  /**
   * If true, the merge only removes the deleted rows from a single block, and the output stays at
   * that block's level.
   */
  readonly isRewrite: boolean;
}

/** An output block of a merge, together with the sink that it was written to. */
export interface MergedBlock<Sink extends PartSink> {
  readonly meta: BlockMeta;
  readonly sink: Sink;
}

/**
 * The result of a merge. The row counts satisfy `rowsIn = rowsOut + repeatedRows + deletedRows +
 * summedRows`.
 */
export interface MergeResult<Sink extends PartSink> {
  /**
   * The output blocks, sorted by tenant. There is one block for each tenant that still has rows
   * after deletions.
   */
  readonly outputs: readonly MergedBlock<Sink>[];
  readonly rowsIn: number;
  readonly rowsOut: number;
  /** The number of duplicate rows that were dropped. */
  readonly repeatedRows: number;
  /**
   * The number of rows that deletions removed, by tenant. Tenants with no deleted rows have no
   * entry.
   */
  readonly deletedRows: ReadonlyMap<string, number>;
  /** The number of rows eliminated by downsampling, which sums the rows in the same time bucket. */
  readonly summedRows: number;
  /** The total number of bytes read from the source blocks. */
  readonly bytesRead: number;
}

/**
 * An output block whose datasets have been written, but which still needs its metadata and trailer.
 */
interface WrittenOutput<Sink extends PartSink> {
  readonly tenant: string;
  readonly sink: Sink;
  readonly writer: BlockWriter;
}

/** Holds the state of a merge while it runs. See `mergeBlocks` for the public entry point. */
export class BlockMerge<Sink extends PartSink> {
  readonly #plan: MergePlan;
  readonly #openSink: (tenant: string) => Sink;
  /**
   * Scratch memory for the dataset that is being merged. Each merge needs its own arena, because
   * other merges may run on the same thread while this merge is waiting for a read.
   */
  readonly #arena = new Arena();
  /**
   * Memory for decoding and adding the current source. The arena is reused for every source, which
   * is safe because each source is added to the merge before the next one is decoded.
   */
  readonly #sourceArena = new Arena();
  readonly #signal: AbortSignal;
  readonly #readers: ReadonlyMap<string, SourceReader>;
  readonly #reads: PartReads;
  /**
   * The missing or damaged sources found so far, by block ID. After the first fault we stop
   * merging, but we still check the remaining sources so that all faults are reported together.
   */
  readonly #faults = new Map<string, SourceFault>();
  #failedReads = 0;
  readonly #deletions: readonly CompiledDeletion[];
  readonly #deletionsApplied: number;
  readonly #maxFormatVersion: number;
  readonly #deletedRows = new Map<string, number>();
  #rowsIn = 0;
  #repeatedRows = 0;
  #summedRows = 0;

  constructor(plan: MergePlan, input: MergeInput<Sink>, signal: AbortSignal) {
    const { sources, openSink, maxReads = DEFAULT_MAX_READS, deletions } = input;
    this.#deletions = (deletions?.list ?? []).map(compileDeletion);
    this.#deletionsApplied = deletions?.upTo ?? 0;
    this.#maxFormatVersion = input.maxFormatVersion ?? BLOCK_FORMATS.newest;
    this.#plan = plan;
    this.#openSink = openSink;
    this.#signal = signal;
    this.#readers = new Map(sources.map(({ meta, reader }) => [meta.id, new SourceReader(meta, reader)]));
    const parts = plan.outputs.flatMap(({ datasets }) => datasets.flatMap((dataset) => dataset.parts));
    this.#reads = new PartReads(parts, this.#readers, { maxReads, signal });
  }

  async run(): Promise<MergeResult<Sink>> {
    const written: WrittenOutput<Sink>[] = [];
    for (const planned of this.#plan.outputs) {
      const output = this.#isFaulty ? await this.#checkTenant(planned) : await this.#mergeTenant(planned);
      if (output) written.push(output);
    }
    if (this.#isFaulty) throw new FaultySourcesError([...this.#faults.values()].sort(byBlock));
    // Write the metadata last, because each block records how many blocks the merge produced. We
    // can't know that number in advance, since a tenant gets no block if all of its rows were
    // deleted.
    return this.#result(written.map((output) => this.#finish(output, written.length)));
  }

  /**
   * Merges a tenant's datasets and writes them to a new output block.
   *
   * @returns the unfinished block, or undefined if a source is faulty or all of the tenant's rows
   *   were deleted.
   */
  async #mergeTenant({ tenant, datasets }: PlannedOutput): Promise<WrittenOutput<Sink> | undefined> {
    const { shard, level } = this.#plan;
    let output: WrittenOutput<Sink> | undefined;
    for (const dataset of datasets) {
      const memory = this.#memoryFor(dataset);
      const merged = await this.#mergeDataset(tenant, dataset, memory);
      if (!merged) continue;
      if (!output) {
        const sink = this.#openSink(tenant);
        const options = { rollups: level >= ROLLUP_LEVEL, maxFormatVersion: this.#maxFormatVersion };
        const writer = new BlockWriter({ tenant, shard, level, createdBy: "" }, sink, options);
        output = { tenant, sink, writer };
      }
      output.writer.addDataset(tenant, dataset.service, merged, memory);
    }
    return this.#isFaulty ? undefined : output;
  }

  #finish({ tenant, sink, writer }: WrittenOutput<Sink>, outputCount: number): MergedBlock<Sink> {
    const { sources, level, isRewrite } = this.#plan;
    const deletionsApplied = this.#deletionsApplied;
    const id = mergedBlockId({ sources, tenant, level, datasets: writer.datasets, deletionsApplied });
    const origin = {
      sources,
      outputCount,
      ...(deletionsApplied > 0 && { deletionsApplied }),
      ...(isRewrite && { isRewrite }),
    };
    return { meta: writer.finish(id, origin), sink };
  }

  /**
   * Merges one service's rows from all source blocks, dropping duplicates and deleted rows.
   *
   * @returns the merged rows, or undefined if a source is faulty or no rows remain.
   */
  async #mergeDataset(
    tenant: string,
    { parts }: PlannedDataset,
    memory: Memory,
  ): Promise<ProfileColumns | undefined> {
    const merger = new ProfileMerger(memory, this.#sourceArena);
    const ledger = new ConservationLedger();
    for (const part of parts) {
      const loaded = await this.#load(part);
      if (!loaded || this.#isFaulty) continue;
      for (const columns of loaded) {
        const deleted = deletedRows(columns, part.dataset, this.#deletions);
        ledger.add(columns, merger.add(columns, deleted), deleted?.count ?? 0);
        this.#noteDeleted(tenant, deleted?.count ?? 0);
      }
    }
    if (this.#isFaulty) return undefined;
    if (merger.rowCount === 0) return undefined;
    const merged = merger.build();
    ledger.check(merged, merger.droppedRows);
    this.#rowsIn += merged.rows.count + merger.droppedRows;
    this.#repeatedRows += merger.droppedRows;
    return this.#sum(merged, ledger, memory);
  }

  /**
   * Sums the rows per time bucket if the output is a tier with a time resolution. Otherwise,
   * returns the rows unchanged.
   */
  #sum(merged: ProfileColumns, ledger: ConservationLedger, memory: Memory): ProfileColumns {
    const { tier } = this.#plan;
    if (!tier || tier.resolutionMs === 0) return merged;
    const summed = sumRowsByTime(merged, tier.resolutionMs, memory);
    ledger.checkSums(summed);
    this.#summedRows += merged.rows.count - summed.rows.count;
    return summed;
  }

  #noteDeleted(tenant: string, count: number): void {
    if (count === 0) return;
    this.#rowsIn += count;
    this.#deletedRows.set(tenant, (this.#deletedRows.get(tenant) ?? 0) + count);
  }

  async #checkTenant({ datasets }: PlannedOutput): Promise<undefined> {
    for (const { parts } of datasets) for (const part of parts) await this.#load(part);
  }

  /**
   * Reads and decodes the next source dataset. The symbols in the result are only valid until the
   * next call.
   *
   * @returns the decoded rows, or undefined if the source block is missing or damaged.
   */
  async #load({ block, dataset }: PlannedPart): Promise<ProfileColumns[] | undefined> {
    throwIfAborted(this.#signal);
    const read = await this.#reads.next();
    if (this.#faults.has(block)) return undefined;
    const decode = (sections: readonly StoredSection[]): ProfileColumns[] => {
      this.#sourceArena.reset();
      return decodeDataset(dataset, openSections(sections, block), this.#sourceArena);
    };
    try {
      if (read.type === "failed") throw read.error;
      return decode(read.sections);
    } catch (error) {
      if (!(error instanceof DataLossError)) return this.#blame(block, error);
    }
    try {
      // Retry the read before reporting the block as damaged. A damaged block is quarantined until
      // an operator releases it, which would be too drastic for a single bad read.
      return decode(await this.#readers.get(block)!.fetchAgain(dataset, this.#signal));
    } catch (error) {
      return this.#blame(block, error);
    }
  }

  /** Records the block as faulty if `error` concerns its object. Any other error is rethrown. */
  #blame(block: string, error: unknown): undefined {
    const fault = faultOf(block, error);
    if (!fault || this.#signal.aborted) throw error;
    // Most errors of a bucket don't say whether they concern one object. The other sources show it.
    const mayBeOutage = fault.kind === "unreadable" && !(error instanceof DataLossError);
    if (mayBeOutage && ++this.#failedReads >= Math.min(OUTAGE_READS, this.#readers.size)) throw error;
    this.#faults.set(block, fault);
  }

  #memoryFor({ parts }: PlannedDataset): Memory {
    this.#arena.reset();
    const sizeBytes = parts.reduce((sum, { dataset }) => sum + dataset.sizeBytes, 0);
    return sizeBytes <= ARENA_BYTES ? this.#arena : heap;
  }

  #result(outputs: readonly MergedBlock<Sink>[]): MergeResult<Sink> {
    const rowsOut = sum(outputs.flatMap(({ meta }) => meta.datasets.map(({ profileCount }) => profileCount)));
    const deleted = sum([...this.#deletedRows.values()]);
    invariant(
      this.#rowsIn === rowsOut + this.#repeatedRows + deleted + this.#summedRows,
      "merge: row counts do not add up",
    );
    return {
      outputs,
      rowsIn: this.#rowsIn,
      rowsOut,
      repeatedRows: this.#repeatedRows,
      deletedRows: this.#deletedRows,
      summedRows: this.#summedRows,
      bytesRead: sum(Array.from(this.#readers.values(), ({ bytesRead }) => bytesRead)),
    };
  }

  get #isFaulty(): boolean {
    return this.#faults.size > 0;
  }
}

function byBlock(a: SourceFault, b: SourceFault): number {
  return a.block < b.block ? -1 : 1;
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}
