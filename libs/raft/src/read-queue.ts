import type { NodeId } from "./entry.ts";

/** Where a read came from: this node, or a follower that forwarded it. */
export interface ReadOrigin {
  readonly node: NodeId;
  readonly bootId: number;
  /** Unique only together with `bootId`, which identifies one run of the node. */
  readonly readId: number;
}

interface Waiting {
  readonly origin: ReadOrigin;
  /** The heartbeat round that confirms this read. */
  readonly roundId: number;
  readonly index: number;
}

export interface ConfirmedRead {
  readonly origin: ReadOrigin;
  readonly index: number;
}

/**
 * Holds reads on the leader until a quorum confirms that this node is still the leader (Raft thesis
 * §6.4). A single round of heartbeats can confirm all waiting reads. Round IDs increase within a
 * term and are never reused.
 */
export class ReadQueue {
  /**
   * Reads that are postponed because the leader has not yet committed an entry in its own term.
   * Until it does, its commit index may be out of date.
   */
  #postponed: ReadOrigin[] = [];
  #waiting: Waiting[] = [];
  /** The ID of the heartbeat round that was most recently assigned to a read. */
  #roundId = 0;
  /** The latest round for which heartbeats were sent. */
  #sentRoundId = 0;

  get length(): number {
    return this.#postponed.length + this.#waiting.length;
  }

  /** The round ID to include in outgoing heartbeats. Peers confirm the round by echoing this ID. */
  get roundId(): number {
    return this.#roundId;
  }

  /** Sets a read aside until {@link resumePostponed} is called. */
  postpone(origin: ReadOrigin): void {
    this.#postponed.push(origin);
  }

  /**
   * Queues all postponed reads for confirmation at commit index `index`. Call this once the leader
   * has committed an entry in its own term.
   */
  resumePostponed(index: number): void {
    for (const origin of this.#postponed.splice(0)) this.add(origin, index);
  }

  /**
   * Queues a read until the next round of heartbeats confirms our leadership.
   *
   * @param index - the current commit index. The log must be applied up to this index before the
   *   read is served.
   */
  add(origin: ReadOrigin, index: number): void {
    this.#waiting.push({ origin, roundId: ++this.#roundId, index });
  }

  /**
   * Starts a new heartbeat round if reads are waiting and no round is in progress. If this returns
   * true, the caller must send the heartbeats immediately.
   */
  takeRound(): boolean {
    const [first] = this.#waiting;
    if (first === undefined || first.roundId <= this.#sentRoundId) return false;
    this.#sentRoundId = this.#roundId;
    return true;
  }

  /**
   * Records that heartbeats were sent. Every heartbeat carries the current round ID, so even the
   * periodic heartbeats serve to confirm pending reads.
   */
  noteSent(): void {
    this.#sentRoundId = this.#roundId;
  }

  /**
   * Removes and returns the reads in all heartbeat rounds up to and including `roundId`. Call this
   * once a quorum has responded to that round.
   */
  confirm(roundId: number): ConfirmedRead[] {
    let count = 0;
    while (count < this.#waiting.length && this.#waiting[count]!.roundId <= roundId) count++;
    return this.#waiting.splice(0, count);
  }

  /** Removes and returns all reads. Called when leadership is lost. */
  clear(): ReadOrigin[] {
    const origins = [...this.#postponed, ...this.#waiting.map(({ origin }) => origin)];
    this.#postponed = [];
    this.#waiting = [];
    this.#roundId = 0;
    this.#sentRoundId = 0;
    return origins;
  }
}
