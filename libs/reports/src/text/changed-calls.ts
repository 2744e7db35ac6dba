import type { Difference } from "@hearth/findings";

import { hideIdleRows } from "./idle.ts";

export interface ChangedCalls {
  /** The largest difference comes first. */
  readonly rows: Difference["calls"];
  /** The usage of all other code. With it, the rows add up to each side of the comparison. */
  readonly rest: Readonly<Record<"a" | "b", number>>;
  /** Says what `rest` stands for. */
  readonly restName: string;
}

/** A row is listed only if it has at least this fraction of the largest difference. */
const MIN_LISTED_SHARE = 0.03;

/**
 * Lists at most `limit` calls of a difference, and sums up the rest. Idle time falls as work rises,
 * so idle frames go into the rest, unless `showsIdle` is set or they are the hotspot (the function
 * that explains the difference).
 */
export function changedCalls(difference: Difference, limit: number, showsIdle = false): ChangedCalls {
  const { rows: calls, note } = hideIdleRows(
    difference.calls,
    difference.a + difference.b,
    ({ caller, callee, a, b }) => ({
      name: showsIdle || caller || callee === difference.hotspot?.functionName ? "" : callee,
      value: a + b,
    }),
  );
  const sizes = calls.map(({ a, b }) => Math.abs(b - a));
  const rows = calls.filter((_, i) => i < limit && sizes[i]! >= MIN_LISTED_SHARE * sizes[0]!);
  const restOf = (side: "a" | "b"): number => {
    const rest = rows.reduce((left, row) => left - row[side], difference[side]);
    // If the rows are all that there is, only an error of rounding remains.
    return rest > 1e-9 * difference[side] ? rest : 0;
  };
  return {
    rows,
    rest: { a: restOf("a"), b: restOf("b") },
    restName: `all other code${note && " and idle frames"}`,
  };
}
