import { create, type MessageInitShape } from "@bufbuild/protobuf";
import { allowedMaxNodes } from "@hearth/limits";
import {
  type DiffRequest,
  type DiffResponseSchema,
  FlameGraphDiffSchema,
  SelectMergeStacktracesRequestSchema,
} from "@hearth/proto/querier/v1";
import { writtenAnswer } from "@hearth/rpc";
import type { Encoding } from "@hearth/runtime";

import { fetchTrees, type TreeQuery } from "./tree-query.ts";
import type { QueryCall, QueryFrontend } from "../../query-frontend.ts";
import { parseProfileType } from "../../request/selectors.ts";
import { treeQuery } from "./select-merge-stacktraces.ts";
import { FLAME_GRAPH_WRAPPER } from "./tree-answers.ts";

/**
 * Runs two tree queries and returns a flame graph that compares them. The node limit applies to the
 * combined graph.
 */
export async function diff(
  frontend: QueryFrontend,
  request: DiffRequest,
  call: QueryCall,
): Promise<MessageInitShape<typeof DiffResponseSchema>> {
  const left = request.left ?? create(SelectMergeStacktracesRequestSchema);
  const right = request.right ?? create(SelectMergeStacktracesRequestSchema);
  const maxNodes = allowedMaxNodes(larger(left.maxNodes, right.maxNodes), frontend.limitsFor(call.tenants));
  parseProfileType(left.profileTypeID);
  parseProfileType(right.profileTypeID);
  // Validate both queries before fetching any data.
  const queries = [treeQuery(frontend, left, call), treeQuery(frontend, right, call)] as const;
  const [leftTrees, rightTrees] = await Promise.all(queries.map((query) => fetchSide(frontend, query, call)));
  const trees = { left: leftTrees ?? [], right: rightTrees ?? [] };
  const draw = (format: Encoding): Promise<Uint8Array> =>
    frontend.merger.run("diff", { ...trees, maxNodes, format }, call);
  return { flamegraph: await writtenAnswer(FlameGraphDiffSchema, call, draw, FLAME_GRAPH_WRAPPER) };
}

/**
 * Fetches the trees for one side of the diff. The trees are not truncated, because a node that is
 * small on one side may be large on the other.
 *
 * If this side's time range is older than the lookback limit, `query` is undefined and the result
 * is empty.
 */
async function fetchSide(
  frontend: QueryFrontend,
  query: TreeQuery | undefined,
  call: QueryCall,
): Promise<Uint8Array[]> {
  return query ? fetchTrees(frontend, { ...query, maxNodes: 0 }, call) : [];
}

function larger(a: bigint | undefined, b: bigint | undefined): bigint {
  const left = a ?? 0n;
  const right = b ?? 0n;
  return left > right ? left : right;
}
