import { useAddress } from "../address/router.ts";
import { type Query, useQuery } from "../api/use-query.ts";
import { frameTree, type FrameTree } from "../flame/frame-tree.ts";
import { warmUpFont } from "../flame/paint.ts";
import { useDebouncedSearch } from "./list-controls.tsx";
import type { Graphs, Source } from "./source.ts";

const DEFAULT_MAX_NODES = 8192;

/**
 * A result together with the inputs that produced it. The inputs are kept here because an old
 * result stays on screen while the result for new inputs is loading.
 */
export interface Analysis<Result extends Graphs> {
  /** Distinguishes this result from all others in the keys of follow-up queries. */
  readonly resultId: number;
  readonly source: Source<Result>;
  readonly maxNodes: number;
  readonly result: Result;
  readonly tree: FrameTree;
}

let analysisCount = 0;

export function useAnalysis<Result extends Graphs>(source: Source<Result>): Query<Analysis<Result>> {
  const requested = Math.floor(Number(useAddress().get("nodes")));
  const maxNodes = requested > 0 ? requested : DEFAULT_MAX_NODES;
  return useQuery(["analysis", source.key, maxNodes], async (signal) => {
    // Let the view's other queries go first. Some lead to further requests, which would otherwise
    // have to wait until the flame graph is drawn.
    await Promise.resolve();
    const loading = source.load({ maxNodes }, signal);
    // Without its font, the graph falls back to a system font.
    warmUpFont().catch(() => undefined);
    const result = await loading;
    if (!result.graph) throw new Error("The response contains no flame graph.");
    return { resultId: analysisCount++, source, maxNodes, result, tree: frameTree(result.graph) };
  });
}

/**
 * Searches the whole profile, including frames beyond the node limit. The query's `data` is
 * undefined while the search text is empty.
 */
export function useSearch<Result extends Graphs>({ resultId, source }: Analysis<Result>): Query<Result> {
  const { search, isTyping } = useDebouncedSearch();
  const query = useQuery(search ? ["search", resultId, search] : undefined, (signal) =>
    source.load({ search, omitGraph: true }, signal),
  );
  return { ...query, isLoading: query.isLoading || isTyping };
}
