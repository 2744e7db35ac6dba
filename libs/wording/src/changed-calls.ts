import type { Difference } from "@hearth/findings";

export interface ChangedCalls {
  /** The largest difference comes first. */
  readonly rows: Difference["calls"];
  /** The levels of all other code. With them, the rows add up to each side. */
  readonly rest: Readonly<Record<"a" | "b", number>>;
}

/** A row is listed only if it has at least this fraction of the largest difference. */
const MIN_LISTED_SHARE = 0.03;

/** Lists at most `limit` call pairs of a difference, and sums up the others. */
export function changedCalls(difference: Difference, limit: number): ChangedCalls {
  const sizes = difference.calls.map(({ a, b }) => Math.abs(b - a));
  const rows = difference.calls.filter((_, i) => i < limit && sizes[i]! >= MIN_LISTED_SHARE * sizes[0]!);
  const restOf = (side: "a" | "b"): number => {
    const rest = rows.reduce((left, row) => left - row[side], difference[side]);
    // If the rows are all that there is, only an error of rounding remains.
    return rest > 1e-9 * difference[side] ? rest : 0;
  };
  return { rows, rest: { a: restOf("a"), b: restOf("b") } };
}
