import type { Membership, NodeId, PeerStatus } from "@hearth/raft";

import type { LeaderFacts } from "../../../src/admin/plans.ts";

/**
 * Builds the leader's view of a three-node group, with `a/0` as the leader and `b/0` and `c/0` as
 * followers. By default, all nodes are responsive and up to date.
 */
export function leaderFacts(
  changes: Partial<Membership> & {
    readonly isCommitted?: boolean;
    /** Nodes that do not respond. */
    readonly silent?: readonly NodeId[];
    /** Nodes that lost acknowledged entries. */
    readonly regressed?: readonly NodeId[];
    /**
     * The last log index that each peer has replicated. It defaults to 5,000, which is also the
     * commit index.
     */
    readonly match?: Readonly<Record<NodeId, number>>;
  } = {},
): LeaderFacts {
  const { silent = [], regressed = [], match = {}, isCommitted = true } = changes;
  const { voters = ["a/0", "b/0", "c/0"], outgoing = [], learners = [] } = changes;
  const others = [...new Set([...voters, ...outgoing, ...learners])].filter((node) => node !== "a/0");
  const peers = others.map((node): PeerStatus => {
    const matchIndex = match[node] ?? 5_000;
    return {
      node,
      state: "replicate",
      matchIndex,
      nextIndex: matchIndex + 1,
      inFlight: 0,
      isActive: !silent.includes(node),
      hasRegressed: regressed.includes(node),
    };
  });
  return {
    self: "a/0",
    membership: { voters, outgoing, learners },
    isCommitted,
    commit: 5_000,
    lastIndex: 5_000,
    peers,
  };
}
