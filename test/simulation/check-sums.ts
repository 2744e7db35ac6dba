import { Violation } from "../../libs/raft-node/test/simulation/violation.ts";
import type { BlockObject } from "./blocks.ts";
import type { DeletionBook } from "./deletion-book.ts";
import { timeOfRow } from "./rows.ts";
import { bucketsOf, type SummedRows } from "./summed-rows.ts";

/**
 * Checks that a new downsampled block was summed correctly (invariant P11). Each output row must be
 * the exact sum of the source rows in its series and time interval, excluding deleted rows.
 */
export function checkSums(
  { meta, rows }: BlockObject,
  sources: readonly BlockObject[],
  { deletions, sums }: { deletions: DeletionBook; sums: SummedRows },
): void {
  const { id, kind, tenant } = meta;
  const resolutionMs = kind.resolutionMs!;
  const have = bucketsOf(rows.get(tenant) ?? [], resolutionMs);
  const inSources = [...new Set(sources.flatMap((source) => source.rows.get(tenant) ?? []))];
  const want = bucketsOf(inSources, resolutionMs);
  for (const [bucket, [row, second]] of have) {
    if (second !== undefined) throw new Violation("P11", `${id} has two rows in the interval ${bucket}`);
    const kept = keptOf(want.get(bucket) ?? [], sums.partsOf(row!), { id, tenant, deletions, sums });
    if (timeOfRow(row!) !== Math.max(...kept.map(timeOfRow)))
      throw new Violation(
        "P11",
        `${id} has a summed row whose time is not that of the latest row in it: ${row}`,
      );
  }
  for (const [bucket, lost] of want) {
    if (!have.has(bucket) && lost.some((row) => !deletions.mayBeGone(tenant, row)))
      throw new Violation("P11", `${id} has no row in the interval ${bucket}`);
  }
}

/**
 * Returns the source rows that went into a summed row. Throws if the sum includes an unexpected
 * row, or omits a row that was not deleted.
 *
 * @param parts - the pushed rows that the summed row represents.
 */
function keptOf(
  rows: readonly number[],
  parts: readonly number[],
  { id, tenant, deletions, sums }: { id: string; tenant: string; deletions: DeletionBook; sums: SummedRows },
): number[] {
  let left: number[] | undefined = [...parts];
  const kept: number[] = [];
  for (const row of rows) {
    const without: number[] | undefined = deletions.mustBeGone(tenant, row)
      ? undefined
      : minus(left, sums.partsOf(row));
    if (without) {
      left = without;
      kept.push(row);
    } else if (!deletions.mayBeGone(tenant, row)) {
      throw new Violation("P11", `${id} does not count row ${row} of ${tenant}`);
    }
  }
  if (left.length > 0)
    throw new Violation("P11", `${id} counts unexpected rows of ${tenant}: ${left.join()}`);
  return kept;
}

/**
 * Removes one occurrence of each element of `taken` from a copy of `from` (multiset subtraction).
 * Returns undefined if any element is not found.
 */
function minus(from: readonly number[], taken: readonly number[]): number[] | undefined {
  const left = [...from];
  for (const one of taken) {
    const at = left.indexOf(one);
    if (at < 0) return undefined;
    left.splice(at, 1);
  }
  return left;
}
