import { create, type MessageInitShape } from "@bufbuild/protobuf";
import { allowedMaxNodes } from "@hearth/limits";
import {
  type DiffRequest,
  type DiffResponseSchema,
  FlameGraphDiffSchema,
  SelectMergeStacktracesRequestSchema,
} from "@hearth/proto/querier/v1";
import { writtenResponse } from "@hearth/rpc";
import type { Encoding } from "@hearth/runtime";

import { fetchDiffTrees } from "./tree-query.ts";
import type { QueryCall, QueryFrontend } from "../../query-frontend.ts";
import { parseProfileType } from "../../request/selectors.ts";
import { treeQuery } from "./select-merge-stacktraces.ts";
import { FLAME_GRAPH_WRAPPER } from "./tree-responses.ts";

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
  const sides = [
    treeQuery(frontend, left, call) ?? TOO_OLD,
    treeQuery(frontend, right, call) ?? TOO_OLD,
  ] as const;
  const trees = await fetchDiffTrees(frontend, { sides, maxNodes }, call);
  const draw = (format: Encoding): Promise<Uint8Array> =>
    frontend.merger.run("diff", { ...trees, maxNodes, format }, call);
  return { flamegraph: await writtenResponse(FlameGraphDiffSchema, call, draw, FLAME_GRAPH_WRAPPER) };
}

/** Stands for a side whose time range is older than the lookback limit. */
const TOO_OLD = { range: undefined, matchers: [] };

function larger(a: bigint | undefined, b: bigint | undefined): bigint {
  const left = a ?? 0n;
  const right = b ?? 0n;
  return left > right ? left : right;
}
