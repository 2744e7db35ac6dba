import { coversLabels, type CompiledDeletion } from "../deletions/data-deletion.ts";
import { deletedSpans } from "../deletions/deleted-spans.ts";
import type { ExcludedRows, ProfileRows } from "@hearth/profile";
import type { DatasetMeta } from "../block-meta.ts";

/**
 * Finds the rows in a dataset that match any of the given deletions. Label matchers are evaluated
 * once per series rather than once per row.
 *
 * @returns the rows to exclude, or undefined if no rows match.
 */
export function deletedRows(
  { series, rows }: ProfileRows,
  { tenant, minTimeMs, maxTimeMs }: DatasetMeta,
  deletions: readonly CompiledDeletion[],
): ExcludedRows | undefined {
  const touching = deletions.filter(
    (deletion) => deletion.tenant === tenant && minTimeMs < deletion.endMs && maxTimeMs >= deletion.startMs,
  );
  if (touching.length === 0) return undefined;
  const spans = deletedSpans(
    series.length,
    touching.map(({ matchers, startMs, endMs }) => ({
      series: series.flatMap(({ labels }, number) => (coversLabels(matchers, labels) ? [number] : [])),
      startMs,
      endMs,
    })),
  );
  if (!spans) return undefined;
  const isExcluded = new Uint8Array(rows.count);
  let count = 0;
  for (let row = 0; row < rows.count; row++) {
    if (!spans.isDeleted(rows.series[row]!, rows.timeMs[row]!)) continue;
    isExcluded[row] = 1;
    count++;
  }
  return count === 0 ? undefined : { isExcluded, count };
}
