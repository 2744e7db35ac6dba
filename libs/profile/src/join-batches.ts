/**
 * Presents several batches (the profile columns of separate pushes) as one set of rows and samples,
 * in the order and without the duplicates that a merge would remove. Their symbols stay apart,
 * because merging them is what makes a merge expensive.
 */
import { heap } from "@hearth/columns";
import { copySamples } from "./copy-rows.ts";
import type { ProfileColumns, ProfileRows, SampleColumns } from "./profile-columns.ts";
import { RowMerger } from "./row-merger.ts";

/** Joins the series and rows of batches. The result shares no memory with them. */
export function joinRows(batches: readonly ProfileRows[]): ProfileRows {
  const { series, rows } = mergedRows(batches);
  return { series, rows };
}

/**
 * Returns the samples of the rows that {@link joinRows} returns for the same batches. Stack traces
 * are numbered consecutively: first all those of the first batch, then those of the second, and so
 * on. The result shares no memory with the batches.
 */
export function joinSamples(batches: readonly ProfileColumns[]): SampleColumns {
  const { rows, rowOrder } = mergedRows(batches);
  let count = 0;
  const sources = batches.map(({ rows, samples, symbols }) => {
    const first = count;
    count += symbols.stacktraces.parent.length;
    const stacktrace = first === 0 ? samples.stacktrace : samples.stacktrace.map((own) => first + own);
    return { rows, samples: { ...samples, stacktrace } };
  });
  return copySamples(sources, rowOrder, rows, heap);
}

function mergedRows(batches: readonly ProfileRows[]): ReturnType<RowMerger["build"]> {
  const merger = new RowMerger(heap);
  for (const batch of batches) merger.add(batch);
  return merger.build();
}
