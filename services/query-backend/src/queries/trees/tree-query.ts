import { assertNever, InvalidArgumentError } from "@hearth/errors";
import { encodeSketch, SketchBuilder, type SketchPart } from "@hearth/tree";
import type { TreeQuery } from "../../leaf/leaf-request.ts";
import { SampleFilter } from "../../leaf/select/sample-filter.ts";
import type { Accumulator } from "../../leaf/sum/accumulator.ts";
import { ServiceTotals } from "./service-totals.ts";
import { sumsByNode, type TreePart, TreeParts } from "./tree-parts.ts";
import {
  calleeView,
  callerViews,
  frameView,
  type FunctionPart,
  functionView,
  namedView,
  nameView,
} from "./tree-views.ts";
import type { LeafTables } from "../../leaf/stacks/shared-tables.ts";

/** Reduces the parts of a leaf to a sketch. See `TreeQuery` in `query.proto`. */
export function treeAccumulator(query: TreeQuery, { tables, calls }: LeafTables): Accumulator {
  const { view = "names", maxNodes = 0, reportNodes = 0, pins, byService = false } = query;
  const { limits } = tables;
  const heldNodes = Math.max(limits.heldNodes, 2 * maxNodes);
  const sketch = new SketchBuilder({ maxNodes, reportNodes: reportNodes || heldNodes, heldNodes, pins });
  const totals = query.totals && new ServiceTotals(query.totals);
  const take = (part: TreePart, service: string): void => {
    let known: FunctionPart | undefined;
    const functions = (): FunctionPart => {
      if (known) return known;
      const tree = tables.identities().functionsOf(part);
      return (known = { ...tree, self: sumsByNode(part.self, tree.nodeOf, tree.parent.length) });
    };
    totals?.add(functions(), service);
    for (const tree of viewsOf(query, { part, service, functions }, heldNodes)) sketch.add(tree);
    if (maxNodes === 0 && sketch.nodeCount > limits.maxNodes) throw tooManyNodes(limits.maxNodes);
  };
  const filter = new SampleFilter(query.selector, tables);
  const parts = new TreeParts({
    filter,
    shared: calls,
    byService,
    maxWaiting: 4 * limits.heldNodes,
    mergedNodes: totals ? limits.maxNodes / 2 : 0,
    take,
  });
  return {
    needs: {
      rows: true,
      calls: true,
      buildsOwnCalls: !filter.needs.calls,
    },
    reducer: parts,
    report() {
      const last = view === "names" && !totals && !byService ? parts.takeSmall("") : undefined;
      const whole = last && sketch.asSketch(nameView(last));
      if (last && !whole) take(last, "");
      parts.flush();
      const encoded = encodeSketch(whole ?? sketch.build());
      return { type: "tree", ...encoded, totals: totals?.encode() ?? new Uint8Array(0) };
    },
  };
}

function viewsOf(
  { view = "names", path = [] }: TreeQuery,
  { part, service, functions }: { part: TreePart; service: string; functions: () => FunctionPart },
  pieceNodes: number,
): Iterable<SketchPart> {
  switch (view) {
    case "names":
      return [nameView(part)];
    case "named":
      return [namedView(part)];
    case "frames":
      return [frameView(part, service)];
    case "functions":
      return [functionView(functions(), path)];
    case "callees":
      return [calleeView(functions(), path[0] ?? "")];
    case "callers":
      return callerViews(functions(), path[0] ?? "", pieceNodes);
    case "none":
      return [];
    default:
      return assertNever(view);
  }
}

function tooManyNodes(limit: number): Error {
  return new InvalidArgumentError(
    `the whole tree has too many nodes: limit=${limit} (follows -query-backend.working-memory); ` +
      "set max_nodes, or shorten the time range",
  );
}
