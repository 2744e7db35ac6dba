import { isQuorum, type Membership, type NodeId } from "@hearth/raft";

export type StateVerdict =
  /** A quorum of voters reported a digest for the checkpoint, and all reported digests match. */
  | { readonly type: "equal" }
  /**
   * A quorum agrees on `digest`. `nodes` is the sorted list of nodes that reported a different
   * digest.
   */
  | { readonly type: "diverged"; readonly digest: string; readonly nodes: readonly NodeId[] }
  /**
   * The voters disagree and no digest is backed by a quorum, so we cannot tell which nodes are
   * correct.
   */
  | { readonly type: "undecided" }
  /** Too few nodes reported a digest for the checkpoint to reach a verdict. */
  | { readonly type: "unknown" };

/**
 * Compares the nodes' digests at a checkpoint to find out whether any node's state has diverged.
 *
 * A digest is accepted as correct only if a quorum of all voters agrees on it. A majority of the
 * nodes that responded is not enough, because we could end up stopping a healthy node. Learners are
 * checked too, but do not count toward the quorum.
 *
 * @param digests - the digest from each node that has the checkpoint, including the leader.
 */
export function judgeStates(membership: Membership, digests: ReadonlyMap<NodeId, string>): StateVerdict {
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
