import type { DatasetMeta } from "@hearth/block";
import { deletedSpans, type CompiledDeletion, type DeletedSpans } from "@hearth/block/deletions";
import type { RowColumns } from "@hearth/profile";
import { selectSeries, type SeriesIndex } from "@hearth/labels";

/** Returns the deleted time spans of each series, or undefined if no deletion affects any. */
export function deletedSpansOf(
  index: SeriesIndex,
  meta: DatasetMeta,
  deletions: readonly CompiledDeletion[],
): DeletedSpans | undefined {
  const touching = deletionsTouching(meta, deletions);
  if (touching.length === 0) return undefined;
  return deletedSpans(
    index.count,
    touching.map(({ matchers, startMs, endMs }) => ({
      series: selectSeries(index, matchers),
      startMs,
      endMs,
    })),
  );
}

/**
 * Returns the series that still have at least one row after deletions are applied. A fully deleted
 * series must not appear in query results.
 *
 * @param loadRows - loads the dataset's rows. It is called only if we cannot tell from the
 *   dataset's time range alone whether a series is fully deleted.
 */
export async function visibleSeries(
  series: Uint32Array,
  spans: DeletedSpans,
  { minTimeMs, maxTimeMs }: DatasetMeta,
  loadRows: () => Promise<RowColumns>,
): Promise<Uint32Array> {
  const left = series.filter((one) => !spans.isWholeDeleted(one, minTimeMs, maxTimeMs));
  if (!left.some((one) => spans.concerns(one))) return left;
  const rows = await loadRows();
  const isVisible = new Set<number>();
  for (let row = 0; row < rows.count; row++) {
    const one = rows.series[row]!;
    if (!isVisible.has(one) && !spans.isDeleted(one, rows.timeMs[row]!)) isVisible.add(one);
  }
  return left.filter((one) => isVisible.has(one));
}

/** Returns the rows in `selected` that have not been deleted. */
export function visibleRows(rows: RowColumns, selected: Uint32Array, spans: DeletedSpans): Uint32Array {
  return selected.filter((row) => !spans.isDeleted(rows.series[row]!, rows.timeMs[row]!));
}

/** Returns the deletions that may concern a dataset, as far as its metadata tells. */
export function deletionsTouching(
  { tenant, service, minTimeMs, maxTimeMs }: DatasetMeta,
  deletions: readonly CompiledDeletion[],
): CompiledDeletion[] {
  return deletions.filter(
    (deletion) =>
      deletion.tenant === tenant &&
      minTimeMs < deletion.endMs &&
      maxTimeMs >= deletion.startMs &&
      deletion.matchers.every((matcher) => matcher.name !== "service_name" || matcher.matches(service)),
  );
}
