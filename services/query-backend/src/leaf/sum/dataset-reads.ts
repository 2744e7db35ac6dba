import { downsamplePage } from "@hearth/block";
import { Arena } from "@hearth/columns";
import { withQueriedProfileNames, selectSeries } from "@hearth/labels";
import type { RowColumns, SamplePage } from "@hearth/profile";
import type { Pages } from "../fetch/sample-pages.ts";
import type { Neighbors } from "../select/neighbors.ts";
import { prorateRows } from "../select/prorate.ts";
import type { DatasetResults, CacheLookup } from "./dataset-results.ts";
import type { DatasetSource } from "../fetch/dataset-source.ts";
import { needsOnlyTotals, requestRows } from "../fetch/wanted-sections.ts";
import type { DatasetStacks } from "../stacks/dataset-stacks.ts";
import {
  deletedRangesOf,
  rowsServedBy,
  selectRows,
  visibleRows,
  visibleSeries,
} from "../select/select-rows.ts";
import type { LeafRequest } from "../leaf-request.ts";
import { type Needs, readsSamples, type Selection } from "../selection.ts";
import { SubsampleChoice, type Sampling } from "../subsample-choice.ts";
import { minuteOf, type SumSelector, UnsuitableRollup } from "../select/select-sums.ts";
import { isFault } from "../fetch/known-faults.ts";

export interface ReadPlan {
  readonly request: LeafRequest;
  readonly needs: Needs;
  readonly stacks: DatasetStacks;
  readonly sums: SumSelector;
  /** The IDs of the blocks whose subsamples have turned out to be unreadable. */
  readonly faultySubsamples: ReadonlySet<string>;
  readonly results: DatasetResults | undefined;
  readonly neighbors: Neighbors;
}

/**
 * The rows of a dataset, which are read ahead of summing. Duplicates from retried pushes are
 * dropped later, when the dataset is summed.
 */
export interface SelectedRows {
  readonly selection: Selection;
  /** Stored per-minute sums. The individual rows of those minutes are left out of `selection`. */
  readonly minutes?: Selection;
  readonly lookup?: CacheLookup | undefined;
  /** Present after {@link decodeStacks} for a small dataset whose result is not cached. */
  readonly pages?: Pages<Selection>;
}

const NO_ROWS = new Uint32Array(0);
/** The decoded size of the largest subsample that is decoded ahead. */
const SUBSAMPLE_BYTES = 16 << 20;

/**
 * Selects the series, rows and subsample (a stored subset of the samples) of a dataset. Returns
 * undefined if no series or ID matches.
 *
 * @throws {UnsuitableRollup} if the dataset is in a rollup (a downsampled copy) that is too coarse.
 */
export async function readRows(
  source: DatasetSource,
  plan: ReadPlan,
  signal: AbortSignal,
): Promise<SelectedRows | undefined> {
  const { request, needs, sums } = plan;
  if (needs.ids) await source.findIds(needs.ids.lists, signal);
  if (source.lacksIds && needs.ids?.otherwise === "nothing") return undefined;
  const summed = request.downsampling?.minutes && !source.isRollup && (await sums.ofBlock(source, signal));
  const minutes = summed ? await prorated(source, summed.sums, plan, signal) : undefined;
  if (minutes && !needs.rows) return { selection: minutes };
  const needsMore = !summed || summed.partialMinutes.size > 0;
  const all =
    needsMore &&
    (await (source.isRollup ? sums.ofRollup(source, signal) : selectSingleRows(source, plan, signal)));
  if (!all) return minutes && { minutes, selection: { ...minutes, selected: NO_ROWS } };
  const { rows } = all;
  if (!rows) return { selection: all };

  let selected = needs.chooseRows?.(rows, all.selected) ?? all.selected;
  if (summed) selected = selected.filter((row) => summed.partialMinutes.has(minuteOf(rows.timeMs[row]!)));
  const selection = await prorated(source, { ...all, selected }, plan, signal);
  return minutes ? { minutes, selection } : chooseSamples(source, selection, plan, signal);
}

/** Loads the rows of a dataset, without the columns that only tell where its samples are, if it can. */
export function readRowColumns(
  source: DatasetSource,
  plan: Pick<ReadPlan, "request" | "needs">,
  signal: AbortSignal,
): Promise<RowColumns> {
  return needsOnlyTotals(source, plan) ? source.totals(signal) : source.rows(signal);
}

async function prorated(
  source: DatasetSource,
  selection: Selection,
  { request: { proration }, needs, neighbors }: ReadPlan,
  signal: AbortSignal,
): Promise<Selection> {
  if (!proration) return selection;
  const { intervals, senderOf } = await neighbors.intervalsOf(
    source,
    { ...selection, rows: selection.rows! },
    proration,
    signal,
  );
  // A chart of totals weights each row for each step anyway.
  return {
    ...selection,
    intervals,
    senderOf,
    ...(!needs.onlyTotals && prorateRows(selection, intervals, proration)),
  };
}

/** Chooses the subsample to read, and requests the samples and symbols unless a result is cached. */
async function chooseSamples(
  source: DatasetSource,
  selection: Selection,
  plan: ReadPlan,
  signal: AbortSignal,
): Promise<SelectedRows> {
  const { request, needs, stacks } = plan;
  if (selection.selected.length === 0) return { selection };
  if (request.downsampling?.maxSamplingInterval) {
    const subsamples = await choiceOf(source, selection, plan, signal);
    if (readsSamples(needs)) source.sampling = subsamples.choose(request.downsampling.maxSamplingInterval);
    selection = { ...selection, subsamples };
  }
  if (!readsSamples(needs)) return { selection };
  // Decoded symbols are too large to keep for all the datasets that are ahead of their turn.
  const mayLookUp = source.knowsBinaries || !(needs.calls || needs.symbols);
  const read: SelectedRows = {
    selection,
    ...(mayLookUp && { lookup: await findResult(source, selection, plan, signal) }),
  };
  if (read.lookup?.found) return read;
  if (!stacks.knows(source)) source.requestSymbols();
  await source.requestSamples(selection.selected, signal);
  return read;
}

/**
 * Decodes the stack traces of a small dataset, unless its result is cached. This comes before
 * duplicates are dropped, so that the profiles of a corrupt dataset don't hide their intact copies.
 */
export async function decodeStacks(
  source: DatasetSource,
  read: SelectedRows,
  plan: ReadPlan,
  signal: AbortSignal,
): Promise<SelectedRows> {
  const { selection } = read;
  if (selection.selected.length === 0 || !readsSamples(plan.needs) || !plan.stacks.isSmall(source.size))
    return read;
  const lookup = "lookup" in read ? read.lookup : await findResult(source, selection, plan, signal);
  if (lookup?.found) return { ...read, lookup };
  return { ...read, lookup, pages: await readPages(source, selection, plan, signal) };
}

async function selectSingleRows(
  source: DatasetSource,
  { request, needs }: ReadPlan,
  signal: AbortSignal,
): Promise<Selection | undefined> {
  const { meta, blockPosition: block } = source;
  requestRows(source, { request, needs }, { hasMatch: false });
  const stored = await source.series(signal);
  const index = withQueriedProfileNames(stored, request.matchers);
  const matching = selectSeries(index, request.matchers);
  if (matching.length > 0) requestRows(source, { request, needs }, { hasMatch: true });
  const ranges = deletedRangesOf(stored, meta, request.deletions.get(block) ?? []);
  const loadRows = (): Promise<RowColumns> => readRowColumns(source, { request, needs }, signal);
  const series = ranges ? await visibleSeries(matching, ranges, meta, loadRows) : matching;
  if (series.length === 0) return undefined;
  const resolutionMs = request.blocks[block]!.kind.resolutionMs ?? 0;
  const head = { block, service: meta.service, resolutionMs, index, series };
  if (!needs.rows || (source.lacksIds && needs.ids?.otherwise === "series"))
    return { ...head, selected: NO_ROWS };

  const rows = await loadRows();
  const inRange = rowsServedBy(rows, selectRows(rows, series, index.count, request), source, request);
  return { ...head, rows, selected: ranges ? visibleRows(rows, inRange, ranges) : inRange };
}

async function choiceOf(
  source: DatasetSource,
  { rows, selected }: Selection,
  { request, faultySubsamples }: ReadPlan,
  signal: AbortSignal,
): Promise<SubsampleChoice> {
  const { meta, isRollup, blockId } = source;
  const ignoreFault = (error: unknown): [] => {
    if (isRollup || !isFault(error)) throw error;
    return [];
  };
  const subsamples = faultySubsamples.has(blockId) ? [] : await source.subsamples(signal).catch(ignoreFault);
  const choice = new SubsampleChoice(subsamples, { meta, isRollup, rows: rows!, selected }, request);
  if (choice.finestSamplingInterval === Infinity) throw new UnsuitableRollup();
  return choice;
}

/** Looks up the dataset's result in the cache. Returns undefined if it is not worth caching. */
export async function findResult(
  source: DatasetSource,
  selection: Selection,
  { needs, results }: ReadPlan,
  signal: AbortSignal,
): Promise<CacheLookup | undefined> {
  if (source.lacksIds) return undefined;
  if (needs.calls || needs.symbols) await source.findSymbolization(signal);
  return results?.lookUp(source, selection);
}

/** Returns the selection page by page. A page is valid until the next one is asked for. */
export async function readPages(
  source: DatasetSource,
  selection: Selection,
  { stacks, needs: { ignoresSpans } }: ReadPlan,
  signal: AbortSignal,
): Promise<Pages<Selection>> {
  const { sampling } = source;
  const arena =
    (sampling?.subsample && stacks.spareArenas.pop()) ?? new Arena({ keptBytes: SUBSAMPLE_BYTES });
  const [numbered, subsampled] = await Promise.all([
    stacks.of(source, arena, signal),
    sampling?.subsample &&
      source.subsampledPage(sampling.subsample, { ...selection, rows: selection.rows! }, arena, signal),
  ]);
  if (subsampled) return pageIn(arena, { ...selection, ...numbered, ...subsampled }, stacks);
  const numberOf = (numbered.calls ?? numbered.stacks)?.numberOf;
  const stacktraceCount = numberOf?.length ?? source.meta.stacktraceCount;
  const pages = await source.samplePages(selection.selected, { stacktraceCount, ignoresSpans }, signal);
  return selectedPages(pages, { ...selection, ...numbered }, sampling);
}

async function* selectedPages(
  pages: Pages<SamplePage>,
  selection: Selection,
  sampling: Sampling | undefined,
): AsyncGenerator<Selection> {
  const numberOf = (selection.calls ?? selection.stacks)?.numberOf;
  for await (const page of pages)
    yield {
      ...selection,
      ...(sampling && numberOf ? downsamplePage(page, sampling.samplingInterval, numberOf) : page),
    };
}

/** Yields the only page of a subsample, and then frees its arena for another dataset. */
function* pageIn(arena: Arena, page: Selection, { spareArenas }: DatasetStacks): Generator<Selection> {
  yield page;
  arena.reset();
  spareArenas.push(arena);
}
