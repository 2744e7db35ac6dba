/**
 * A query that needs only the sum of all rows of a profile type can read a summary instead. But a
 * profile that was stored twice must count once, and cannot be taken out of a sum. So a summary is
 * used only if no other dataset of the leaf has a copy of one of its profiles.
 *
 * All copies of a profile have the same tenant, service, series, time and mark, which is a short
 * hash. Summaries store the marks of their earliest and latest profiles; others come from the rows.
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

/** Tells whether a query can use one sum over the selected series of a dataset, or of a day. */
export type SummaryCheck = (dataset: DatasetMeta, index: SeriesIndex, series: Uint32Array) => boolean;

export interface SummaryOptions {
  /** The limit on concurrent reads. */
  readonly reads: number;
  readonly turns: Pick<Turns, "pass">;
  readonly accepts?: SummaryCheck | undefined;
  /** The summary of a day is not used if it has more nodes than this. */
  readonly maxSummaryNodes?: number | undefined;
}

type SummaryRequest = Pick<LeafRequest, "matchers" | "startMs" | "endMs" | "deletions">;

/**
 * Decides which datasets a query need not read, and returns the summaries that replace each: one
 * for each selected profile type. The list is empty if the dataset has nothing to add.
 */
export async function chooseSummaries(
  sources: readonly DatasetSource[],
  request: SummaryRequest,
  options: SummaryOptions,
  signal: AbortSignal,
): Promise<Map<DatasetSource, readonly SummarySource[]>> {
  const choice = new SummaryChoice(sources, request, options, signal);
  const candidates = sources.filter(({ meta }) => maySumUp(meta, request));
  await forEach(candidates, options, signal, (source) => choice.consider(source, [source]));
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
  readonly #sources: readonly DatasetSource[];
  readonly #request: SummaryRequest;
  readonly #options: SummaryOptions;
  readonly #signal: AbortSignal;

  constructor(
    sources: readonly DatasetSource[],
    request: SummaryRequest,
    options: SummaryOptions,
    signal: AbortSignal,
  ) {
    this.#sources = sources;
    this.#request = request;
    this.#options = options;
    this.#signal = signal;
  }

  /** Chooses the summaries in `source` in place of the datasets that they cover, if that is exact. */
  async consider(source: DatasetSource, covered: readonly DatasetSource[]): Promise<void> {
    const summaries = await this.#selectedSummaries(source, covered);
    if (!summaries || (summaries.length > 0 && (await this.#hasCopies(covered)))) return;
    for (const [i, each] of covered.entries()) this.chosen.set(each, i === 0 ? summaries : []);
  }

  async #selectedSummaries(
    source: DatasetSource,
    covered: readonly DatasetSource[],
  ): Promise<SummarySource[] | undefined> {
    const { index, series } = await this.#select(source);
    if (series.length === 0) return [];
    const profileTypes = wholeTypes(index, series);
    if (!profileTypes || this.#options.accepts?.(source.meta, index, series) === false) return undefined;
    for (const { meta, blockPosition } of covered) {
      const deleted = deletedSpansOf(index, meta, this.#request.deletions.get(blockPosition) ?? []);
      if (deleted && series.some((one) => deleted.concerns(one))) return undefined;
    }
    const head = await source.summaryHead(this.#signal);
    const types = head.types.filter(({ profileType }) => profileTypes.includes(profileType));
    if (types.length < profileTypes.length) return undefined;
    return types.map((type) => summarySource(source, head, type, covered));
  }

  async #hasCopies(covered: readonly DatasetSource[]): Promise<boolean> {
    for (const own of covered) {
      for (const other of this.#sources) {
        if (other === own || other.meta.service !== own.meta.service || other.meta.tenant !== own.meta.tenant)
          continue;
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
 */
async function forEach(
  sources: readonly DatasetSource[],
  { reads, turns }: SummaryOptions,
  signal: AbortSignal,
  action: (source: DatasetSource) => Promise<void>,
): Promise<void> {
  const rest = sources.toReversed();
  const takeTurns = async (): Promise<void> => {
    for (let source = rest.pop(); source; source = rest.pop()) {
      await turns.pass();
      throwIfAborted(signal);
      await action(source).catch((error: unknown) => {
        if (error instanceof DataLossError || error instanceof NotFoundError) return;
        rest.length = 0;
        throw error;
      });
    }
  };
  await Promise.all(Array.from({ length: Math.max(1, reads) }, takeTurns));
}
