import type { MergeCall } from "../../merge/merger.ts";
import type { QueryFrontend } from "../../query-frontend.ts";
import { readTrees, type TreeSelection } from "../rounds/tree-reader.ts";

export interface TreeQuery extends TreeSelection {
  /** The maximum number of nodes in the final result, or 0 for no limit. */
  readonly maxNodes: number;
}

/**
 * Fetches encoded trees that may lack light nodes. Adding them up and truncating the sum to
 * `maxNodes` gives the same result as truncating the whole tree.
 */
export async function fetchTrees(
  frontend: QueryFrontend,
  query: TreeQuery,
  call: MergeCall,
): Promise<readonly Uint8Array[]> {
  const top = await readTrees(frontend, { ...query, sides: [query] }, call, (reader) =>
    reader.top({ maxNodes: query.maxNodes }),
  );
  return top.trees[0]!;
}

/** Like {@link fetchTrees}. A node that is large on one side of a diff is exact on both. */
export async function fetchDiffTrees(
  frontend: QueryFrontend,
  query: { readonly sides: readonly [TreeSelection, TreeSelection]; readonly maxNodes: number },
  call: MergeCall,
): Promise<Record<"left" | "right", readonly Uint8Array[]>> {
  const { trees } = await readTrees(frontend, query, call, (reader) =>
    reader.top({ maxNodes: query.maxNodes }),
  );
  return { left: trees[0]!, right: trees[1]! };
}
