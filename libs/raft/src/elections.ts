import { membersOf } from "./membership.ts";
import type { PreVote, PreVoteResponse, Vote, VoteResponse } from "./message.ts";
import { voteOutcome } from "./quorum.ts";
import { becomeFollower, enterTerm, failReads, resetElectionTimer, type RaftState } from "./raft-state.ts";
import { becomeLeader } from "./leader.ts";

/**
 * Implements leader elections, including the pre-vote phase (Raft thesis §9.6) and the vote itself
 * (Raft §5.2, §5.4.1).
 */

/**
 * Asks the other members whether they would vote for this node. By asking first, a node that cannot
 * win an election avoids starting a new term, which would disrupt the group.
 */
export function startPreVote(raft: RaftState): void {
  failReads(raft);
  raft.role = "pre-candidate";
  raft.leader = undefined;
  resetElectionTimer(raft);
  const { index, term } = raft.log.last;
  for (const to of membersOf(raft.membership)) {
    if (to === raft.id) continue;
    raft.afterPersist.push({
      type: "pre-vote",
      from: raft.id,
      to,
      term: raft.term + 1,
      lastIndex: index,
      lastTerm: term,
    });
  }
  recordVote(raft, raft.id, true);
}

/**
 * Starts an election by entering the next term and voting for this node. The new term and the vote
 * must be on disk before we request votes from peers or count our own vote. Otherwise, the node
 * could restart, forget its vote, and vote again in the same term.
 */
export function startElection(raft: RaftState, isTransfer: boolean): void {
  enterTerm(raft, raft.term + 1);
  failReads(raft);
  raft.role = "candidate";
  raft.leader = undefined;
  raft.vote = raft.id;
  resetElectionTimer(raft);
  raft.ownVoteSeq = raft.seq + 1;
  const { index, term } = raft.log.last;
  for (const to of membersOf(raft.membership)) {
    if (to === raft.id) continue;
    raft.afterPersist.push({
      type: "vote",
      from: raft.id,
      to,
      term: raft.term,
      lastIndex: index,
      lastTerm: term,
      isTransfer,
    });
  }
}

/** Counts this node's vote for itself, once that vote has been written to disk. */
export function countOwnVote(raft: RaftState): void {
  if (raft.role !== "candidate" || raft.ownVoteSeq === undefined || raft.ownVoteSeq > raft.persistedSeq) {
    return;
  }
  raft.ownVoteSeq = undefined;
  recordVote(raft, raft.id, true);
}

/**
 * Handles a pre-vote request, granting it if this node could vote for the candidate. This node's
 * term and vote don't change.
 */
export function stepPreVote(raft: RaftState, request: PreVote): void {
  const isVoteFree =
    request.term > raft.term ||
    (request.term === raft.term &&
      (raft.vote === request.from || (raft.vote === undefined && raft.leader === undefined)));
  const isGranted = isVoteFree && raft.log.isUpToDate(request.lastIndex, request.lastTerm);
  // If we grant the pre-vote, we reply with the proposed term. If we reject it, we reply with our
  // own term, so that a candidate with an outdated term can catch up.
  const response: PreVoteResponse = {
    type: "pre-vote-response",
    from: raft.id,
    to: request.from,
    term: isGranted ? request.term : raft.term,
    isGranted,
  };
  (raft.isHardStateUnwritten ? raft.afterPersist : raft.immediate).push(response);
}

/**
 * Handles a vote request. We respond even if this node is a learner or doesn't know the current
 * configuration yet. This is safe because the candidate only counts responses from voting members.
 */
export function stepVote(raft: RaftState, request: Vote): void {
  const isVoteFree = raft.vote === request.from || (raft.vote === undefined && raft.leader === undefined);
  const isGranted =
    request.term === raft.term && isVoteFree && raft.log.isUpToDate(request.lastIndex, request.lastTerm);
  if (isGranted) {
    raft.vote = request.from;
    raft.electionElapsedTicks = 0;
  }
  const response: VoteResponse = {
    type: "vote-response",
    from: raft.id,
    to: request.from,
    term: raft.term,
    isGranted,
  };
  raft.afterPersist.push(response);
}

export function stepPreVoteResponse(raft: RaftState, response: PreVoteResponse): void {
  if (raft.role !== "pre-candidate") return;
  // Ignore a pre-vote that was granted for any term other than the one we are proposing. It is a
  // late response to an earlier request.
  if (response.isGranted && response.term !== raft.term + 1) return;
  recordVote(raft, response.from, response.isGranted);
}

export function stepVoteResponse(raft: RaftState, response: VoteResponse): void {
  if (raft.role === "candidate") recordVote(raft, response.from, response.isGranted);
}

function recordVote(raft: RaftState, from: string, isGranted: boolean): void {
  if (!raft.votes.has(from)) raft.votes.set(from, isGranted);
  const outcome = voteOutcome(raft.membership, raft.votes);
  if (outcome === "lost") becomeFollower(raft, raft.term, undefined);
  else if (outcome === "won" && raft.role === "pre-candidate") startElection(raft, false);
  else if (outcome === "won") becomeLeader(raft);
}
