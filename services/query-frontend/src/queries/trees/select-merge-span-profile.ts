import type { MessageInitShape } from "@bufbuild/protobuf";
import {
  ProfileFormat,
  type SelectMergeSpanProfileRequest,
  type SelectMergeSpanProfileResponseSchema,
} from "@hearth/proto/querier/v1";

import { fetchTrees } from "./tree-query.ts";
import type { QueryCall, QueryFrontend } from "../../query-frontend.ts";
import { flameGraphAnswer, treeQuery } from "./select-merge-stacktraces.ts";
import { treeAnswer } from "./tree-answers.ts";

/**
 * Returns the merged call tree for the given spans. Only older clients use this method; newer
 * clients pass span IDs to `SelectMergeStacktraces` instead.
 */
export async function selectMergeSpanProfile(
  frontend: QueryFrontend,
  request: SelectMergeSpanProfileRequest,
  call: QueryCall,
): Promise<MessageInitShape<typeof SelectMergeSpanProfileResponseSchema>> {
  const query = treeQuery(frontend, request, call);
  if (!query) return {};
  const trees = await fetchTrees(frontend, query, call);
  return request.format === ProfileFormat.TREE
    ? treeAnswer(
        await frontend.merger.run("tree", { trees, maxNodes: query.maxNodes }, call),
        call,
        frontend.clock,
      )
    : flameGraphAnswer(frontend, trees, query.maxNodes, call);
}
