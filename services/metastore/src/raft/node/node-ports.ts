import type { LogEntry, LogPosition, Membership, Message, NodeId } from "@hearth/raft";

import type { HardState } from "../replicated-log/hard-state.ts";
import type { LogChange } from "../replicated-log/log-store.ts";

/**
 * Interfaces between a node and its surroundings. All calls return immediately, and `done` is
 * called later, never during the call. This lets the same code run on real disks, with promises
 * behind these interfaces, and in a simulation without promises.
 */
export type Done = (error?: unknown) => void;

export interface NodeDisk {
  /**
   * Changes the log atomically. `done` is called once the change is on disk. Calls take effect in
   * order.
   */
  writeLog(change: LogChange, done: Done): void;
  /**
   * Stores term, vote and witness. `done` is called once they are on disk. Only one call at a time.
   */
  writeHardState(state: HardFacts, done: Done): void;
  /** Removes all entries up to `start`. */
  compactLog(start: LogPosition, done: Done): void;
  /**
   * Loads entries `[from, to)`, stopping early if they are large. Passes undefined if one is
   * missing or damaged.
   */
  loadEntries(from: number, to: number, done: (entries: readonly LogEntry[] | undefined) => void): void;
  /**
   * Writes the current state as a snapshot. `done` is called after the snapshot has been read back
   * and verified.
   */
  writeSnapshot(snapshot: SnapshotFacts, done: Done): void;
  /** Replaces the state machine's state with the verified snapshot at `index`. */
  restoreSnapshot(index: number, done: Done): void;
}

/** Term, vote and witness, without the identity; see `HardState`. */
export type HardFacts = Omit<HardState, "identity">;

export interface SnapshotFacts {
  /** The snapshot contains the state after this entry. */
  readonly position: LogPosition;
  readonly membership: Membership;
}

export interface NodeNetwork {
  /** Sends the message, or drops it. */
  send(message: Message): void;
  /**
   * Sends the newest snapshot. `done` receives the index that the peer's snapshot now covers, or
   * undefined if it failed.
   */
  sendSnapshot(to: NodeId, term: number, done: (index: number | undefined) => void): void;
}
