import { compareText } from "../compare-text.ts";
import type { CallPair } from "./function-index.ts";

/**
 * Sorts rows by `primary`, largest first, and limits their number. Half of a limited list is chosen
 * by `secondary`, so that a client can also sort by that column. Ties keep the order of `rows`.
 */
export function topRows<Row>(
  rows: readonly Row[],
  maxRows: number | undefined,
  primary: (row: Row) => number,
  secondary: (row: Row) => number = primary,
): Row[] {
  const sorted = rows.toSorted((a, b) => primary(b) - primary(a));
  if (!maxRows || maxRows < 0 || rows.length <= maxRows) return sorted;
  const half = Math.ceil(maxRows / 2);
  const rest = sorted.slice(half).sort((a, b) => secondary(b) - secondary(a));
  return [...sorted.slice(0, half), ...topRows(rest.slice(0, maxRows - half), 0, primary)];
}

export function byName(a: { readonly name: string }, b: { readonly name: string }): number {
  return compareText(a.name, b.name);
}

export function byCallPair(a: CallPair, b: CallPair): number {
  return compareText(a.caller, b.caller) || compareText(a.callee, b.callee);
}
