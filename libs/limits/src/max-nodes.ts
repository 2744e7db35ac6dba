import { InvalidArgumentError } from "@hearth/errors";

import type { QueryLimits } from "./combine-limits.ts";

type NodeLimits = Pick<
  QueryLimits,
  "maxFlamegraphNodesDefault" | "maxFlamegraphNodesMax" | "maxFlamegraphNodesOnSelectMergeProfile"
>;

const MAX_SETTING = "max_flamegraph_nodes_max (-querier.max-flamegraph-nodes-max)";

/**
 * Applies the tenant's default and maximum to a requested node limit. Returns the number of nodes
 * to keep, or 0 to keep all nodes.
 *
 * @param requested - the limit from the request. Undefined or 0 selects the tenant's default. A
 *   negative value asks for all nodes, which is allowed only if the tenant has no maximum.
 * @throws {InvalidArgumentError} if the request exceeds the tenant's maximum.
 */
export function allowedMaxNodes(
  requested: bigint | undefined,
  limits: Pick<NodeLimits, "maxFlamegraphNodesDefault" | "maxFlamegraphNodesMax">,
): number {
  if (requested === undefined || requested === 0n) return limits.maxFlamegraphNodesDefault;
  const most = limits.maxFlamegraphNodesMax;
  if (most > 0 && requested > BigInt(most)) {
    throw new InvalidArgumentError(
      `max flamegraph nodes limit ${requested} is greater than allowed ${most}: request fewer nodes, or raise ${MAX_SETTING}`,
    );
  }
  if (most > 0 && requested < 0n) {
    throw new InvalidArgumentError(
      `max flamegraph nodes limit must be set (max allowed ${most}): ${requested} means all nodes, which ${MAX_SETTING} forbids`,
    );
  }
  return requested < 0n ? 0 : Number(requested);
}

/**
 * Like {@link allowedMaxNodes}, but for pprof output. The tenant's default and maximum apply only
 * if `maxFlamegraphNodesOnSelectMergeProfile` is enabled.
 */
export function allowedProfileMaxNodes(requested: bigint | undefined, limits: NodeLimits): number {
  if (limits.maxFlamegraphNodesOnSelectMergeProfile) return allowedMaxNodes(requested, limits);
  return requested === undefined || requested < 0n ? 0 : Number(requested);
}
