import type { NodeId } from "./entry.ts";
import type { ReadIndex, ReadIndexResponse } from "./message.ts";
import { isQuorum } from "./quorum.ts";
import type { RaftState } from "./raft-state.ts";
import type { ReadOrigin } from "./read-queue.ts";
import { sendHeartbeats } from "./replication.ts";

/**
 * Implements linearizable reads. Such a read sees every write that was acknowledged before the read
 * started. It does not add an entry to the log (Raft §8, thesis §6.4).
 */

/** A follower gives up on a read once it has asked the leader this many times in vain. */
const MAX_READ_REQUESTS = 4;

export type ReadRejection = "no-leader" | "too-many-reads";

/**
 * Starts a read by asking the leader for the read index. This node must apply the log up to that
 * index before it serves the read.
 */
export function startRead(raft: RaftState, readId: number): ReadRejection | undefined {
  if (raft.leader === undefined) return "no-leader";
  if (raft.role === "leader") {
    const { bootId } = raft.deps;
    return queueRead(raft, { node: raft.id, bootId, readId }) ? undefined : "too-many-reads";
  }
  raft.forwardedReads.set(readId, raft.ticks);
  askLeader(raft, raft.leader, readId);
  return undefined;
}

/**
 * Asks the leader again about each read that it has not answered for half an election timeout,
 * since the request or the response may be lost. The read keeps its ID: all its requests are sent
 * after it started, so the response to any of them is recent enough.
 */
export function tickForwardedReads(raft: RaftState): void {
  if (raft.leader === undefined) return;
  const periodTicks = Math.ceil(raft.settings.electionTicks / 2);
  for (const [readId, startTick] of raft.forwardedReads) {
    const elapsedTicks = raft.ticks - startTick;
    if (elapsedTicks >= MAX_READ_REQUESTS * periodTicks) {
      raft.forwardedReads.delete(readId);
      raft.failedReads.push(readId);
    } else if (elapsedTicks % periodTicks === 0) askLeader(raft, raft.leader, readId);
  }
}

/**
 * Handles a read request forwarded by a follower. If the read queue is full, we drop the request
 * like a lost message. The follower then asks again.
 */
export function stepReadIndex(raft: RaftState, { from, bootId, readId }: ReadIndex): void {
  if (raft.role === "leader") queueRead(raft, { node: from, bootId, readId });
}

/**
 * Handles the leader's response to a forwarded read. If the read was started before this node last
 * restarted, or is no longer waiting, the response is ignored.
 */
export function stepReadIndexResponse(raft: RaftState, response: ReadIndexResponse): void {
  if (response.bootId !== raft.deps.bootId) return;
  if (!raft.forwardedReads.delete(response.readId)) return;
  const origin = { node: raft.id, bootId: response.bootId, readId: response.readId };
  raft.confirmedReads.push({ origin, index: response.index });
}

/**
 * Resumes the reads that were waiting for the leader to commit an entry in its own term. Once such
 * an entry is committed, the leader's commit index covers every write that has ever been
 * acknowledged.
 */
export function releaseReads(raft: RaftState): void {
  raft.reads.resumePostponed(raft.commit);
  askQuorum(raft);
}

/**
 * Completes each pending read once a quorum has acknowledged its heartbeat round. The read index is
 * passed to the node that started the read.
 */
export function confirmReads(raft: RaftState): void {
  if (raft.reads.length === 0) return;
  const { reads } = raft;
  const roundId = confirmedRound(raft);
  for (const read of reads.confirm(roundId)) {
    const { node: to, bootId, readId } = read.origin;
    if (to === raft.id) raft.confirmedReads.push(read);
    else {
      const { id: from, term } = raft;
      raft.immediate.push({ type: "read-index-response", from, to, term, readId, bootId, index: read.index });
    }
  }
  askQuorum(raft);
}

function askLeader(raft: RaftState, to: NodeId, readId: number): void {
  const { id: from, term } = raft;
  raft.immediate.push({ type: "read-index", from, to, term, readId, bootId: raft.deps.bootId });
}

function queueRead(raft: RaftState, origin: ReadOrigin): boolean {
  if (raft.reads.length >= raft.settings.maxReads) return false;
  if (raft.log.term(raft.commit) === raft.term) raft.reads.add(origin, raft.commit);
  else raft.reads.postpone(origin);
  askQuorum(raft);
  return true;
}

function askQuorum(raft: RaftState): void {
  if (!raft.reads.takeRound()) return;
  sendHeartbeats(raft);
  // If the leader is the only voter, it forms a quorum by itself and can confirm the reads right
  // away.
  confirmReads(raft);
}

/**
 * Returns the highest heartbeat round that a quorum has confirmed. The leader implicitly confirms
 * every round.
 */
function confirmedRound(raft: RaftState): number {
  const confirmed = (least: number): boolean =>
    isQuorum(raft.membership, (node) => node === raft.id || (raft.progress.get(node)?.readId ?? 0) >= least);
  const rounds = [...raft.progress.values()].map(({ readId }) => readId);
  return Math.max(0, ...[...rounds, raft.reads.roundId].filter((round) => confirmed(round)));
}
