import { hasSection, PROFILE_TYPE_LABEL, type DatasetMeta, type DatasetRollups } from "@hearth/block";
import { namedAsAsked, selectSeries, type SeriesIndex } from "@hearth/labels";
import type { DatasetSource } from "./dataset-source.ts";
import { deletedSpansOf } from "./deleted-series.ts";
import type { LeafRequest } from "./leaf-request.ts";

/*
 * Compacted blocks may hold rollups: sums over all rows of a profile type. A query that selects all
 * of these rows and needs only their sums uses the rollups and reads neither rows nor samples.
 */

/** Tells whether a query can use one sum over the selected series of a dataset. */
export type RollupCheck = (dataset: DatasetMeta, index: SeriesIndex, series: Uint32Array) => boolean;

export interface RollupRequest extends Pick<LeafRequest, "matchers" | "startMs" | "endMs" | "deletions"> {
  readonly acceptsRollups?: RollupCheck | undefined;
}

/**
 * Returns the dataset's rollups for the selected profile types. Returns undefined if the query
 * cannot use rollups and has to read the rows instead.
 */
export async function usableRollups(
  source: DatasetSource,
  request: RollupRequest,
  signal: AbortSignal,
): Promise<DatasetRollups | undefined> {
  if (!mayRollUp(source.meta, request)) return undefined;
  const index = await source.series(signal);
  const series = selectSeries(namedAsAsked(index, request.matchers), request.matchers);
  if (request.acceptsRollups?.(source.meta, index, series) === false) return undefined;
  // Rollups are never updated and still include deleted rows, so we cannot use them if a deletion
  // affects any of the selected series.
  const deleted = deletedSpansOf(index, source.meta, request.deletions.get(source.blockPosition) ?? []);
  if (deleted && series.some((one) => deleted.concerns(one))) return undefined;
  const types = wholeTypes(index, series);
  return types && types.length > 0 ? source.rollups(types, signal) : undefined;
}

/**
 * Returns whether the dataset has rollups and lies entirely within the time range. This check uses
 * only the metadata.
 */
export function mayRollUp(dataset: DatasetMeta, range: Pick<LeafRequest, "startMs" | "endMs">): boolean {
  return hasSection(dataset, "rollup") && isWithin(dataset, range);
}

/**
 * Returns whether all of the dataset's rows fall within the time range. The comparison with `endMs`
 * is strict because `maxTimeMs` is rounded down, so a row can be up to a millisecond later than
 * `maxTimeMs`.
 */
function isWithin(dataset: DatasetMeta, { startMs, endMs }: Pick<LeafRequest, "startMs" | "endMs">): boolean {
  return dataset.minTimeMs >= startMs && dataset.maxTimeMs < endMs;
}

/**
 * Returns the profile types of the selected `series`, or undefined if the selection leaves out any
 * series of those types. A rollup sums all series of a type, so it cannot answer a query that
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
