import { invariant } from "@hearth/errors";

import type { LogEntry, LogPosition, Membership, NodeId, RaftStart, ReadyWrite } from "../../src/index.ts";

/** The durable content of a disk. */
export interface Stored {
  term: number;
  vote: NodeId | undefined;
  /** Position of the latest snapshot. The log starts after it. */
  start: LogPosition;
  membership: Membership;
  entries: LogEntry[];
}

/** A disk whose writes only finish when the scenario says so. */
export class ScriptedDisk {
  readonly #stored: Stored;
  #waiting: { readonly seq: number; readonly write: ReadyWrite }[] = [];

  constructor(stored: Stored) {
    this.#stored = stored;
  }

  get stored(): Readonly<Stored> {
    return this.#stored;
  }

  /** Number of unfinished writes. */
  get waitingCount(): number {
    return this.#waiting.length;
  }

  /**
   * The sequence number of the oldest unfinished write, or undefined if all writes have finished.
   */
  get oldestSeq(): number | undefined {
    return this.#waiting[0]?.seq;
  }

  add(seq: number, write: ReadyWrite): void {
    this.#waiting.push({ seq, write });
  }

  /** Completes the `count` oldest pending writes. */
  sync(count: number): void {
    for (const { write } of this.#waiting.splice(0, count)) this.#apply(write);
  }

  /**
   * Simulates a crash. The oldest `keepCount` unfinished writes reach the disk, and the rest are
   * lost.
   */
  crash(keepCount: number): void {
    this.sync(keepCount);
    this.#waiting = [];
  }

  /** Simulates a faulty disk by dropping the last `count` entries, even though they were synced. */
  lose(count: number): void {
    this.#stored.entries.splice(-count);
  }

  /**
   * Loads the stored entries in the range `[from, to)`. Returns undefined if any of them is
   * missing.
   */
  load(from: number, to: number): LogEntry[] | undefined {
    const { start, entries } = this.#stored;
    const loaded = entries.slice(Math.max(0, from - start.index - 1), to - start.index - 1);
    return from > start.index && loaded.length === to - from ? loaded : undefined;
  }

  /** Replaces the log up to `start` with a snapshot. */
  compact(start: LogPosition, membership: Membership): void {
    const stored = this.#stored;
    stored.entries = stored.entries.slice(start.index - stored.start.index);
    stored.start = start;
    stored.membership = membership;
  }

  /**
   * Returns the state that a node starts from. The applied index is the snapshot's index, because a
   * restarted state machine resumes from the snapshot.
   */
  raftStart(): RaftStart {
    const { term, vote, start, membership, entries } = this.#stored;
    return { term, vote, start, membership, entries: [...entries], applied: start.index };
  }

  #apply({ hard, snapshot, truncateAfter, entries }: ReadyWrite): void {
    const stored = this.#stored;
    if (hard) Object.assign(stored, hard);
    if (snapshot) {
      Object.assign(stored, { start: snapshot.position, membership: snapshot.membership, entries: [] });
    }
    if (truncateAfter) {
      const keptCount = truncateAfter.index - stored.start.index;
      invariant(keptCount >= 0, `truncation before the snapshot: after=${truncateAfter.index}`);
      stored.entries = stored.entries.slice(0, keptCount);
    }
    for (const entry of entries) {
      const expected = stored.start.index + stored.entries.length + 1;
      invariant(entry.index === expected, `gap on disk: expected=${expected} index=${entry.index}`);
      stored.entries.push(entry);
    }
  }
}
