import type { ChainFunction, EntryType, LogEntry, LogPosition, NodeId } from "./entry.ts";
import { isVoter, type Membership, MembershipLog } from "./membership.ts";
import type { Message } from "./message.ts";
import type { Progress } from "./progress.ts";
import { RaftLog } from "./raft-log.ts";
import { ReadQueue, type ConfirmedRead } from "./read-queue.ts";

export interface RaftSettings {
  /**
   * The base election timeout in ticks. A node starts an election if it hasn't heard from a leader
   * for a random time between one and two base timeouts. The same value serves as the timeout for
   * peer responses, disk writes and leadership transfers.
   */
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
  /**
   * The maximum number of entries in one Append message. `maxAppendBytes` limits their total size.
   */
  readonly maxAppendEntries: number;
  readonly maxAppendBytes: number;
  /**
   * The maximum total payload size of uncommitted entries. The leader rejects proposals that would
   * exceed it.
   */
  readonly maxUncommittedBytes: number;
  /** The maximum number of reads that can be waiting for confirmation on the leader. */
  readonly maxReads: number;
  /** The number of recent entries to keep in memory. `cachedBytes` limits their total size. */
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
  /**
   * Identifies this run of the process. It must be at least 1, and must increase every time the
   * node restarts with the same disk.
   */
  readonly bootId: number;
  /** Returns a uniformly distributed random number in `[0, 1)`. */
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
   * All log entries after `start`. Payloads are required only for membership entries and for
   * entries that are recent enough to stay in the cache.
   */
  readonly entries: Iterable<LogEntry>;
  /** The group's membership as of the `start` position. */
  readonly membership: Membership;
  /**
   * The index of the last entry that the state machine has applied. All entries up to this index
   * are known to be committed.
   */
  readonly applied: number;
}

export type Role = "follower" | "pre-candidate" | "candidate" | "leader";

/**
 * Describes why this node has stopped participating in the group. The node stays halted until the
 * process restarts or an operator intervenes.
 */
export interface Halt {
  /**
   * The kind of failure:
   *
   * - `corrupt`: acknowledged entries are missing or corrupt, or the node's state is incorrect.
   * - `fatal`: a Raft invariant was violated, a write failed, or an entry requires a newer version
   *   of Hearth.
   */
  readonly type: "corrupt" | "fatal";
  readonly reason: string;
}

/** Conditions that operators should know about. Each occurrence is counted. */
export type Alarm = "peer-log-regression";

/**
 * The complete state of a Raft node, using the terminology of the Raft paper. The functions in this
 * folder modify it directly, while outside code goes through `RaftCore`. That outside code, the
 * driver, does all I/O, and gets its work in numbered batches of the type `Ready`. Invariant:
 * `log.start.index <= commit <= log.lastIndex`.
 */
export class RaftState {
  readonly deps: RaftDeps;
  readonly settings: RaftSettings;
  readonly id: NodeId;
  readonly log: RaftLog;
  readonly memberships: MembershipLog;

  term: number;
  /** The candidate that this node voted for in the current term, if any. */
  vote: NodeId | undefined;
  role: Role = "follower";
  /** Leader of `term`, or undefined if unknown. */
  leader: NodeId | undefined;
  commit: number;

  /**
   * The number of ticks since this node last heard from a leader or reset its election timer. If
   * this node is the leader, the count starts at its election.
   */
  electionElapsedTicks = 0;
  heartbeatElapsedTicks = 0;
  /**
   * The current election timeout. A new random value is chosen whenever the role or term changes.
   */
  electionTimeoutTicks = 0;
  /** For each node that has responded in the current election, whether it granted its vote. */
  votes = new Map<NodeId, boolean>();
  /**
   * The sequence number of the `Ready` that writes this candidate's own vote to disk. The vote
   * doesn't count until that write has completed.
   */
  ownVoteSeq: number | undefined;

  /**
   * The replication progress of every other member. The map is empty unless this node is the
   * leader.
   */
  progress = new Map<NodeId, Progress>();
  readonly reads = new ReadQueue();
  /**
   * The reads that wait for a response from the leader, by ID, with the tick at which each started.
   * The map is empty unless this node follows a leader.
   */
  readonly forwardedReads = new Map<number, number>();
  transferTarget: NodeId | undefined;
  /** The number of ticks since the leadership transfer to `transferTarget` started. */
  transferElapsedTicks = 0;
  /**
   * The uncommitted entries from the current term, oldest first. Only the leader uses this list.
   */
  uncommitted: { readonly index: number; readonly sizeBytes: number }[] = [];
  /** The total size of the entries in `uncommitted`. */
  uncommittedBytes = 0;

  /**
   * The sequence number of the `Ready` that writes a received snapshot to disk. This node cannot
   * start an election until that write has completed.
   */
  snapshotSeq: number | undefined;
  pendingSnapshot: { position: LogPosition; membership: Membership } | undefined;
  halt: Halt | undefined;

  /** The sequence number of the latest `Ready` that was handed to the driver. */
  seq = 0;
  /** The sequence number of the latest `Ready` that the driver has reported as being on disk. */
  persistedSeq = 0;
  /** The sequence number of the latest `Ready` that contained a new term or vote. */
  hardSeq = 0;
  /**
   * The term and vote that were last handed to the driver for writing, or loaded at startup. The
   * write may still be in progress.
   */
  handedTerm: number;
  handedVote: NodeId | undefined;
  /** The number of ticks since this node started. */
  ticks = 0;
  /**
   * The disk writes that are in progress, oldest first. We record the tick at which each write
   * began, so that we can detect a stuck disk.
   */
  writes: { readonly seq: number; readonly tick: number }[] = [];
  /** The index of the last committed entry that was handed to the driver to apply. */
  handedCommit: number;

  // These five lists collect the contents of the next `Ready`, which describes them.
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

  /** Whether a change to the term or vote is still waiting to reach the disk. */
  get isHardStateUnwritten(): boolean {
    return this.term !== this.handedTerm || this.vote !== this.handedVote || this.hardSeq > this.persistedSeq;
  }

  /** Whether this node may stand for election. */
  get isPromotable(): boolean {
    return this.isNeededAsVoter && this.snapshotSeq === undefined && !this.isDiskStuck;
  }

  /**
   * Whether this node is a voter, or has been removed by a membership entry that is not committed
   * yet.
   *
   * A removed voter must still be able to campaign, because it may be the only node that has the
   * membership entry. The other nodes may then need its vote to elect a leader, but it will not
   * vote for them because their logs are behind its own. For the group to make progress, the
   * removed voter has to become leader and replicate the entry (Raft thesis §4.2.2). It doesn't
   * count its own vote in that election.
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

  /**
   * Whether this node is the leader, or has heard from the leader within the last `electionTicks`.
   */
  get hasLiveLeader(): boolean {
    if (this.role === "leader") return true;
    return this.leader !== undefined && this.electionElapsedTicks < this.settings.electionTicks;
  }
}

/**
 * Makes this node a follower in the given term. `leader` is undefined if the leader is not known
 * yet.
 */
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
 * Restarts the election timer with a new random timeout. The randomness makes repeated split votes
 * unlikely (Raft §5.2).
 */
export function resetElectionTimer(raft: RaftState): void {
  const { electionTicks } = raft.settings;
  raft.electionElapsedTicks = 0;
  raft.heartbeatElapsedTicks = 0;
  raft.votes.clear();
  raft.ownVoteSeq = undefined;
  raft.electionTimeoutTicks = electionTicks + Math.floor(raft.deps.random() * electionTicks);
}

/** Fails all pending reads. Whoever started a read has to retry it with a new read ID. */
export function failReads(raft: RaftState): void {
  for (const origin of raft.reads.clear()) {
    if (origin.node === raft.id) raft.failedReads.push(origin.readId);
  }
  for (const readId of raft.forwardedReads.keys()) raft.failedReads.push(readId);
  raft.forwardedReads.clear();
}

/** Creates an entry in the current term and appends it to the local log. */
export function appendOwn(raft: RaftState, type: EntryType, payload: Uint8Array): LogEntry {
  const { last } = raft.log;
  const content = { index: last.index + 1, term: raft.term, type, payload };
  const entry = { ...content, chain: raft.deps.chainOf(last.chain, content) };
  raft.log.append(entry);
  return entry;
}

/**
 * Halts this node, so that it no longer participates in the group. If it has already halted, the
 * original reason is kept.
 */
export function haltWith(raft: RaftState, type: Halt["type"], reason: string): void {
  raft.halt ??= { type, reason };
  // Drop all queued messages, because they may be based on the bad state that caused the halt.
  raft.immediate = [];
  raft.afterPersist = [];
  becomeFollower(raft, raft.term, undefined);
}
