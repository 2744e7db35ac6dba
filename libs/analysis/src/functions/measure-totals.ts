/*
 * A list of a fleet's functions ranks them by one measure, such as the self value. All totals of
 * each service would take several times as long to work out, to send and to add up.
 */
import type { WeightedCallTree } from "../weighted-call-tree.ts";
import { indexNodes, type KnownOrigins, sumFunctions } from "./function-index.ts";
import { type FunctionTotals, ownValues, totalsOf } from "./function-totals.ts";

const NO_ROWS = { matched: 0, functions: [], calls: [], libraries: [] };

/**
 * Returns the totals of a tree, and whether stacks without own code counted toward their leaves.
 * Further parts of the same profile must be counted in the same way.
 *
 * @param query.measure - with "own", "self", "total" or "library", only the rows and values for a
 *   list by that measure are sure to be present.
 */
export function measureTotals(
  tree: WeightedCallTree,
  known: KnownOrigins,
  { measure, search }: { readonly measure: string; readonly search: string },
): { totals: FunctionTotals; usesLeaves: boolean } {
  if (measure === "self") return { totals: selfTotals(tree, known), usesLeaves: false };
  const index = indexNodes(tree, known, search);
  const all = totalsOf(index, sumFunctions(index, tree.self));
  return { totals: rowsFor(measure, all), usesLeaves: index.usesLeaves };
}

/** Self values don't depend on the rest of a stack, so they need no index. */
function selfTotals({ names, name, self }: WeightedCallTree, { origins }: KnownOrigins): FunctionTotals {
  const sums = new Float64Array(names.length);
  for (let node = 1; node < name.length; node++) sums[name[node]!]! += self[node]!;
  const functions = names
    .map((text, i) => ({ name: text, owner: origins[i]!, self: sums[i]!, total: 0 }))
    .filter((row) => row.self > 0);
  return { ...NO_ROWS, total: sums.reduce((a, b) => a + b, 0), functions };
}

function rowsFor(measure: string, all: FunctionTotals): FunctionTotals {
  const none = { ...NO_ROWS, total: all.total };
  if (measure === "total") return { ...none, functions: all.functions };
  if (measure === "library") return { ...none, libraries: all.libraries };
  if (measure !== "own") return all;
  const own = ownValues(all);
  const functions = all.functions.filter(({ name }) => own.has(name));
  const calls = functions.map(({ name, owner }) => ({
    caller: name,
    callee: "",
    owner,
    value: own.get(name)!,
  }));
  return { ...none, functions, calls };
}
