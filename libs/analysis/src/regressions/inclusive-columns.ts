import type { Attribution } from "./attribution.ts";
import type { SideRows } from "./cell-table.ts";

/**
 * Sums the rows of a side into one column per function, callees included.
 *
 * @param names - indexes into the names of the function tree.
 * @param isCounted - flags the nodes of the line tree whose values count. By default, all do.
 */
export function sumInclusive(
  { functions, index }: Attribution,
  { rows }: SideRows,
  names: readonly number[],
  isCounted?: Uint8Array,
): Float64Array[] {
  const { parent, name, nodeOf } = functions;
  const columnOf = new Map(names.map((wanted, column) => [wanted, column]));
  // Stacks are deep, but few of their frames are wanted. `nearest` skips the others.
  const nearest = new Uint32Array(parent.length);
  const columnAt = new Uint32Array(parent.length);
  for (let node = 1; node < nearest.length; node++) {
    const column = index.isOutermost[node] === 1 ? columnOf.get(name[node]!) : undefined;
    nearest[node] = column === undefined ? nearest[parent[node]!]! : node;
    columnAt[node] = column ?? 0;
  }
  const columns = names.map(() => new Float64Array(rows.length));
  for (const [row, cells] of rows.entries()) {
    for (const { nodes, values } of cells) {
      for (let i = 0; i < nodes.length; i++) {
        if (isCounted?.[nodes[i]!] === 0) continue;
        for (let node = nearest[nodeOf[nodes[i]!]!]!; node !== 0; node = nearest[parent[node]!]!)
          columns[columnAt[node]!]![row]! += values[i]!;
      }
    }
  }
  return columns;
}
