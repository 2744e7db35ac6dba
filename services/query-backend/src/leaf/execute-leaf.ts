import { type DatasetRollups, isLog, type RangeReader } from "@hearth/block";
import { InvalidArgumentError } from "@hearth/errors";
import type { RowColumns } from "@hearth/profile";
import { mapAhead, throwIfAborted, type Turns } from "@hearth/runtime";
import { namedAsAsked, selectSeries } from "@hearth/labels";
import { accumulatorOf } from "../queries/accumulators.ts";
import { chooseRollups } from "./choose-rollups.ts";
import { DatasetResults, type ResultSlot } from "./dataset-results.ts";
import { DatasetSource, partKey } from "./dataset-source.ts";
import type { FrameNamer } from "./frame-naming.ts";
import type { KnownFaults } from "./known-faults.ts";
import type { LeafReport, LeafRequest, LeafUsage, Omission } from "./leaf-request.ts";
import { visibleRows, visibleSeries, deletedSpansOf } from "./deleted-series.ts";
import { Omissions } from "./omissions.ts";
import type { SectionCache } from "./section-cache.ts";
import type { Needs, Selection } from "./selection.ts";
import type { SharedTables } from "./shared-tables.ts";
import { type Run, RunBudget, RunReader } from "./run-reader.ts";
import { RepeatFilter, selectRows } from "./select-rows.ts";
import { wantedRuns } from "./wanted-runs.ts";

/** The number of segments that a leaf fetches ahead of the one that it is reading. */
const SEGMENTS_AHEAD = 24;

export interface LeafDeps {
  /** Returns a reader for the block's object in the bucket. */
  readonly openBlock: (block: LeafRequest["blocks"][number]) => RangeReader;
  readonly cache: SectionCache;
  readonly faults: KnownFaults;
  readonly tables: SharedTables;
  /** Without it, native frames keep their addresses. */
  readonly namer?: FrameNamer;
  /**
   * How many datasets to prefetch while the current dataset is being summed. Must be at least 1.
   */
  readonly readAhead: number;
  /**
   * Lets the leaf yield to other work on this thread. A leaf may contain thousands of small
   * datasets, so if it never yielded, other leaves and cancellation messages would be kept waiting.
   */
  readonly turns: Pick<Turns, "pass">;
}

export interface LeafAnswer {
  readonly reports: LeafReport[];
  readonly usage: LeafUsage;
  /**
   * The datasets that were skipped because they could not be read. If the request does not allow
   * skipping them, the leaf fails instead.
   */
  readonly omissions: readonly Omission[];
}

/**
 * Runs a leaf's queries over all of its datasets, counting duplicate profiles only once. Datasets
 * are prefetched concurrently but summed in request order, so that the result does not depend on
 * which read finishes first.
 */
export async function executeLeaf(
  request: LeafRequest,
  deps: LeafDeps,
  signal: AbortSignal,
): Promise<LeafAnswer> {
  const accumulators = request.queries.map((query) =>
    accumulatorOf(query, deps.tables, request.blocks.length),
  );
  const needs = combinedNeeds(accumulators.map((accumulator) => accumulator.needs));
  const { turns } = deps;
  const { sources, readers } = openBlocks(request, needs, deps);
  const rollups = needs.rollups
    ? await chooseRollups(
        sources,
        { ...request, acceptsRollups: needs.acceptsRollups },
        { reads: deps.readAhead, turns },
        signal,
      )
    : NO_ROLLUPS;
  const repeats = new RepeatFilter();
  const omissions = new Omissions(request.omit, deps.faults);
  const prefetchAfter = segmentPrefetcher(request, readers, deps, signal);
  // Several queries would all need a result before we could skip the samples. Frontends send one.
  const summarizer = accumulators.length === 1 ? accumulators[0]!.summarizer : undefined;
  const results = summarizer && new DatasetResults(summarizer, request, deps.cache);
  const orOmit = <T>(source: DatasetSource, reading: Promise<T>): Promise<T | undefined> =>
    reading.catch((error: unknown) => {
      omissions.add(source, error);
      return undefined;
    });
  const reads = new PendingReads();
  const selections = mapAhead(sources, deps.readAhead, async (source) => {
    prefetchAfter(source.blockPosition);
    const reading = read(source, { request, needs, rollups: rollups.get(source), results }, signal);
    return { source, selection: await reads.track(orOmit(source, reading)) };
  });
  let profileCount = 0;
  let sampleCount = 0;
  for await (const { source, selection } of selections) {
    source.release();
    await turns.pass(() => reads.settled());
    throwIfAborted(signal);
    if (!selection) continue;
    let { slot } = selection;
    let distinct = withoutRepeats(selection, source, repeats);
    if (results && slot?.found && !results.fits(slot, distinct.selected)) {
      // Other rows are repeats than when the result was made, so we need the samples after all.
      const { namingKey } = source;
      const stacks = await orOmit(source, readStacks(source, needs, signal));
      if (source.namingKey !== namingKey) slot = undefined;
      source.release();
      if (!stacks) continue;
      distinct = { ...distinct, ...stacks };
    }
    profileCount += distinct.rows ? distinct.selected.length : rowCountOf(distinct);
    if (results && slot) sampleCount += results.add(distinct, slot);
    else for (const accumulator of accumulators) sampleCount += accumulator.add(distinct);
  }
  const fetchedBytes = readers.reduce((sum, reader) => sum + reader.fetchedBytes, 0);
  return {
    reports: accumulators.map((accumulator) => accumulator.report()),
    usage: { fetchedBytes, profileCount, sampleCount },
    omissions: omissions.all,
  };
}

/** Tracks in-flight reads so that the leaf can wait for them to settle. */
class PendingReads {
  readonly #pending = new Set<Promise<unknown>>();

  async track<T>(read: Promise<T>): Promise<T> {
    this.#pending.add(read);
    try {
      return await read;
    } finally {
      this.#pending.delete(read);
    }
  }

  async settled(): Promise<void> {
    await Promise.allSettled(this.#pending);
  }
}

function openBlocks(
  request: LeafRequest,
  needs: Needs,
  { openBlock, cache, faults, namer }: LeafDeps,
): { readonly sources: readonly DatasetSource[]; readonly readers: readonly RunReader[] } {
  const budget = new RunBudget();
  const sources: DatasetSource[] = [];
  const readers = request.blocks.map((block, position) => {
    const wanted = (): Run[] =>
      wantedRuns(block, { ...request, needs }, (dataset, { kind }) =>
        cache.has(partKey(block, dataset, kind)),
      );
    const reader = new RunReader(openBlock(block), wanted, budget);
    for (const [dataset, { tenant }] of block.datasets.entries()) {
      if (!request.tenants.includes(tenant)) {
        throw new InvalidArgumentError(
          `dataset belongs to a tenant that is not part of the request: tenant=${tenant} block=${block.id}`,
        );
      }
      sources.push(new DatasetSource(block, { block: position, dataset }, { reader, cache, faults, namer }));
    }
    return reader;
  });
  return { sources, readers };
}

/**
 * Returns a function that starts to fetch the segments after a block. A leaf may read dozens of
 * them, each with many small datasets, so reading a few datasets ahead would still mean waiting for
 * one request after another.
 */
function segmentPrefetcher(
  { blocks }: LeafRequest,
  readers: readonly RunReader[],
  { cache }: LeafDeps,
  signal: AbortSignal,
): (position: number) => void {
  let next = 0;
  return (position) => {
    for (
      next = Math.max(next, position + 1);
      next <= position + SEGMENTS_AHEAD && next < blocks.length;
      next++
    ) {
      const block = blocks[next]!;
      const [first] = block.datasets;
      // If a log has been read before, the cache probably has all that this query needs of it.
      if (first && isLog(first) && !cache.has(partKey(block, first, "rows"))) readers[next]!.prefetch(signal);
    }
  };
}

const NO_ROWS = new Uint32Array(0);
const NO_ROLLUPS: ReadonlyMap<DatasetSource, DatasetRollups> = new Map();

interface ReadPlan {
  readonly request: LeafRequest;
  readonly needs: Needs;
  readonly rollups: DatasetRollups | undefined;
  readonly results: DatasetResults | undefined;
}

/**
 * Reads the parts of a dataset that the queries need. The series index is read first, and if no
 * series matches, the rest of the dataset is skipped. So are the samples if a result is cached.
 */
async function read(
  source: DatasetSource,
  { request, needs, rollups, results }: ReadPlan,
  signal: AbortSignal,
): Promise<(Selection & { readonly slot?: ResultSlot | undefined }) | undefined> {
  const stored = await source.series(signal);
  const index = namedAsAsked(stored, request.matchers);
  const block = source.blockPosition;
  const matching = selectSeries(index, request.matchers);
  const spans = deletedSpansOf(stored, source.meta, request.deletions.get(block) ?? []);
  const loadRows = (): Promise<RowColumns> => source.rows(signal);
  const series = spans ? await visibleSeries(matching, spans, source.meta, loadRows) : matching;
  if (series.length === 0) return undefined;
  if (!needs.rows) return { block, index, series, selected: NO_ROWS };
  const readsStacks = needs.nodesIn !== undefined || needs.stacktracesIn !== undefined;
  if (rollups) {
    if (readsStacks) await source.findNaming(signal);
    const stacks = await readStackNumbers(source, needs, signal);
    const rollupsStartMs = source.meta.minTimeMs;
    const summed = { block, index, series, rollups: rollups.types, rollupsStartMs, ...stacks };
    if (!needs.rowsWithRollups) return { ...summed, selected: NO_ROWS };
    const rows = await source.rows(signal);
    return { ...summed, rows, selected: selectRows(rows, series, index.count, request) };
  }
  const rows = await source.rows(signal);
  const inRange = selectRows(rows, series, index.count, request);
  const selected = spans ? visibleRows(rows, inRange, spans) : inRange;
  const selection = { block, index, series, rows, selected };
  if (selected.length === 0) return selection;
  if (readsStacks) await source.findNaming(signal);
  const { namingKey } = source;
  const slot = results?.lookUp(source, selection);
  if (slot?.found) return { ...selection, slot };
  const stacks = await readStacks(source, needs, signal);
  // If the frames could not be named, the result must not be cached as if they had been.
  return { ...selection, ...stacks, slot: source.namingKey === namingKey ? slot : undefined };
}

/**
 * Combines the data requirements of all queries in a leaf. The queries all share the same tables,
 * so we can take each table from the first query that asks for it.
 */
function combinedNeeds(all: readonly Needs[]): Needs {
  const nodesIn = all.find((needs) => needs.nodesIn)?.nodesIn;
  const stacktracesIn = all.find((needs) => needs.stacktracesIn)?.stacktracesIn;
  return {
    rows: all.some((needs) => needs.rows),
    rollups: all.some((needs) => needs.rollups) && all.every((needs) => needs.rollups || !needs.rows),
    rowsWithRollups: all.some((needs) => needs.rowsWithRollups),
    acceptsRollups: (...dataset) => all.every((needs) => needs.acceptsRollups?.(...dataset) ?? true),
    tree: all.some((needs) => needs.tree),
    ...(nodesIn && { nodesIn }),
    ...(stacktracesIn && { stacktracesIn }),
  };
}

async function readStacks(
  source: DatasetSource,
  needs: Needs,
  signal: AbortSignal,
): Promise<Pick<Selection, "samples" | "nodes" | "stacktraces" | "trees">> {
  const numbers = await readStackNumbers(source, needs, signal);
  const count = (numbers.nodes ?? numbers.stacktraces)?.length;
  if (count === undefined) return {};
  const samples = await source.samples(count, signal);
  return { samples, ...numbers, ...(needs.tree && { trees: await source.trees(signal) }) };
}

async function readStackNumbers(
  source: DatasetSource,
  needs: Needs,
  signal: AbortSignal,
): Promise<Pick<Selection, "nodes" | "stacktraces">> {
  const nodes = needs.nodesIn && (await source.nodes(needs.nodesIn, signal));
  const stacktraces = needs.stacktracesIn && (await source.stacktraces(needs.stacktracesIn, signal));
  return { ...(nodes && { nodes }), ...(stacktraces && { stacktraces }) };
}

/** Returns the total number of rows that the selection's rollups summarize. */
function rowCountOf({ rollups = [] }: Selection): number {
  return rollups.reduce((sum, { rowCount }) => sum + rowCount, 0);
}

function withoutRepeats(selection: Selection, source: DatasetSource, repeats: RepeatFilter): Selection {
  if (!selection.rows) return selection;
  const selected = repeats.newRows(source.meta.tenant, selection.index, selection.rows, selection.selected);
  return { ...selection, selected };
}
