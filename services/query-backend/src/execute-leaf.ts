import { isDaySummary, isLog, type RangeReader } from "@hearth/block";
import { DataLossError, InvalidArgumentError, NotFoundError } from "@hearth/errors";
import { mapAhead, throwIfAborted, type Turns } from "@hearth/runtime";
import { accumulatorOf } from "./queries/accumulators.ts";
import { chooseSummaries, type LeafDatasets, type SummaryOptions } from "./leaf/choose-summaries.ts";
import { type ReadPlan, readRows } from "./leaf/dataset-reads.ts";
import { DatasetResults } from "./leaf/dataset-results.ts";
import { DatasetSource, partKey } from "./leaf/dataset-source.ts";
import { DatasetStacks } from "./leaf/dataset-stacks.ts";
import type { FrameNamer } from "./leaf/frame-naming.ts";
import type { KnownFaults } from "./leaf/known-faults.ts";
import type { LeafReport, LeafRequest, LeafUsage, Omission } from "./leaf/leaf-request.ts";
import { LeafSums } from "./leaf/leaf-sums.ts";
import { Omissions } from "./leaf/omissions.ts";
import type { SectionCache } from "./leaf/section-cache.ts";
import type { Needs, SummarySelection } from "./leaf/selection.ts";
import type { SharedTables } from "./leaf/shared-tables.ts";
import { type Run, RunBudget, RunReader } from "./leaf/run-reader.ts";
import type { SummarySource } from "./leaf/summary-source.ts";
import { wantedRuns } from "./leaf/wanted-runs.ts";

/** The number of segments that a leaf fetches ahead of the one that it is reading. */
const SEGMENTS_AHEAD = 24;
/** Each unreadable summary restarts the leaf. After this many, it reads only samples. */
const MAX_UNREADABLE_SUMMARIES = 3;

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
  /** Called between datasets. V8 would let the arrays of several large ones pile up. */
  readonly collectGarbage?: () => void;
}

export interface LeafAnswer {
  readonly reports: LeafReport[];
  readonly usage: LeafUsage;
  /**
   * The datasets that were skipped because they could not be read. If the request does not allow
   * skipping them, the leaf fails instead.
   */
  readonly omissions: readonly Omission[];
  /** The IDs of the blocks with a missing or damaged summary. */
  readonly unreadableSummaries?: readonly string[];
}

/**
 * Runs a leaf's queries over all of its datasets, counting duplicate profiles only once. Small
 * datasets are prefetched concurrently, and large ones are read one at a time. All are summed in
 * request order, so that the result does not depend on which read finishes first.
 */
export async function executeLeaf(
  request: LeafRequest,
  deps: LeafDeps,
  signal: AbortSignal,
): Promise<LeafAnswer> {
  const unreadable = new Set<string>();
  for (;;) {
    try {
      return await attempt(request, deps, unreadable, signal);
    } catch (error) {
      // The samples have all that a summary has. If they are unreadable too, that is reported then.
      if (!(error instanceof UnreadableSummary)) throw error;
      unreadable.add(error.message);
    }
  }
}

/** The message is the summary's key, which starts with the ID of its block. */
class UnreadableSummary extends Error {}

async function attempt(
  request: LeafRequest,
  deps: LeafDeps,
  unreadable: ReadonlySet<string>,
  signal: AbortSignal,
): Promise<LeafAnswer> {
  const { tables, turns, readAhead } = deps;
  const leafTables = { tables, calls: tables.calls(), symbols: tables.symbols() };
  const accumulators = request.queries.map((query) =>
    accumulatorOf(query, leafTables, request.blocks.length),
  );
  const needs = combinedNeeds(
    accumulators.map((accumulator) => accumulator.needs),
    unreadable.size < MAX_UNREADABLE_SUMMARIES,
  );
  const { sources, days, readers } = openBlocks(request, needs, deps);
  const faultyBlocks = new Set(Array.from(unreadable, (key) => key.split("/")[0]!));
  const search = { request, needs, unreadable, faultyBlocks };
  const summaries = await findSummaries({ sources, days }, search, deps, signal);
  // Several queries would all need a result before we could skip the samples. Frontends send one.
  const reducer = accumulators.length === 1 ? accumulators[0]!.reducer : undefined;
  const results = reducer && new DatasetResults(reducer, request, deps.cache);
  const plan = { request, needs, results, stacks: new DatasetStacks(leafTables, needs) };
  const sums = new LeafSums(accumulators, sources, plan);
  const omissions = new Omissions(request.omit, deps.faults);
  const prefetchAfter = segmentPrefetcher(request, readers, deps, signal);
  const reads = new PendingReads();
  const steps = mapAhead(sources.entries(), readAhead, async ([position, source]) => {
    prefetchAfter(source.blockPosition);
    const omit = (error: unknown): undefined => omissions.add(source, error);
    const own = summaries.get(source);
    if (own) return { source, add: await reads.track(startSummaries(source, own, { plan, sums }, signal)) };
    const read = await reads.track(readRows(source, plan, signal).catch(omit));
    return { source, add: () => read && sums.addRows(position, read, signal).catch(omit) };
  });
  for await (const { source, add } of steps) {
    await turns.pass(() => reads.settled());
    throwIfAborted(signal);
    await add();
    source.release();
    deps.collectGarbage?.();
    if (accumulators.every((accumulator) => accumulator.hasGivenUp?.())) break;
  }
  const fetchedBytes = readers.reduce((sum, reader) => sum + reader.fetchedBytes, 0);
  return {
    reports: accumulators.map((accumulator) => accumulator.report()),
    usage: { fetchedBytes, profileCount: sums.profileCount, sampleCount: sums.sampleCount },
    omissions: omissions.all,
    unreadableSummaries: [...faultyBlocks],
  };
}

async function findSummaries(
  datasets: LeafDatasets,
  { request, needs, ...faults }: Pick<ReadPlan, "request" | "needs"> & Partial<SummaryOptions>,
  { readAhead: reads, turns, tables }: LeafDeps,
  signal: AbortSignal,
): Promise<ReadonlyMap<DatasetSource, readonly SummarySource[]>> {
  if (!needs.summaryNodes) return new Map();
  const maxSummaryNodes = needs.summaryNodes === Infinity ? tables.limits.maxNodes : Infinity;
  return chooseSummaries(datasets, request, { reads, turns, maxSummaryNodes, ...faults }, signal);
}

/** Reads the small summaries of a dataset, and returns a function that adds all of them. */
async function startSummaries(
  source: DatasetSource,
  summaries: readonly SummarySource[],
  { plan: { stacks, needs }, sums }: { plan: ReadPlan; sums: LeafSums },
  signal: AbortSignal,
): Promise<() => Promise<void>> {
  const read = (summary: SummarySource, minNodes = needs.summaryNodes!): Promise<SummarySelection> =>
    stacks.ofSummary(source, summary, minNodes, signal).catch((cause: unknown) => {
      const isUnreadable = cause instanceof DataLossError || cause instanceof NotFoundError;
      throw isUnreadable ? new UnreadableSummary(summary.key, { cause }) : cause;
    });
  const small = await Promise.all(summaries.map(async (each) => stacks.isSmallSummary(each) && read(each)));
  return async () => {
    for (const [i, summary] of summaries.entries()) {
      let top = small[i] || (await read(summary));
      while (!sums.addSummary(top, summary.rowCount)) top = await read(summary, 4 * top.self.low.length);
    }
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
): LeafDatasets & { readonly readers: readonly RunReader[] } {
  const budget = new RunBudget();
  const sources: DatasetSource[] = [];
  const days: DatasetSource[] = [];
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
      (isDaySummary(block) ? days : sources).push(
        new DatasetSource(block, { block: position, dataset }, { reader, cache, faults, namer }),
      );
    }
    return reader;
  });
  return { sources, days, readers };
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

/** Combines the data requirements of all queries in a leaf. */
function combinedNeeds(all: readonly Needs[], usesSummaries: boolean): Needs {
  const isSummarized = usesSummaries && all.every((needs) => needs.summaryNodes);
  return {
    ...(all.length === 1 && all[0]),
    rows: all.some((needs) => needs.rows),
    samples: all.some((needs) => needs.samples),
    calls: all.some((needs) => needs.calls),
    symbols: all.some((needs) => needs.symbols),
    // Several queries read whole summaries, so that none refuses what another has already added.
    summaryNodes: isSummarized ? (all.length === 1 ? all[0]!.summaryNodes! : Infinity) : 0,
  };
}
