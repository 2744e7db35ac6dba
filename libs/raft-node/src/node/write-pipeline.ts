import type { LogEntry, LogPosition, NodeId, ReadyWrite, SnapshotMeta } from "@hearth/raft";

import type { LogChange } from "../replicated-log/log-store.ts";
import type { HardFacts, NodeDisk } from "./node-ports.ts";

/** State of the disk when the pipeline starts. */
export interface DiskFacts extends HardFacts {
  /** The log contains entries `[firstIndex, lastIndex]`. */
  readonly firstIndex: number;
  readonly lastIndex: number;
}

export interface PipelineEvents {
  /** Called when all writes up to and including `seq` are on disk. */
  onPersisted(seq: number): void;
  /** Called when a write fails. After that, the node must not acknowledge anything. */
  onFailed(what: string, error: unknown): void;
  /** Called after each batch is written, so that metrics can be recorded. */
  onWritten(entries: readonly LogEntry[], startMs: number): void;
}

interface Batch {
  seq: number;
  hard: { term: number; vote: NodeId | undefined } | undefined;
  snapshot: SnapshotMeta | undefined;
  truncateAfter: LogPosition | undefined;
  entries: LogEntry[];
  startMs: number;
}

/**
 * Writes a node's changes to disk in the order that crash recovery relies on. The hard state
 * includes the position of the last acknowledged entry, and we call this position the *durable
 * index*. Each batch goes through these steps:
 *
 * 1. If the batch truncates entries at or before the durable index, move that index back.
 * 2. Apply the truncation and append the new entries in one atomic log write.
 * 3. Write the new durable index, together with the term and vote.
 * 4. Report the batch as persisted.
 *
 * Writes that arrive while a batch is in progress are collected into the next batch (group commit
 * without a timer). Step 3 of one batch can overlap with step 2 of the next.
 *
 * When a snapshot replaces the log, step 1 moves the durable index to the snapshot's position. The
 * snapshot is already on disk and verified, so after a crash the node can restart from the snapshot
 * no matter what is left of the log.
 */
export class WritePipeline {
  readonly #disk: Pick<NodeDisk, "writeLog" | "writeHardState" | "restoreSnapshot">;
  readonly #events: PipelineEvents;
  readonly #nowMs: () => number;
  #term: number;
  #vote: NodeId | undefined;
  #durable: HardFacts["durable"];
  #firstIndex: number;
  #lastIndex: number;
  /** The next batch, which is still collecting incoming writes. */
  #pending: Batch | undefined;
  /** The batch that is currently being written to the log. */
  #current: Batch | undefined;
  /** The batch whose log write has finished and whose hard state is now being written. */
  #finishing: Batch | undefined;
  #isHardBusy = false;
  /**
   * Whether `#current` has been written to the log and is waiting for its turn to write the hard
   * state.
   */
  #isLogDone = false;
  #hasFailed = false;

  constructor(
    deps: {
      disk: Pick<NodeDisk, "writeLog" | "writeHardState" | "restoreSnapshot">;
      events: PipelineEvents;
      nowMs: () => number;
    },
    from: DiskFacts,
  ) {
    this.#disk = deps.disk;
    this.#events = deps.events;
    this.#nowMs = deps.nowMs;
    this.#term = from.term;
    this.#vote = from.vote;
    this.#durable = from.durable;
    this.#firstIndex = from.firstIndex;
    this.#lastIndex = from.lastIndex;
  }

  get isIdle(): boolean {
    return this.#oldest === undefined;
  }

  /**
   * The time at which the oldest pending write started, as reported by `nowMs`, or undefined if no
   * write is pending.
   */
  get oldestStartMs(): number | undefined {
    return this.#oldest?.startMs;
  }

  get #oldest(): Batch | undefined {
    return this.#finishing ?? this.#current ?? this.#pending;
  }

  /**
   * Queues the disk write for the `Ready` (a batch of work from the Raft core) whose sequence
   * number is `seq`. A `Ready` that has nothing to write is still reported as persisted, once all
   * earlier writes have finished.
   */
  add(seq: number, write: ReadyWrite | undefined): void {
    if (this.#hasFailed) return;
    if (!write && this.isIdle) {
      this.#events.onPersisted(seq);
      return;
    }
    this.#pending ??= {
      seq,
      hard: undefined,
      snapshot: undefined,
      truncateAfter: undefined,
      entries: [],
      startMs: this.#nowMs(),
    };
    this.#pending.seq = seq;
    if (write) merge(this.#pending, write);
    this.#pump();
  }

  /** Records that the log on disk now starts at `firstIndex`. */
  noteCompacted(firstIndex: number): void {
    this.#firstIndex = Math.max(this.#firstIndex, firstIndex);
  }

  #pump(): void {
    if (this.#current === undefined && this.#pending) {
      this.#current = this.#pending;
      this.#pending = undefined;
      this.#isLogDone = false;
      this.#begin(this.#current);
    } else if (this.#current && this.#isLogDone && !this.#isHardBusy) {
      this.#finish(this.#current);
    }
  }

  /**
   * Starts writing a batch. If the batch truncates acknowledged entries or installs a snapshot, we
   * update the durable index (the last acknowledged log position) before changing the log.
   */
  #begin(batch: Batch): void {
    const { snapshot, truncateAfter } = batch;
    const durable = snapshot?.position ?? truncateAfter;
    if (!durable || (!snapshot && durable.index >= this.#durable.index)) {
      this.#writeLog(batch);
      return;
    }
    if (this.#isHardBusy) {
      // The previous batch is still writing its durable index (the position of the last
      // acknowledged entry). Wait for that write to finish, so that it cannot overwrite this
      // batch's durable index.
      this.#whenHardIsFree = () => this.#begin(batch);
      return;
    }
    this.#writeHard(batch, durable, () => this.#writeLog(batch));
  }

  #whenHardIsFree: (() => void) | undefined;

  #writeLog(batch: Batch): void {
    const change = this.#changeOf(batch);
    if (!change) {
      this.#logDone(batch);
      return;
    }
    this.#disk.writeLog(change, (error) => {
      if (error !== undefined) return this.#fail("writing the log failed", error);
      this.#logDone(batch);
    });
  }

  #changeOf({ snapshot, truncateAfter, entries }: Batch): LogChange | undefined {
    const lastKept = snapshot
      ? this.#firstIndex - 1
      : Math.min(truncateAfter?.index ?? Infinity, this.#lastIndex);
    const remove = lastKept < this.#lastIndex ? { from: lastKept + 1, to: this.#lastIndex } : undefined;
    const start = snapshot?.position;
    if (!start && !remove && entries.length === 0) return undefined;
    this.#lastIndex = entries.at(-1)?.index ?? start?.index ?? lastKept;
    if (start) this.#firstIndex = start.index + 1;
    return { start, remove, entries };
  }

  #logDone(batch: Batch): void {
    if (!batch.snapshot) {
      this.#isLogDone = true;
      this.#pump();
      return;
    }
    this.#disk.restoreSnapshot(batch.snapshot.position.index, (error) => {
      if (error !== undefined) return this.#fail("restoring a snapshot failed", error);
      this.#isLogDone = true;
      this.#pump();
    });
  }

  /**
   * Completes a batch by writing the hard state: the term, the vote and the durable index (the last
   * acknowledged log position). Meanwhile, the next batch can start writing to the log.
   */
  #finish(batch: Batch): void {
    this.#current = undefined;
    const last = batch.entries.at(-1);
    if (!last && !this.#hasNewHardState(batch)) {
      this.#events.onPersisted(batch.seq);
      this.#pump();
      return;
    }
    this.#finishing = batch;
    this.#writeHard(batch, last ?? this.#durable, () => {
      this.#finishing = undefined;
      this.#events.onWritten(batch.entries, batch.startMs);
      this.#events.onPersisted(batch.seq);
    });
    this.#pump();
  }

  #hasNewHardState({ hard }: Batch): boolean {
    return hard !== undefined && (hard.term !== this.#term || hard.vote !== this.#vote);
  }

  #writeHard(batch: Batch, durable: HardFacts["durable"], then: () => void): void {
    this.#isHardBusy = true;
    if (batch.hard) {
      this.#term = batch.hard.term;
      this.#vote = batch.hard.vote;
    }
    this.#durable = { index: durable.index, chain: durable.chain };
    const facts = { term: this.#term, vote: this.#vote, durable: this.#durable };
    this.#disk.writeHardState(facts, (error) => {
      if (error !== undefined) return this.#fail("writing the hard state failed", error);
      this.#isHardBusy = false;
      const waiting = this.#whenHardIsFree;
      this.#whenHardIsFree = undefined;
      then();
      waiting?.();
      this.#pump();
    });
  }

  #fail(what: string, error: unknown): void {
    if (this.#hasFailed) return;
    this.#hasFailed = true;
    this.#events.onFailed(what, error);
  }
}

/**
 * Merges a later write into a pending batch. If the write truncates the log, any truncated entries
 * that are still in the batch are dropped without ever reaching the disk.
 */
function merge(batch: Batch, write: ReadyWrite): void {
  batch.hard = write.hard ?? batch.hard;
  if (write.snapshot) {
    batch.snapshot = write.snapshot;
    batch.truncateAfter = undefined;
    batch.entries = [];
  }
  const { truncateAfter } = write;
  if (truncateAfter) {
    while (batch.entries.length > 0 && batch.entries.at(-1)!.index > truncateAfter.index) batch.entries.pop();
    const mayTruncateDisk = batch.entries.length === 0 && !isAtOrAfterSnapshot(batch, truncateAfter);
    if (mayTruncateDisk && truncateAfter.index < (batch.truncateAfter?.index ?? Infinity)) {
      batch.truncateAfter = truncateAfter;
    }
  }
  batch.entries.push(...write.entries);
}

/**
 * Returns whether the batch installs a snapshot whose index is at or before `position`. In that
 * case no truncation is needed on disk, because installing the snapshot already empties the log.
 */
function isAtOrAfterSnapshot(batch: Batch, position: LogPosition): boolean {
  return batch.snapshot !== undefined && position.index >= batch.snapshot.position.index;
}
