import { tierOfLevel } from "@hearth/block";
import { namedAsAsked, selectSeries } from "@hearth/labels";
import type { RowColumns } from "@hearth/profile";
import type { DatasetResults, ResultSlot } from "./dataset-results.ts";
import type { DatasetSource } from "./dataset-source.ts";
import type { DatasetStacks } from "./dataset-stacks.ts";
import { deletedSpansOf, visibleRows, visibleSeries } from "./deleted-series.ts";
import type { LeafRequest } from "./leaf-request.ts";
import { selectRows } from "./select-rows.ts";
import { type Needs, readsSamples, type Selection } from "./selection.ts";

export interface ReadPlan {
  readonly request: LeafRequest;
  readonly needs: Needs;
  readonly stacks: DatasetStacks;
  readonly results: DatasetResults | undefined;
}

/** What is read of a dataset before its turn. Its rows still include repeated profiles. */
export interface SelectedRows {
  readonly selection: Selection;
  readonly slot?: ResultSlot | undefined;
  /** Present for a small dataset whose result is not cached. */
  readonly pages?: AsyncIterable<Selection>;
}

const NO_ROWS = new Uint32Array(0);

/** Selects the series and rows of a dataset. Returns undefined if no series matches. */
export async function readRows(
  source: DatasetSource,
  plan: ReadPlan,
  signal: AbortSignal,
): Promise<SelectedRows | undefined> {
  const { request, needs, stacks } = plan;
  const { meta, blockPosition: block } = source;
  const stored = await source.series(signal);
  const index = namedAsAsked(stored, request.matchers);
  const matching = selectSeries(index, request.matchers);
  const spans = deletedSpansOf(stored, meta, request.deletions.get(block) ?? []);
  const loadRows = (): Promise<RowColumns> => source.rows(signal);
  const series = spans ? await visibleSeries(matching, spans, meta, loadRows) : matching;
  if (series.length === 0) return undefined;
  const resolutionMs = tierOfLevel(request.blocks[block]!.level)?.resolutionMs ?? 0;
  const head = { block, service: meta.service, resolutionMs, index, series };
  if (!needs.rows) return { selection: { ...head, selected: NO_ROWS } };
  const rows = await loadRows();
  const inRange = selectRows(rows, series, index.count, request);
  const visible = spans ? visibleRows(rows, inRange, spans) : inRange;
  const selection = { ...head, rows, selected: needs.chooseRows?.(rows, visible, resolutionMs) ?? visible };
  if (selection.selected.length === 0 || !readsSamples(needs) || !stacks.isSmall(meta)) return { selection };
  const slot = await findResult(source, selection, plan, signal);
  if (slot?.found) return { selection, slot };
  return { selection, slot, pages: await started(readPages(source, selection, stacks, signal)) };
}

/** Returns the place of the dataset's result in the cache, unless it is not worth caching. */
export async function findResult(
  source: DatasetSource,
  selection: Selection,
  { needs, results }: ReadPlan,
  signal: AbortSignal,
): Promise<ResultSlot | undefined> {
  if (needs.calls || needs.symbols) await source.findNaming(signal);
  return results?.lookUp(source, selection);
}

/** Yields the selection page by page. A page is valid until the next one is asked for. */
export async function* readPages(
  source: DatasetSource,
  selection: Selection,
  stacks: DatasetStacks,
  signal: AbortSignal,
): AsyncGenerator<Selection> {
  const numbered = await stacks.of(source, signal);
  const count = (numbered.calls ?? numbered.stacks)?.numberOf.length ?? source.meta.stacktraceCount;
  for await (const page of source.samplePages(selection.selected, count, signal))
    yield { ...selection, ...numbered, ...page };
}

/** Reads the first page now, and returns all pages. */
async function started(pages: AsyncGenerator<Selection>): Promise<AsyncIterable<Selection>> {
  const first = await pages.next();
  return (async function* () {
    if (!first.done) yield first.value;
    yield* pages;
  })();
}
