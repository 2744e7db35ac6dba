import { ServiceSums } from "@hearth/analysis";
import { InvalidArgumentError } from "@hearth/errors";
import { drawTree } from "@hearth/formats/output/flame-graph";
import { Encoding, type TreeQuery, TreeView } from "@hearth/proto/hearth/query/v1";
import { encodeSketch, roughValues, SketchBuilder, type SketchInput } from "@hearth/tree";
import { SampleFilter } from "../../leaf/select/sample-filter.ts";
import type { Accumulator } from "../../leaf/sum/accumulator.ts";
import { sumsByNode, type PartialTree, PartialTrees } from "./partial-trees.ts";
import {
  calleeView,
  callerViews,
  frameView,
  type PartialFunctionTree,
  functionView,
  namedView,
  nameView,
} from "./tree-views.ts";
import type { LeafTables } from "../../leaf/stacks/shared-tables.ts";

/** A larger tree is drawn by the frontend instead of here, because it reserves memory for that. */
const MAX_DRAWN_NODES = 2 ** 18;

/**
 * Reduces the call trees of a backend's datasets to a sketch: the heaviest nodes, with bounds on
 * what was left out. See `TreeQuery` in `query.proto`.
 */
export function treeAccumulator(query: TreeQuery, { tables, calls }: LeafTables): Accumulator {
  const { view, reportNodes, candidates, byService } = query;
  const maxNodes = Math.max(0, Number(query.maxNodes));
  const { limits } = tables;
  const maxBufferedNodes = Math.max(limits.maxBufferedNodes, 2 * maxNodes);
  const sketch = new SketchBuilder({
    maxNodes,
    reportNodes: reportNodes || maxBufferedNodes,
    maxBufferedNodes,
    candidates,
  });
  const totals = query.totals && new ServiceSums(query.totals);
  const onTree = (partial: PartialTree, service: string): void => {
    let known: PartialFunctionTree | undefined;
    const functions = (): PartialFunctionTree => {
      if (known) return known;
      const tree = tables.identities().functionsOf(partial);
      return (known = { ...tree, self: sumsByNode(partial.self, tree.nodeOf, tree.parent.length) });
    };
    totals?.add({ ...functions(), self: roughValues(functions().self) }, service);
    for (const tree of viewsOf(query, { partial, service, functions }, maxBufferedNodes)) sketch.add(tree);
    if (maxNodes === 0 && sketch.nodeCount > limits.maxNodes) throw tooManyNodes(limits.maxNodes);
  };
  const filter = new SampleFilter(query.selector, tables);
  const partials = new PartialTrees({
    filter,
    shared: calls,
    byService,
    maxWaiting: 4 * limits.maxBufferedNodes,
    mergedNodes: totals ? limits.maxNodes / 2 : 0,
    onTree,
  });
  return {
    needs: {
      rows: true,
      calls: true,
      buildsOwnCalls: !filter.needs.calls,
      ignoresSpans: filter.needs.ignoresSpans,
    },
    reducer: partials,
    matched: () => filter.matched(),
    report(limit) {
      const last = view === TreeView.NAMES && !totals && !byService ? partials.drainSmall("") : undefined;
      const whole = last && sketch.asSketch(nameView(last));
      if (last && !whole) onTree(last, "");
      partials.flush();
      const { tree, bounds } = whole ?? sketch.build();
      if (query.flameGraph && !bounds && tree.parent.length <= MAX_DRAWN_NODES) {
        const format = query.flameGraph === Encoding.JSON ? "json" : "binary";
        const flameGraph = drawTree(tree, maxNodes, format, limit);
        limit.check(flameGraph.bytes.length);
        return { case: "tree", value: { flameGraph } };
      }
      const encoded = encodeSketch({ tree, bounds });
      return { case: "tree", value: { ...encoded, ...totals?.report() } };
    },
  };
}

function viewsOf(
  { view, path }: TreeQuery,
  {
    partial,
    service,
    functions,
  }: { partial: PartialTree; service: string; functions: () => PartialFunctionTree },
  pieceNodes: number,
): Iterable<SketchInput> {
  switch (view) {
    case TreeView.NAMES:
      return [nameView(partial)];
    case TreeView.NAMED:
      return [namedView(partial)];
    case TreeView.FRAMES:
      return [frameView(partial, service)];
    case TreeView.FUNCTIONS:
      return [functionView(functions(), path)];
    case TreeView.CALLEES:
      return [calleeView(functions(), path[0] ?? "")];
    case TreeView.CALLERS:
      return callerViews(functions(), path[0] ?? "", pieceNodes);
    case TreeView.NONE:
    default:
      return [];
  }
}

function tooManyNodes(limit: number): Error {
  return new InvalidArgumentError(
    `the whole tree has too many nodes: limit=${limit} (follows -query-backend.working-memory); ` +
      "set max_nodes, or shorten the time range",
  );
}
