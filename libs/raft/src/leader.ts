import { invariant } from "@hearth/errors";

import { appendAsLeader, syncProgress } from "./commits.ts";
import { isQuorum } from "./quorum.ts";
import { becomeFollower, resetElectionTimer, type RaftState } from "./raft-state.ts";
import { sendHeartbeats } from "./replication.ts";

/** How a node becomes leader, and when it steps down. */

/**
 * Starts the term with a no-op entry: a leader only knows what is committed after it has committed
 * an entry of its own term (Raft §5.2, §8).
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
    // The other nodes could still commit entries, but this one could not apply them, so its clients
    // would get no results.
    becomeFollower(raft, raft.term, undefined);
    return;
  }
  if (++raft.transferElapsedTicks >= raft.settings.electionTicks) raft.transferTarget = undefined;
  const { electionTicks } = raft.settings;
  for (const progress of raft.progress.values()) progress.tick(electionTicks);
  // `electionElapsedTicks` counts from the election, so a new leader also has time to hear from
  // a quorum.
  if (raft.electionElapsedTicks >= electionTicks && !isQuorumHeard(raft)) {
    becomeFollower(raft, raft.term, undefined);
    return;
  }
  if (raft.heartbeatElapsedTicks >= raft.settings.heartbeatTicks) sendHeartbeats(raft);
}

/**
 * Whether a quorum has responded within the last `electionTicks`. If not, the others may have
 * elected a new leader (thesis §6.2).
 */
function isQuorumHeard(raft: RaftState): boolean {
  return isQuorum(raft.membership, (node) => node === raft.id || raft.progress.get(node)?.isActive === true);
}
