import { InvalidArgumentError } from "@hearth/errors";

import type { QueryCall, QueryFrontend } from "../../query-frontend.ts";
import { fetchColumns, type PprofQuery } from "./pprof-query.ts";

/** The number of graph nodes to draw if the request does not specify a limit. */
const DEFAULT_NODES = 100;

/**
 * The maximum number of nodes that a client may request. Larger graphs are unreadable, and they are
 * slow to build because removing redundant edges takes quadratic time.
 */
const MAX_NODES = 1000;

/**
 * The lowest node limit that we apply to the merged profile. We usually keep more nodes in the
 * profile than the graph will show, so that there are enough candidates when we choose which nodes
 * to draw.
 */
const MIN_SOURCE_NODES = 512;

/**
 * Merges all matching profiles and renders them as a Graphviz graph. Returns an empty string if
 * there are no samples.
 *
 * @param query - the query to run. If its `maxNodes` is less than 1, {@link DEFAULT_NODES} is used.
 */
export async function fetchDot(
  frontend: QueryFrontend,
  query: Omit<PprofQuery, "goPgo">,
  call: QueryCall,
): Promise<string> {
  const maxNodes = query.maxNodes > 0 ? query.maxNodes : DEFAULT_NODES;
  if (maxNodes > MAX_NODES) {
    throw new InvalidArgumentError(
      `too many nodes for the format dot: limit=${MAX_NODES} max_nodes=${maxNodes}; ` +
        "request fewer nodes, or a flame graph",
    );
  }
  const source = { ...query, goPgo: undefined, maxNodes: Math.max(MIN_SOURCE_NODES, query.maxNodes) };
  const parts = await fetchColumns(frontend, source, call);
  const graph = await frontend.merger.run("dot", { ...parts, maxGraphNodes: maxNodes }, call);
  return Buffer.from(graph).toString();
}
