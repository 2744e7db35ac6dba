/** An Append (Raft's AppendEntries message) that has not been acknowledged yet. */
interface InFlight {
  readonly lastIndex: number;
  readonly sizeBytes: number;
}

const MAX_IN_FLIGHT = 16;
const MAX_IN_FLIGHT_BYTES = 8 * 1024 * 1024;

export type ProgressState = "probe" | "replicate" | "snapshot";

/**
 * The leader's view of a peer's log. `matchIndex` is always less than `nextIndex`. The peer is in
 * one of three states:
 *
 * - `probe`: the leader sends one Append at a time to find the last entry that both logs share.
 * - `replicate`: the leader streams entries without waiting for responses, up to a limit on
 *   in-flight Appends.
 * - `snapshot`: the leader is sending a snapshot, and sends no entries until it is done.
 */
export class Progress {
  state: ProgressState = "probe";
  /** The highest index up to which the peer's log is on disk and known to match the leader's. */
  matchIndex = 0;
  nextIndex: number;
  /**
   * Whether the leader is holding back further Appends until the peer responds to the last Append
   * or to a heartbeat. This happens only in the `probe` state.
   */
  isPaused = false;
  /** Whether the peer has responded within the last `electionTicks`. */
  isActive = false;
  /** The number of ticks since the peer last responded. */
  #silentTicks = 0;
  /**
   * The ID of the latest round of read heartbeats that the peer has responded to in this term. By
   * responding, the peer confirms that we are still the leader.
   */
  readId = 0;
  /**
   * The highest boot ID that we have seen from this peer. A node's boot ID increases with every
   * restart.
   */
  bootId = 0;
  /**
   * Whether the peer has lost entries that it had acknowledged. Such a peer no longer counts toward
   * a quorum.
   */
  hasRegressed = false;
  #inFlight: InFlight[] = [];
  #inFlightBytes = 0;

  constructor(nextIndex: number) {
    this.nextIndex = nextIndex;
  }

  /**
   * The match index to use when computing the commit index, or 0 if the peer has lost entries that
   * it had acknowledged.
   */
  get countedIndex(): number {
    return this.hasRegressed ? 0 : this.matchIndex;
  }

  get isWindowFull(): boolean {
    return this.#inFlight.length >= MAX_IN_FLIGHT || this.#inFlightBytes >= MAX_IN_FLIGHT_BYTES;
  }

  get inFlightCount(): number {
    return this.#inFlight.length;
  }

  noteHeard(): void {
    this.isActive = true;
    this.#silentTicks = 0;
  }

  tick(electionTicks: number): void {
    if (++this.#silentTicks >= electionTicks) this.isActive = false;
  }

  /**
   * Records that the peer has stored the log up to `index`, and returns whether `matchIndex`
   * advanced.
   */
  acknowledge(index: number): boolean {
    this.nextIndex = Math.max(this.nextIndex, index + 1);
    this.#freeUpTo(index);
    if (index <= this.matchIndex) return false;
    this.matchIndex = index;
    return true;
  }

  /** Records that we sent the peer an Append with entries up to `lastIndex`. */
  noteSent(lastIndex: number, sizeBytes: number): void {
    if (this.state === "probe") {
      this.isPaused = true;
      return;
    }
    this.nextIndex = lastIndex + 1;
    this.#inFlight.push({ lastIndex, sizeBytes });
    this.#inFlightBytes += sizeBytes;
  }

  becomeProbe(nextIndex: number): void {
    this.#become("probe");
    this.nextIndex = Math.max(nextIndex, this.matchIndex + 1);
  }

  becomeReplicate(): void {
    this.#become("replicate");
    this.nextIndex = this.matchIndex + 1;
  }

  becomeSnapshot(): void {
    this.#become("snapshot");
  }

  #become(state: ProgressState): void {
    this.state = state;
    this.isPaused = false;
    this.#inFlight = [];
    this.#inFlightBytes = 0;
  }

  #freeUpTo(index: number): void {
    let count = 0;
    while (count < this.#inFlight.length && this.#inFlight[count]!.lastIndex <= index) {
      this.#inFlightBytes -= this.#inFlight[count]!.sizeBytes;
      count++;
    }
    if (count > 0) this.#inFlight.splice(0, count);
  }
}
