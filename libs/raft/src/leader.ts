import { invariant } from "@hearth/errors";

import { appendAsLeader, syncProgress } from "./commits.ts";
import { isQuorum } from "./quorum.ts";
import { becomeFollower, resetElectionTimer, type RaftState } from "./raft-state.ts";
import { sendHeartbeats } from "./replication.ts";

/** Implements the leader's lifecycle: taking over after an election, and stepping down. */

/**
 * Makes this node the leader and appends a no-op entry. The no-op is needed because a new leader
 * can't be sure which entries are committed until it has committed an entry from its own term (Raft
 * §5.2, §8).
 */
export function becomeLeader(raft: RaftState): void {
  invariant(raft.role === "candidate", `only a candidate can become leader: role=${raft.role}`);
  raft.role = "leader";
  raft.leader = raft.id;
  raft.uncommitted = [];
  raft.uncommittedBytes = 0;
  resetElectionTimer(raft);
  raft.progress.clear();
  syncProgress(raft);
  appendAsLeader(raft, "no-op", new Uint8Array());
}

export function tickLeader(raft: RaftState): void {
  raft.electionElapsedTicks++;
  raft.heartbeatElapsedTicks++;
  if (raft.isDiskStuck) {
    // Step down if our disk is stuck. The followers could still form a quorum and commit entries,
    // but we couldn't apply those entries, so our clients would never get a result.
    becomeFollower(raft, raft.term, undefined);
    return;
  }
  if (++raft.transferElapsedTicks >= raft.settings.electionTicks) raft.transferTarget = undefined;
  const { electionTicks } = raft.settings;
  for (const progress of raft.progress.values()) progress.tick(electionTicks);
  // Step down if we haven't heard from a quorum. We skip this check for the first `electionTicks`
  // after the election, to give the followers time to respond to their new leader.
  if (raft.electionElapsedTicks >= electionTicks && !isQuorumHeard(raft)) {
    becomeFollower(raft, raft.term, undefined);
    return;
  }
  if (raft.heartbeatElapsedTicks >= raft.settings.heartbeatTicks) sendHeartbeats(raft);
}

/**
 * Returns whether a quorum has responded within the last `electionTicks`. If not, the other nodes
 * may already have elected a new leader (Raft thesis §6.2).
 */
function isQuorumHeard(raft: RaftState): boolean {
  return isQuorum(raft.membership, (node) => node === raft.id || raft.progress.get(node)?.isActive === true);
}
