import { isQuorum, type Membership, type NodeId } from "@hearth/raft";

export type StateVerdict =
  /** A quorum of voters reported a digest for the checkpoint, and all reported digests match. */
  | { readonly type: "equal" }
  /**
   * A quorum agrees on `digest`, but some nodes reported a different digest. Those nodes are listed
   * in `nodes`, in sorted order.
   */
  | { readonly type: "diverged"; readonly digest: string; readonly nodes: readonly NodeId[] }
  /**
   * The voters disagree and no digest is backed by a quorum, so we cannot tell which nodes are
   * correct.
   */
  | { readonly type: "undecided" }
  /** No verdict is possible, because too few nodes reported a digest for the checkpoint. */
  | { readonly type: "unknown" };

/**
 * Compares the nodes' digests at a checkpoint to find out whether any node's state has diverged. A
 * checkpoint is a log index at which every node records a digest (hash) of its state.
 *
 * A digest is accepted as correct only if a quorum of all voters agrees on it. If we counted only
 * the nodes that responded, diverged nodes could outvote a healthy node and make it stop. Learners
 * are checked too, but do not count toward the quorum.
 *
 * @param digests - the digest from each node that has the checkpoint, including the leader.
 */
export function evaluateStates(membership: Membership, digests: ReadonlyMap<NodeId, string>): StateVerdict {
  const voterDigests = new Set<string>();
  for (const node of [...membership.voters, ...membership.outgoing]) {
    const digest = digests.get(node);
    if (digest !== undefined) voterDigests.add(digest);
  }
  for (const digest of voterDigests) {
    if (!isQuorum(membership, (node) => digests.get(node) === digest)) continue;
    const nodes = [...digests.keys()].filter((node) => digests.get(node) !== digest).toSorted();
    return nodes.length === 0 ? { type: "equal" } : { type: "diverged", digest, nodes };
  }
  return { type: voterDigests.size > 1 ? "undecided" : "unknown" };
}
