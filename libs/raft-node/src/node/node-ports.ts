import type { LogEntry, LogPosition, Membership, Message, NodeId } from "@hearth/raft";

import type { HardState } from "../replicated-log/hard-state.ts";
import type { LogChange } from "../replicated-log/log-store.ts";

/**
 * The interfaces through which a Raft node accesses its disk and the network. Every method returns
 * immediately and calls `done` later, never synchronously. Using callbacks lets the same node code
 * run both on real, promise-based I/O and in a simulator that does not use promises.
 */
export type Done = (error?: unknown) => void;

export interface NodeDisk {
  /**
   * Changes the log atomically. `done` is called once the change is on disk. Calls take effect in
   * order.
   */
  writeLog(change: LogChange, done: Done): void;
  /**
   * Persists the term, the vote and the durable index (the last acknowledged log position). `done`
   * is called once they are on disk. Calls must not overlap.
   */
  writeHardState(state: HardFacts, done: Done): void;
  /** Removes all entries up to and including `start`. */
  compactLog(start: LogPosition, done: Done): void;
  /**
   * Loads entries `[from, to)` and passes them to `done`. If the entries are large, only a prefix
   * of the range may be loaded. Passes undefined if an entry is missing or corrupt.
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

/**
 * A {@link HardState} without the node's identity. This leaves the term, the vote and the position
 * of the last acknowledged entry.
 */
export type HardFacts = Omit<HardState, "identity">;

export interface SnapshotFacts {
  /** The position of the last log entry included in the snapshot. */
  readonly position: LogPosition;
  readonly membership: Membership;
}

export interface NodeNetwork {
  /** Sends a message on a best-effort basis. The message may be dropped. */
  send(message: Message): void;
  /**
   * Sends the latest snapshot to a peer. `done` receives the last log index covered by the
   * snapshot, or undefined if the transfer failed.
   */
  sendSnapshot(to: NodeId, term: number, done: (index: number | undefined) => void): void;
}
