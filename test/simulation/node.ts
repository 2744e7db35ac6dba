import { encodeState, StateDecoder } from "../../services/metastore/src/state/snapshot-codec.ts";
import { MetastoreState } from "../../services/metastore/src/state/metastore-state.ts";
import { LeaderClock } from "../../services/metastore/src/leader/proposals/command-proposer.ts";
import type { SkewedClock } from "./skewed-clock.ts";
import type { Machine } from "./steps.ts";

/** The number of log entries between snapshots. */
const SNAPSHOT_ENTRIES = 75;

interface Snapshot {
  readonly frames: readonly Uint8Array[];
  readonly applied: number;
}

/** A simulated metastore node. It runs the production state machine with a skewed clock. */
export class MetaNode {
  readonly machine: Machine;
  readonly clock: SkewedClock;
  state = new MetastoreState();
  /** Number of applied log entries. */
  applied = 0;
  isUp = true;
  leaderClock: LeaderClock;
  #snapshot: Snapshot | undefined;

  constructor(machine: Machine, clock: SkewedClock) {
    this.machine = machine;
    this.clock = clock;
    this.leaderClock = new LeaderClock(clock);
  }

  get name(): string {
    return this.machine.name;
  }

  get canLead(): boolean {
    return this.isUp && !this.machine.isFrozen;
  }

  /** Records that one more log entry has been applied, and takes a snapshot if one is due. */
  advance(): void {
    this.applied++;
    if (this.applied % SNAPSHOT_ENTRIES === 0) {
      this.#snapshot = { frames: [...encodeState(this.state.capture())], applied: this.applied };
    }
  }

  crash(): void {
    this.isUp = false;
    this.machine.crash();
  }

  /** Starts the node and restores its state from the latest snapshot, if there is one. */
  start(): void {
    this.isUp = true;
    this.leaderClock = new LeaderClock(this.clock);
    this.applied = this.#snapshot?.applied ?? 0;
    if (!this.#snapshot) {
      this.state = new MetastoreState();
      return;
    }
    const decoder = new StateDecoder();
    for (const frame of this.#snapshot.frames) decoder.add(frame);
    this.state = decoder.finish();
  }
}
