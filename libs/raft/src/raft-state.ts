import type { ChainFunction, EntryType, LogEntry, LogPosition, NodeId } from "./entry.ts";
import { isVoter, type Membership } from "./membership.ts";
import { MembershipLog } from "./membership-log.ts";
import type { Message } from "./message.ts";
import type { Progress } from "./progress.ts";
import { RaftLog } from "./raft-log.ts";
import { ReadQueue, type ConfirmedRead } from "./read-queue.ts";

export interface RaftSettings {
  /**
   * A node starts an election if it hears from no leader for a random time between this many ticks
   * and twice as many. This is also the time limit for peers' responses, disk writes and leadership
   * transfers.
   */
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
  /** Limits for a single Append. */
  readonly maxAppendEntries: number;
  readonly maxAppendBytes: number;
  /** Limit for proposals that are not committed yet. */
  readonly maxUncommittedBytes: number;
  /** Limit for reads waiting at the leader. */
  readonly maxReads: number;
  readonly cachedEntries: number;
  readonly cachedBytes: number;
}

export const defaultRaftSettings: RaftSettings = {
  electionTicks: 10,
  heartbeatTicks: 1,
  maxAppendEntries: 1_024,
  maxAppendBytes: 1024 * 1024,
  maxUncommittedBytes: 64 * 1024 * 1024,
  maxReads: 10_000,
  cachedEntries: 4_096,
  cachedBytes: 64 * 1024 * 1024,
};

export interface RaftDeps {
  readonly nodeId: NodeId;
  /** At least 1, and higher with each start of the process on this disk. */
  readonly bootId: number;
  /** Uniformly distributed in `[0, 1)`. */
  readonly random: () => number;
  readonly chainOf: ChainFunction;
  readonly settings: RaftSettings;
}

/** The state that was read from disk. */
export interface RaftStart {
  readonly term: number;
  readonly vote: NodeId | undefined;
  /** The position before the first entry. */
  readonly start: LogPosition;
  /**
   * All entries after `start`. Payloads are only needed for configurations, and for the newest
   * entries, which are kept in memory.
   */
  readonly entries: Iterable<LogEntry>;
  /** The configuration at `start`. */
  readonly membership: Membership;
  /**
   * Index up to which the state machine has applied the log, so everything up to it is committed.
   */
  readonly applied: number;
}

export type Role = "follower" | "pre-candidate" | "candidate" | "leader";

/**
 * Why this node no longer takes part. It stays halted until the process restarts or an operator
 * steps in.
 */
export interface Halt {
  /**
   * `corrupt`: acknowledged entries are missing or damaged, or the state is wrong. `fatal`: a rule
   * of the algorithm was broken, a write failed, or an entry requires a newer program.
   */
  readonly type: "corrupt" | "fatal";
  readonly reason: string;
}

/** Conditions that operators should know about. Each occurrence is counted. */
export type Alarm = "peer-log-regression";

/**
 * Everything a node knows, named as in the Raft paper. The functions in this folder modify it; only
 * `RaftCore` is visible from outside. Invariant: `log.start.index <= commit <= log.lastIndex`.
 */
export class RaftState {
  readonly deps: RaftDeps;
  readonly settings: RaftSettings;
  readonly id: NodeId;
  readonly log: RaftLog;
  readonly memberships: MembershipLog;

  term: number;
  /** The node that received this node's vote in `term`. */
  vote: NodeId | undefined;
  role: Role = "follower";
  /** Leader of `term`, or undefined if unknown. */
  leader: NodeId | undefined;
  commit: number;

  /**
   * Ticks since this node heard from a leader or restarted the timer. On the leader: ticks since
   * its election.
   */
  electionElapsedTicks = 0;
  heartbeatElapsedTicks = 0;
  /** Chosen at random on each change of role or term. */
  electionTimeoutTicks = 0;
  /** Responses in the current election. */
  votes = new Map<NodeId, boolean>();
  /**
   * The Ready that writes this node's vote for itself. The vote counts once that Ready is
   * persisted.
   */
  ownVoteSeq: number | undefined;

  /** Only on the leader: the progress of every other member. */
  progress = new Map<NodeId, Progress>();
  readonly reads = new ReadQueue();
  transferTarget: NodeId | undefined;
  /** Ticks since the transfer to `transferTarget` started. */
  transferElapsedTicks = 0;
  /** Only on the leader: uncommitted entries of its term, oldest first. */
  uncommitted: { readonly index: number; readonly sizeBytes: number }[] = [];
  /** Total size of `uncommitted`. */
  uncommittedBytes = 0;

  /**
   * The Ready that writes a received snapshot. Until it is persisted, this node cannot stand for
   * election.
   */
  snapshotSeq: number | undefined;
  pendingSnapshot: { position: LogPosition; membership: Membership } | undefined;
  halt: Halt | undefined;

  /** Number of the latest Ready. */
  seq = 0;
  persistedSeq = 0;
  /** The latest Ready that contained a change of term or vote. */
  hardSeq = 0;
  /** Term and vote that are on disk or were handed out for writing. */
  handedTerm: number;
  handedVote: NodeId | undefined;
  /** Ticks since the start. */
  ticks = 0;
  /** Writes in progress, oldest first, with the tick at which each was handed out. */
  writes: { readonly seq: number; readonly tick: number }[] = [];
  /** Entries up to this index were handed out to be applied. */
  handedCommit: number;

  immediate: Message[] = [];
  afterPersist: Message[] = [];
  confirmedReads: ConfirmedRead[] = [];
  failedReads: number[] = [];
  alarms: Alarm[] = [];

  constructor(deps: RaftDeps, from: RaftStart) {
    this.deps = deps;
    this.settings = deps.settings;
    this.id = deps.nodeId;
    const { cachedEntries, cachedBytes } = deps.settings;
    this.log = new RaftLog(from.start, { entryCount: cachedEntries, sizeBytes: cachedBytes });
    this.memberships = new MembershipLog(from.start.index, from.membership);
    this.term = from.term;
    this.vote = from.vote;
    this.handedTerm = from.term;
    this.handedVote = from.vote;
    this.commit = Math.max(from.applied, from.start.index);
    this.handedCommit = this.commit;
  }

  get membership(): Membership {
    return this.memberships.current;
  }

  /** Whether the current term and vote are not on disk yet. */
  get isHardStateUnwritten(): boolean {
    return this.term !== this.handedTerm || this.vote !== this.handedVote || this.hardSeq > this.persistedSeq;
  }

  /** Whether this node may stand for election. */
  get isPromotable(): boolean {
    return this.isNeededAsVoter && this.snapshotSeq === undefined && !this.isDiskStuck;
  }

  /**
   * Whether this node is a voter, or a leaving voter whose removal is not committed yet. If only
   * leaving voters have that configuration, no other node can win an election until one of them has
   * led again and replicated it (Raft thesis §4.2.2). A leaving voter's own vote does not count.
   */
  get isNeededAsVoter(): boolean {
    const { current, currentIndex } = this.memberships;
    if (isVoter(current, this.id)) return true;
    return currentIndex > this.commit && isVoter(this.memberships.at(currentIndex - 1), this.id);
  }

  get isDiskStuck(): boolean {
    const [oldest] = this.writes;
    return oldest !== undefined && this.ticks - oldest.tick > this.settings.electionTicks;
  }

  /** Whether this node leads, or heard from a leader within the last `electionTicks`. */
  get hasLiveLeader(): boolean {
    if (this.role === "leader") return true;
    return this.leader !== undefined && this.electionElapsedTicks < this.settings.electionTicks;
  }
}

/** Follows `leader` in `term`, entering the term if necessary. */
export function becomeFollower(raft: RaftState, term: number, leader: NodeId | undefined): void {
  if (raft.role === "leader" || raft.leader !== leader || raft.term !== term) failReads(raft);
  enterTerm(raft, term);
  raft.role = "follower";
  raft.leader = leader;
  raft.progress.clear();
  raft.transferTarget = undefined;
  resetElectionTimer(raft);
}

export function enterTerm(raft: RaftState, term: number): void {
  if (term === raft.term) return;
  raft.term = term;
  raft.vote = undefined;
}

/**
 * Restarts the election timer with a new random timeout, so candidates do not keep colliding (Raft
 * §5.2).
 */
export function resetElectionTimer(raft: RaftState): void {
  const { electionTicks } = raft.settings;
  raft.electionElapsedTicks = 0;
  raft.heartbeatElapsedTicks = 0;
  raft.votes.clear();
  raft.ownVoteSeq = undefined;
  raft.electionTimeoutTicks = electionTicks + Math.floor(raft.deps.random() * electionTicks);
}

/** Fails all waiting reads. The caller must retry with a new id. */
export function failReads(raft: RaftState): void {
  for (const origin of raft.reads.clear()) {
    if (origin.node === raft.id) raft.failedReads.push(origin.readId);
  }
}

/** Appends an entry in this node's term. */
export function appendOwn(raft: RaftState, type: EntryType, payload: Uint8Array): LogEntry {
  const { last } = raft.log;
  const content = { index: last.index + 1, term: raft.term, type, payload };
  const entry = { ...content, chain: raft.deps.chainOf(last.chain, content) };
  raft.log.append(entry);
  return entry;
}

/** Stops taking part. If this node has already halted, the first reason is kept. */
export function haltWith(raft: RaftState, type: Halt["type"], reason: string): void {
  raft.halt ??= { type, reason };
  // Drop messages that were created before the problem was noticed: they may be wrong.
  raft.immediate = [];
  raft.afterPersist = [];
  becomeFollower(raft, raft.term, undefined);
}
