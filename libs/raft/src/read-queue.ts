import type { NodeId } from "./entry.ts";

/** Where a read came from: this node, or a follower that forwarded it. */
export interface ReadOrigin {
  readonly node: NodeId;
  readonly bootId: number;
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
 * Reads waiting at the leader until a quorum confirms that it still leads (Raft thesis §6.4). One
 * round of heartbeats serves all waiting reads. Within a term, round ids increase and are never
 * reused.
 */
export class ReadQueue {
  /**
   * Reads that arrived before the leader committed an entry in its term: its commit index may be
   * behind.
   */
  #held: ReadOrigin[] = [];
  #waiting: Waiting[] = [];
  /** The latest round assigned to a read. */
  #roundId = 0;
  /** The latest round for which heartbeats were sent. */
  #sentRoundId = 0;

  get length(): number {
    return this.#held.length + this.#waiting.length;
  }

  /** The round that heartbeats ask peers to confirm. */
  get roundId(): number {
    return this.#roundId;
  }

  /** Queues a read until {@link releaseHeld}. */
  hold(origin: ReadOrigin): void {
    this.#held.push(origin);
  }

  /** Called when the leader has committed an entry in its term. */
  releaseHeld(index: number): void {
    for (const origin of this.#held.splice(0)) this.add(origin, index);
  }

  /** @param index - the current commit index. */
  add(origin: ReadOrigin, index: number): void {
    this.#waiting.push({ origin, roundId: ++this.#roundId, index });
  }

  /**
   * Starts a round of heartbeats if reads are waiting for one and no round is running. If this
   * returns true, the caller must send the heartbeats now.
   */
  takeRound(): boolean {
    const [first] = this.#waiting;
    if (first === undefined || first.roundId <= this.#sentRoundId) return false;
    this.#sentRoundId = this.#roundId;
    return true;
  }

  /**
   * Called when heartbeats are sent for any reason, because they always carry the current round.
   */
  noteSent(): void {
    this.#sentRoundId = this.#roundId;
  }

  /** Removes and returns the reads that are confirmed because a quorum has answered `roundId`. */
  confirm(roundId: number): ConfirmedRead[] {
    let count = 0;
    while (count < this.#waiting.length && this.#waiting[count]!.roundId <= roundId) count++;
    return this.#waiting.splice(0, count);
  }

  /** Removes and returns all reads. Called when leadership is lost. */
  clear(): ReadOrigin[] {
    const origins = [...this.#held, ...this.#waiting.map(({ origin }) => origin)];
    this.#held = [];
    this.#waiting = [];
    this.#roundId = 0;
    this.#sentRoundId = 0;
    return origins;
  }
}
