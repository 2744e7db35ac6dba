import type { MessageInitShape } from "@bufbuild/protobuf";
import type { SampleSelectorSchema } from "@hearth/proto/hearth/query/v1";

import { TREE_SECTIONS } from "../../execute/planned-blocks.ts";
import type { QueryCall, QueryFrontend } from "../../query-frontend.ts";
import { type Matcher, NOT_STRIPPED } from "../../request/selectors.ts";
import type { QueryRange } from "../../request/time-range.ts";

export interface TreeQuery {
  readonly range: QueryRange;
  readonly matchers: readonly Matcher[];
  readonly selector: MessageInitShape<typeof SampleSelectorSchema>;
  /** The maximum number of nodes in the final result, or 0 for no limit. */
  readonly maxNodes: number;
}

/**
 * Fetches call trees from the backends, for the caller to merge. Profiles whose stacks were
 * stripped by sampling are excluded.
 */
export async function fetchTrees(
  frontend: QueryFrontend,
  query: TreeQuery,
  call: QueryCall,
): Promise<Uint8Array[]> {
  const { range, matchers, selector, maxNodes } = query;
  const reports = await frontend.executor.run(
    { tenants: call.tenants, range, matchers: [...matchers, NOT_STRIPPED], sections: TREE_SECTIONS },
    { case: "tree", value: { maxNodes: BigInt(maxNodes), selector } },
    call,
  );
  return reports.flatMap(({ report }) => (report.case === "tree" ? [report.value.tree] : []));
}
