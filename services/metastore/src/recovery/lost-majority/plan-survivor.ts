import { isMember, membersOf, nameOf, type LogPosition, type Membership } from "@hearth/raft";
import {
  type HardState,
  firstIdentity,
  type Identity,
  type ClusterSettings,
  type RecoveryPlan,
} from "@hearth/raft-node";

/**
 * Plans how a Raft group that has permanently lost its majority can continue from one surviving
 * node. Every entry in the survivor's log is treated as committed. There is no way to tell whether
 * the last few entries were acknowledged, and it is safer to keep them than to drop them.
 *
 * The survivor keeps its cluster ID, moves to the next recovery epoch, and becomes the only voter.
 * Nodes from the old epoch are ignored from then on, because their logs may conflict with the
 * survivor's.
 */
export interface SurvivorFindings {
  readonly cluster: ClusterSettings;
  readonly hardState: HardState;
  /** The index of the last log entry that the node's snapshot covers. */
  readonly snapshotIndex: number;
  /** Position of the last log entry. */
  readonly end: LogPosition;
  /** The group's membership as of the last log entry. */
  readonly membership: Membership;
  /**
   * True if `membership` was taken from the settings because neither the snapshot nor the log
   * records a membership.
   */
  readonly isMembershipOfSettings: boolean;
  /**
   * Files left over from an earlier recovery. They block this recovery, which would overwrite them
   * when it moves the old state aside.
   */
  readonly inTheWay: readonly string[];
}

/**
 * The information that an operator needs in order to decide whether to recover the group from this
 * node.
 */
export interface Survivor {
  readonly identity: Identity;
  /** The latest term the node has seen, according to its hard state. */
  readonly term: number;
  readonly snapshotIndex: number;
  readonly end: LogPosition;
  readonly membership: Membership;
  /** The names of the other members. Their folders must be emptied before they can rejoin. */
  readonly toWipe: readonly string[];
}

export interface Recovery {
  readonly type: "recover";
  readonly survivor: Survivor;
  /** The node's new hard state, in which the recovery epoch has been incremented. */
  readonly hardState: HardState;
  readonly membership: Membership;
}

export type SurvivorPlan = Recovery | { readonly type: "refuse"; readonly reason: string };

/**
 * Builds the error message for a node that cannot be recovered because its files are missing or
 * fail the normal startup checks.
 */
export function refusedText(plan: Exclude<RecoveryPlan, { type: "start" }>, identity: Identity): string {
  if (plan.type === "first-boot") return "there are no metastore files";
  const { nodeId, clusterId, recoveryEpoch } = identity;
  return `a normal start would refuse these files too: reason=${plan.reason} node=${nodeId} cluster=${clusterId} epoch=${recoveryEpoch}`;
}

export function planSurvivor(findings: SurvivorFindings): SurvivorPlan {
  const { hardState, membership, end, snapshotIndex } = findings;
  const { identity, term } = hardState;
  const reason = survivorProblem(findings);
  if (reason !== undefined) return { type: "refuse", reason };
  const others = membersOf(membership).map(nameOf);
  const toWipe = [...new Set(others)].filter((name) => name !== nameOf(identity.nodeId)).toSorted();
  return {
    type: "recover",
    survivor: { identity, term, snapshotIndex, end, membership, toWipe },
    hardState: {
      identity: { ...identity, recoveryEpoch: identity.recoveryEpoch + 1 },
      // After a crash, the log may contain entries from a term that was not yet saved in the hard
      // state, so use the higher of the two terms.
      term: Math.max(term, end.term),
      vote: term >= end.term ? hardState.vote : undefined,
      witness: { index: end.index, chain: end.chain },
    },
    membership: { voters: [identity.nodeId], outgoing: [], learners: [] },
  };
}

function survivorProblem(findings: SurvivorFindings): string | undefined {
  const { cluster, hardState, membership, inTheWay } = findings;
  const { nodeId, clusterId } = hardState.identity;
  const { clusterName: name, initialPeers: peers, nodeName } = cluster;
  if (findings.isMembershipOfSettings && firstIdentity({ name, peers, nodeName }).clusterId !== clusterId) {
    return "the cluster was formed with other peers than those in the settings: set -metastore.raft.bootstrap-peers as on the server";
  }
  if (!isMember(membership, nodeId)) return `the node is not a member of the group: node=${nodeId}`;
  if (membership.outgoing.length === 0 && membership.voters.every((voter) => voter === nodeId)) {
    return `the node is the only voter and needs no recovery, start it: node=${nodeId}`;
  }
  if (inTheWay.length > 0)
    return `move away the files that an earlier recovery set aside: ${inTheWay.join(", ")}`;
  return undefined;
}
