import { Arena, heap, type Memory } from "@hearth/arena";
import { compileDeletion, type CompiledDeletion, type DataDeletion } from "@hearth/deletions";
import { DataLossError, invariant } from "@hearth/errors";
import { type ProfileColumns, ProfileMerger, sumRowsByTime } from "@hearth/profile";
import { throwIfAborted } from "@hearth/runtime";
import type { BlockMeta } from "../block-meta.ts";
import { BlockWriter } from "../block-writer.ts";
import { openSections, type RangeReader, type StoredSection } from "../dataset-reader.ts";
import { decodeDataset } from "../decode-dataset.ts";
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
 * Lowest level of blocks that get rollups. Blocks of lower levels may have rows in common, which
 * would be counted twice in sums. Besides, they are merged again within minutes.
 */
const ROLLUP_LEVEL = 2;
/**
 * Datasets with more stored data than this are merged on the heap, which can free memory during the
 * merge; an arena would keep all of it until the end.
 */
const ARENA_BYTES = 4 << 20;

/** A block to merge. */
export interface MergeSource {
  readonly meta: BlockMeta;
  readonly reader: RangeReader;
}

export interface MergeInput<Sink extends PartSink> {
  /** Distinct blocks of one shard and level, in any order. */
  readonly sources: readonly MergeSource[];
  /**
   * Opens an empty sink for a tenant's output. Sinks are opened one at a time, and all stay open
   * until the last one is written. The caller closes them, even if the merge fails.
   */
  readonly openSink: (tenant: string) => Sink;
  /** Number of datasets to read concurrently; 8 by default. */
  readonly maxReads?: number;
  /** Rows to leave out; none by default. */
  readonly deletions?: MergeDeletions;
  /**
   * Level of the tier to produce, which must be above the sources' level. Rows are summed if the
   * tier has a resolution. Absent or 0 for an ordinary merge or a rewrite.
   */
  readonly outputLevel?: number;
}

/** The user-requested deletions that a merge applies. */
export interface MergeDeletions {
  /** All active deletions up to {@link upTo} that concern the sources. */
  readonly list: readonly DataDeletion[];
  /** Number of the last deletion, recorded in the outputs. */
  readonly upTo: number;
  /** Rewrites a single block without the deleted rows, at its own level. */
  readonly isRewrite: boolean;
}

/** A block whose bytes are in `sink`. */
export interface MergedBlock<Sink extends PartSink> {
  readonly meta: BlockMeta;
  readonly sink: Sink;
}

/** Result of a merge, where `rowsIn = rowsOut + repeatedRows + deletedRows + summedRows`. */
export interface MergeResult<Sink extends PartSink> {
  /** Sorted by tenant: one output for each tenant that has rows left. */
  readonly outputs: readonly MergedBlock<Sink>[];
  readonly rowsIn: number;
  readonly rowsOut: number;
  /** Number of dropped duplicates. */
  readonly repeatedRows: number;
  /** Number of rows deleted on request, by tenant. Tenants without any are absent. */
  readonly deletedRows: ReadonlyMap<string, number>;
  /** Number of rows that were added to another row. */
  readonly summedRows: number;
  /** Total size of all reads. */
  readonly bytesRead: number;
}

/** An output without its metadata and trailer. */
interface WrittenOutput<Sink extends PartSink> {
  readonly tenant: string;
  readonly sink: Sink;
  readonly writer: BlockWriter;
}

/** State of one merge. See `mergeBlocks`. */
export class BlockMerge<Sink extends PartSink> {
  readonly #plan: MergePlan;
  readonly #openSink: (tenant: string) => Sink;
  /**
   * Memory for merging one dataset. It cannot be the caller's arena, because another merge may run
   * while this one waits for a read.
   */
  readonly #arena = new Arena();
  /** Symbols of one source. They are merged before the next source is decoded. */
  readonly #symbolArena = new Arena();
  readonly #signal: AbortSignal;
  readonly #readers: ReadonlyMap<string, SourceReader>;
  readonly #reads: PartReads;
  /**
   * Faulty sources by block id. After the first fault, nothing more is merged; the remaining
   * sources are only checked.
   */
  readonly #faults = new Map<string, SourceFault>();
  readonly #deletions: readonly CompiledDeletion[];
  readonly #deletionsApplied: number;
  readonly #deletedRows = new Map<string, number>();
  #rowsIn = 0;
  #repeatedRows = 0;
  #summedRows = 0;

  constructor(plan: MergePlan, input: MergeInput<Sink>, signal: AbortSignal) {
    const { sources, openSink, maxReads = DEFAULT_MAX_READS, deletions } = input;
    this.#deletions = (deletions?.list ?? []).map(compileDeletion);
    this.#deletionsApplied = deletions?.upTo ?? 0;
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
    // Each output records the number of outputs. That number is known only now, because a tenant
    // may have no rows left.
    return this.#result(written.map((output) => this.#finish(output, written.length)));
  }

  /** @returns undefined if a source is faulty, or if all rows of the tenant are deleted. */
  async #mergeTenant({ tenant, datasets }: PlannedOutput): Promise<WrittenOutput<Sink> | undefined> {
    const { shard, level } = this.#plan;
    let output: WrittenOutput<Sink> | undefined;
    for (const dataset of datasets) {
      const memory = this.#memoryFor(dataset);
      const merged = await this.#mergeDataset(tenant, dataset, memory);
      if (!merged) continue;
      if (!output) {
        const sink = this.#openSink(tenant);
        const rollups = level >= ROLLUP_LEVEL;
        const writer = new BlockWriter({ tenant, shard, level, createdBy: "" }, sink, { rollups });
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

  /** @returns undefined if a source is faulty, or if no row is left. */
  async #mergeDataset(
    tenant: string,
    { parts }: PlannedDataset,
    memory: Memory,
  ): Promise<ProfileColumns | undefined> {
    const merger = new ProfileMerger(memory);
    const ledger = new ConservationLedger();
    for (const part of parts) {
      const columns = await this.#load(part);
      if (!columns || this.#isFaulty) continue;
      const deleted = deletedRows(columns, part.dataset, this.#deletions);
      ledger.add(columns, merger.add(columns, deleted), deleted?.count ?? 0);
      this.#noteDeleted(tenant, deleted?.count ?? 0);
    }
    if (this.#isFaulty) return undefined;
    if (merger.rowCount === 0) return undefined;
    const merged = merger.build();
    ledger.check(merged, merger.droppedRows);
    this.#rowsIn += merged.rows.count + merger.droppedRows;
    this.#repeatedRows += merger.droppedRows;
    return this.#sum(merged, ledger, memory);
  }

  /** Sums the rows if the output is a tier with a resolution. */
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
   * Loads the next part. @returns its rows, whose symbols are valid until the following call;
   * undefined if the source is faulty.
   */
  async #load({ block, dataset }: PlannedPart): Promise<ProfileColumns | undefined> {
    throwIfAborted(this.#signal);
    const read = await this.#reads.next();
    if (this.#faults.has(block)) return undefined;
    const decode = (sections: readonly StoredSection[]): ProfileColumns => {
      this.#symbolArena.reset();
      return decodeDataset(dataset, openSections(sections, block), this.#symbolArena);
    };
    try {
      if (read.type === "failed") throw read.error;
      return decode(read.sections);
    } catch (error) {
      if (!(error instanceof DataLossError)) return this.#blame(block, error);
    }
    try {
      // Read again before reporting a fault: a single bad read must not quarantine a block, since
      // only an operator can release it.
      return decode(await this.#readers.get(block)!.fetchAgain(dataset, this.#signal));
    } catch (error) {
      return this.#blame(block, error);
    }
  }

  /** Records a fault of the block. @throws `error` itself if the block is not at fault. */
  #blame(block: string, error: unknown): undefined {
    const fault = faultOf(block, error);
    if (!fault) throw error;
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
