import { isMember, membersOf, nameOf, type LogPosition, type Membership } from "@hearth/raft";
import type { HardState } from "../../raft/replicated-log/hard-state.ts";
import { firstIdentity, type Identity } from "../../raft/replicated-log/identity.ts";
import type { ClusterSettings } from "../../raft/replicated-log/open-storage.ts";
import type { RecoveryPlan } from "../../raft/replicated-log/recovery.ts";

/**
 * When the majority of a group is lost for good, the group can continue from one surviving node.
 * All entries in its log are treated as committed. Nobody can tell whether the last ones were
 * acknowledged, and keeping too many is the safe choice.
 *
 * The survivor becomes the only voter of the same cluster, in the next recovery epoch. Nodes of the
 * old epoch may contradict the survivor's log, so they are ignored from then on.
 */
export interface SurvivorFindings {
  readonly cluster: ClusterSettings;
  readonly hardState: HardState;
  /** Log index of the snapshot that the log continues from. */
  readonly snapshotIndex: number;
  /** Position of the last log entry. */
  readonly end: LogPosition;
  /** Membership at `end`. */
  readonly membership: Membership;
  /**
   * Whether `membership` comes from the settings, because neither a snapshot nor the log contains
   * one.
   */
  readonly isMembershipOfSettings: boolean;
  /**
   * Files from earlier recoveries whose names this recovery would need for the files that it sets
   * aside.
   */
  readonly inTheWay: readonly string[];
}

/** Facts from which an operator decides whether to recover this node. */
export interface Survivor {
  readonly identity: Identity;
  /** Latest term that the node has heard of, from its hard state. */
  readonly term: number;
  readonly snapshotIndex: number;
  readonly end: LogPosition;
  readonly membership: Membership;
  /** Names of the other members, whose folders must be emptied before they rejoin. */
  readonly toWipe: readonly string[];
}

export interface Recovery {
  readonly type: "recover";
  readonly survivor: Survivor;
  /** Contains the identity of the new epoch. */
  readonly hardState: HardState;
  readonly membership: Membership;
}

export type SurvivorPlan = Recovery | { readonly type: "refuse"; readonly reason: string };

/** Explains why files that a normal start rejects cannot be recovered either. */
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
      // A crash can leave entries whose term has not reached the hard state.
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
