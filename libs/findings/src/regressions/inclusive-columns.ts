import type { Attribution } from "./attribution.ts";
import type { SideRows } from "./row-table.ts";

/**
 * Deep stacks can have any number of large functions, and each column takes memory for every row.
 */
const MAX_COLUMNS = 1000;

/**
 * Returns the indexes of the values that reach a minimum, or the largest ones if there are many.
 */
export function chooseColumns(values: Float64Array, minValue: number): number[] {
  return [...values.keys()]
    .filter((i) => values[i]! >= minValue)
    .sort((i, j) => values[j]! - values[i]!)
    .slice(0, MAX_COLUMNS);
}

/**
 * Sums the rows of a compared selection (one for each instance group and time bucket) into one
 * column per function, callees included.
 *
 * @param names - indexes into the names of the function tree.
 * @param isCounted - flags the nodes of `attribution.lines` whose values count. By default, all do.
 */
export function sumInclusive(
  attribution: Attribution,
  { rows }: SideRows,
  names: readonly number[],
  isCounted?: Uint8Array,
): Float64Array[] {
  const calls = callsOf(attribution, names);
  const totals = new Float64Array(calls.parent.length);
  const byColumn = new Float64Array(names.length);
  const columns = names.map(() => new Float64Array(rows.length));
  for (const [row, aggregates] of rows.entries()) {
    for (const { nodes, values } of aggregates) {
      for (let i = 0; i < nodes.length; i++)
        if (isCounted?.[nodes[i]!] !== 0) totals[calls.innermost[nodes[i]!]!]! += values[i]!;
    }
    for (let call = totals.length - 1; call > 0; call--) {
      if (totals[call] === 0) continue;
      byColumn[calls.column[call]!]! += totals[call]!;
      totals[calls.parent[call]!]! += totals[call]!;
      totals[call] = 0;
    }
    for (const [column, values] of columns.entries()) values[row] = byColumn[column]!;
    byColumn.fill(0);
  }
  return columns;
}

/**
 * A tree of the calls of the wanted functions, without recursive calls, which would count twice.
 * Call 0 is its root.
 */
interface Calls {
  readonly parent: readonly number[];
  readonly column: readonly number[];
  /** The innermost of these calls on the stack of each node of the line tree. */
  readonly innermost: Uint32Array;
}

function callsOf({ functions, index }: Attribution, names: readonly number[]): Calls {
  const columnOf = new Map(names.map((name, column) => [name, column]));
  const calls = { parent: [0], column: [0] };
  const callOf = new Uint32Array(functions.parent.length);
  for (let node = 1; node < callOf.length; node++) {
    const column = index.isOutermost[node] === 1 ? columnOf.get(functions.name[node]!) : undefined;
    callOf[node] = callOf[functions.parent[node]!]!;
    if (column === undefined) continue;
    calls.parent.push(callOf[node]!);
    callOf[node] = calls.column.push(column) - 1;
  }
  return { ...calls, innermost: functions.nodeOf.map((node) => callOf[node]!) };
}
