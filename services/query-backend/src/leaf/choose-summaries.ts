/**
 * A query that needs only the sum of all rows of a profile type can read a summary instead. But a
 * profile that was stored twice must count once, and cannot be taken out of a sum. So a summary is
 * used only if no other dataset of the leaf has a copy of one of its profiles.
 *
 * All copies of a profile have the same tenant, service, series, time and mark, which is a short
 * hash. Summaries store the marks of their earliest and latest profiles; others come from the rows.
 *
 * The summary of a day replaces several datasets under the same conditions. The job that built
 * it has checked that they have no copies among each other.
 */
import {
  type DatasetMeta,
  hasSection,
  marksIntersect,
  marksWithin,
  overlapOf,
  PROFILE_TYPE_LABEL,
  profileMarks,
  type TimeSpan,
} from "@hearth/block";
import { DataLossError, NotFoundError } from "@hearth/errors";
import { namedAsAsked, selectSeries, type SeriesIndex } from "@hearth/labels";
import { throwIfAborted, type Turns } from "@hearth/runtime";
import type { DatasetSource } from "./dataset-source.ts";
import { deletedSpansOf } from "./deleted-series.ts";
import type { LeafRequest } from "./leaf-request.ts";
import { type SummarySource, summarySource } from "./summary-source.ts";

export interface SummaryOptions {
  /** The limit on concurrent reads. */
  readonly reads: number;
  readonly turns: Pick<Turns, "pass">;
  /** The summary of a day is not used if it has more nodes than this. */
  readonly maxSummaryNodes?: number | undefined;
  /** The keys of the summaries that have turned out to be damaged or missing. */
  readonly unreadable?: ReadonlySet<string>;
  /** Receives the block IDs of the summaries of days that cannot be opened. */
  readonly faultyBlocks?: Set<string>;
}

export interface LeafDatasets {
  readonly sources: readonly DatasetSource[];
  /** The datasets in summaries of days. They have no rows, and repeat some of the `sources`. */
  readonly days: readonly DatasetSource[];
}

type SummaryRequest = Pick<LeafRequest, "matchers" | "startMs" | "endMs" | "deletions">;

/**
 * Decides which datasets a query need not read, and returns the summaries that replace each: one
 * for each selected profile type. The list is empty if the dataset has nothing to add.
 */
export async function chooseSummaries(
  { sources, days }: LeafDatasets,
  request: SummaryRequest,
  options: SummaryOptions,
  signal: AbortSignal,
): Promise<Map<DatasetSource, readonly SummarySource[]>> {
  const choice = new SummaryChoice(sources, request, options, signal);
  const isCandidate = (source: DatasetSource): boolean =>
    maySumUp(source.meta, request) && !choice.chosen.has(source);
  const faulty = await forEach(days.filter(isCandidate), options, signal, (day) => choice.findCovered(day));
  for (const day of faulty) options.faultyBlocks?.add(day.blockId);
  await forEach([...choice.covered.keys()], options, signal, (day) => choice.consider(day));
  await forEach(sources.filter(isCandidate), options, signal, (source) => choice.consider(source));
  return choice.chosen;
}

/**
 * Returns whether a dataset has summaries and lies within the time range. The comparison with
 * `endMs` is strict because `maxTimeMs` is rounded down.
 */
export function maySumUp(dataset: DatasetMeta, range: Pick<LeafRequest, "startMs" | "endMs">): boolean {
  return (
    hasSection(dataset, "summary") && dataset.minTimeMs >= range.startMs && dataset.maxTimeMs < range.endMs
  );
}

class SummaryChoice {
  readonly chosen = new Map<DatasetSource, readonly SummarySource[]>();
  /** The datasets that each summary of a day covers, if the leaf has all of them. */
  readonly covered = new Map<DatasetSource, readonly DatasetSource[]>();
  readonly #dayOf = new Map<DatasetSource, DatasetSource>();
  readonly #byService: ReadonlyMap<string, readonly DatasetSource[]>;
  readonly #request: SummaryRequest;
  readonly #options: SummaryOptions;
  readonly #signal: AbortSignal;

  constructor(
    sources: readonly DatasetSource[],
    request: SummaryRequest,
    options: SummaryOptions,
    signal: AbortSignal,
  ) {
    this.#byService = Map.groupBy(sources, serviceOf);
    this.#request = request;
    this.#options = options;
    this.#signal = signal;
  }

  async findCovered(day: DatasetSource): Promise<void> {
    // If the series are unreadable, that must show before other datasets rely on them.
    await day.series(this.#signal);
    const ids = new Set((await day.summaryHead(this.#signal)).covers);
    const covered = this.#ofService(day).filter((own) => ids.has(own.blockId) && !this.#dayOf.has(own));
    if (covered.length !== ids.size) return;
    this.covered.set(day, covered);
    for (const own of covered) this.#dayOf.set(own, day);
  }

  /** Chooses the summaries in `source` in place of the datasets they cover, if that is exact. */
  async consider(source: DatasetSource): Promise<void> {
    const covered = this.covered.get(source) ?? [source];
    const summaries = await this.#selectedSummaries(source, covered);
    if (!summaries || (summaries.length > 0 && (await this.#hasCopies(source, covered)))) return;
    for (const [i, each] of covered.entries()) this.chosen.set(each, i === 0 ? summaries : []);
  }

  async #selectedSummaries(
    source: DatasetSource,
    covered: readonly DatasetSource[],
  ): Promise<SummarySource[] | undefined> {
    const { index, series } = await this.#select(source);
    if (series.length === 0) return [];
    const profileTypes = wholeTypes(index, series);
    if (!profileTypes) return undefined;
    for (const { meta, blockPosition } of covered) {
      const deleted = deletedSpansOf(index, meta, this.#request.deletions.get(blockPosition) ?? []);
      if (deleted && series.some((one) => deleted.concerns(one))) return undefined;
    }
    const head = await source.summaryHead(this.#signal);
    const types = head.types.filter(({ profileType }) => profileTypes.includes(profileType));
    if (types.length < profileTypes.length) return undefined;
    const { maxSummaryNodes = Infinity, unreadable } = this.#options;
    const maxNodes = this.covered.has(source) ? maxSummaryNodes : Infinity;
    const summaries = types.map((type) => summarySource(source, head, type));
    return summaries.some(({ key, nodeCount }) => nodeCount > maxNodes || unreadable?.has(key))
      ? undefined
      : summaries;
  }

  async #hasCopies(source: DatasetSource, covered: readonly DatasetSource[]): Promise<boolean> {
    const others = this.#ofService(source).filter(
      (other) => overlapOf(source.meta, other.meta) && !covered.includes(other),
    );
    // A day has the series of all its datasets, so none of another shard has to be opened.
    for (const [whole, parts] of Map.groupBy(others, (other) => this.#dayOf.get(other) ?? other))
      if ((await this.#shareSeries(source, whole)) && (await this.#shareProfiles(covered, parts)))
        return true;
    return false;
  }

  async #shareProfiles(some: readonly DatasetSource[], others: readonly DatasetSource[]): Promise<boolean> {
    for (const own of some) {
      for (const other of others) {
        const common = overlapOf(own.meta, other.meta);
        if (!common || !(await this.#shareSeries(own, other))) continue;
        if (marksIntersect(await this.#marks(own, common), await this.#marks(other, common))) return true;
      }
    }
    return false;
  }

  /** Shards overlap in time, but have series in common only if the placement has changed. */
  async #shareSeries(a: DatasetSource, b: DatasetSource): Promise<boolean> {
    const [own, other] = [await this.#select(a), await this.#select(b)];
    const fingerprints = new Set(Array.from(own.series, (i) => own.index.fingerprints[i]));
    return other.series.some((i) => fingerprints.has(other.index.fingerprints[i]));
  }

  #ofService(source: DatasetSource): readonly DatasetSource[] {
    return this.#byService.get(serviceOf(source)) ?? [];
  }

  async #select(source: DatasetSource): Promise<{ index: SeriesIndex; series: Uint32Array }> {
    const { matchers } = this.#request;
    const index = await source.series(this.#signal);
    return { index, series: selectSeries(namedAsAsked(index, matchers), matchers) };
  }

  async #marks(source: DatasetSource, span: TimeSpan): Promise<Uint32Array> {
    const head = hasSection(source.meta, "summary") ? await source.summaryHead(this.#signal) : undefined;
    return (head && marksWithin(head.ends, span)) ?? profileMarks(await source.rows(this.#signal), span);
  }
}

function serviceOf({ meta }: DatasetSource): string {
  return `${meta.tenant}/${meta.service}`;
}

/**
 * Returns the profile types of the selected `series`, or undefined if the selection leaves out any
 * series of those types. A summary sums all series of a type, so it cannot answer a query that
 * selects only some of them.
 */
export function wholeTypes(index: SeriesIndex, series: Uint32Array): string[] | undefined {
  const column = index.columns.find(({ name }) => name === PROFILE_TYPE_LABEL);
  if (!column) return series.length === index.count ? [""] : series.length === 0 ? [] : undefined;
  /** The number of unselected series for each profile type. */
  const missing = new Int32Array(column.values.length + 1);
  for (let i = 0; i < index.count; i++) missing[column.valueOf[i]!]!++;
  for (const i of series) missing[column.valueOf[i]!]!--;
  const types = new Set(Array.from(series, (i) => column.valueOf[i]!));
  for (const type of types) if (missing[type] !== 0) return undefined;
  return Array.from(types, (type) => (type === 0 ? "" : column.values[type - 1]!));
}

/**
 * Runs `action` on a few sources at a time. If data is damaged or missing, the query falls back to
 * the rows, and reports the fault if it meets it there too. Any other failure ends the work.
 * Returns the sources for which `action` met such a fault.
 */
async function forEach(
  sources: readonly DatasetSource[],
  { reads, turns }: SummaryOptions,
  signal: AbortSignal,
  action: (source: DatasetSource) => Promise<void>,
): Promise<DatasetSource[]> {
  const faulty: DatasetSource[] = [];
  const rest = sources.toReversed();
  const takeTurns = async (): Promise<void> => {
    for (let source = rest.pop(); source; source = rest.pop()) {
      await turns.pass();
      throwIfAborted(signal);
      await action(source).catch((error: unknown) => {
        if (error instanceof DataLossError || error instanceof NotFoundError) return faulty.push(source);
        rest.length = 0;
        throw error;
      });
    }
  };
  await Promise.all(Array.from({ length: Math.max(1, reads) }, takeTurns));
  return faulty;
}
