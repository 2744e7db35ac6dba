import type { LogEntry, LogPosition } from "@hearth/raft";

import { follows } from "../replicated-log/log-entry.ts";
import type { StateMachine } from "../replicated-log/replicated-log.ts";

/** The outcome of a proposal. */
export type ProposalResult<Result> =
  | { readonly type: "applied"; readonly result: Result }
  /** The command may or may not take effect. The caller should retry with the same request ID. */
  | { readonly type: "unknown"; readonly reason: string };

export interface ApplierDeps<Result> {
  readonly stateMachine: StateMachine<Result>;
  readonly nowMs: () => number;
  /** Schedules `callback` to run after other pending work. */
  readonly defer: (callback: () => void) => void;
  /** Returns entries `[from, to)` if they are in memory. */
  readonly cachedEntries: (from: number, to: number) => readonly LogEntry[] | undefined;
  /**
   * Loads entries `[from, to)` from disk and passes them to `done`. Passes undefined instead if
   * they are missing or corrupt.
   */
  readonly loadEntries: (
    from: number,
    to: number,
    done: (entries: readonly LogEntry[] | undefined) => void,
  ) => void;
  readonly events: ApplierEvents;
  /** The number of log entries between checkpoints. */
  readonly checkpointEntries: number;
}

export interface ApplierEvents {
  onApplied(entry: LogEntry, elapsedMs: number): void;
  /** Called when an acknowledged entry cannot be read back from the log. */
  onCorrupt(reason: string): void;
  /** Called when an entry can only be applied by a newer version of Hearth. */
  onUnsupported(reason: string): void;
}

/**
 * The digest of the state after applying the entry at `index`. Nodes compare checkpoints to detect
 * divergence.
 */
export interface Checkpoint {
  readonly index: number;
  readonly digest: string;
}

/** How long the applier may run before it yields to other work. */
const SLICE_MS = 10;
const ENTRIES_AT_ONCE = 256;
/**
 * The number of recent checkpoints (state digests) to keep. The leader may ask for a checkpoint
 * that is up to 10 seconds old, so we keep enough to cover 10 seconds even under heavy load.
 */
export const KEPT_CHECKPOINTS = 16;

interface Waiter<Result> {
  readonly term: number;
  readonly done: (outcome: ProposalResult<Result>) => void;
}

/**
 * Applies committed entries to the state machine in short time slices. As it goes, it delivers each
 * proposal's result and unblocks any reads that were waiting for the state to catch up.
 */
export class Applier<Result> {
  readonly #deps: ApplierDeps<Result>;
  #applied: LogPosition;
  /** The highest index that may be applied. All entries up to it are both committed and on disk. */
  #target: number;
  #isApplyScheduled = false;
  #isLoading = false;
  #isPaused = false;
  #hasStopped = false;
  /**
   * Incremented whenever a snapshot is about to replace the state, so that we can ignore the
   * results of disk reads that started earlier.
   */
  #generation = 0;
  readonly #waiters = new Map<number, Waiter<Result>>();
  /** The most recent checkpoints, oldest first. */
  #checkpoints: readonly Checkpoint[] = [];
  #reads: { readonly index: number; readonly done: () => void }[] = [];

  constructor(deps: ApplierDeps<Result>, applied: LogPosition) {
    this.#deps = deps;
    this.#applied = applied;
    this.#target = applied.index;
  }

  get applied(): LogPosition {
    return this.#applied;
  }

  /** The most recent checkpoints, oldest first. */
  get checkpoints(): readonly Checkpoint[] {
    return this.#checkpoints;
  }

  /** Allows entries up to `index` to be applied. */
  advanceTo(index: number): void {
    this.#target = Math.max(this.#target, index);
    this.#apply();
  }

  /** Calls `waiter.done` once the entry at `index` has been applied. */
  awaitEntry(index: number, waiter: Waiter<Result>): void {
    this.#waiters.get(index)?.done({ type: "unknown", reason: "another entry replaced it" });
    this.#waiters.set(index, waiter);
  }

  /** Calls `done` when all entries up to `index` have been applied. */
  awaitIndex(index: number, done: () => void): void {
    if (index <= this.#applied.index) done();
    else this.#reads.push({ index, done });
  }

  /** Completes all pending proposals by reporting that their outcome is unknown. */
  failWaiters(reason: string): void {
    const waiters = [...this.#waiters.values()];
    this.#waiters.clear();
    for (const { done } of waiters) done({ type: "unknown", reason });
  }

  /** Stops applying entries until a snapshot has been installed. */
  pause(): void {
    this.#isPaused = true;
    this.#generation++;
  }

  /** Resumes applying entries after a snapshot has replaced the state. */
  resumeAt(position: LogPosition): void {
    this.#applied = position;
    // Discard the old checkpoints, because they describe the state that the snapshot replaced.
    this.#checkpoints = [];
    this.#target = Math.max(this.#target, position.index);
    this.#isPaused = false;
    this.#isLoading = false;
    this.#serveReads();
    this.#apply();
  }

  stop(): void {
    this.#hasStopped = true;
  }

  #apply(): void {
    if (this.#isApplyScheduled || this.#isLoading || this.#isPaused || this.#hasStopped) return;
    const startMs = this.#deps.nowMs();
    while (this.#applied.index < this.#target) {
      const from = this.#applied.index + 1;
      const to = Math.min(this.#target, from + ENTRIES_AT_ONCE - 1) + 1;
      // Apply one entry at a time, because a few large entries can use up the time slice.
      const entries = this.#deps.cachedEntries(from, from + 1);
      if (!entries) {
        this.#load(from, to);
        return;
      }
      if (!this.#applyAll(entries)) return;
      if (this.#deps.nowMs() - startMs >= SLICE_MS) {
        this.#scheduleApply();
        return;
      }
    }
  }

  #load(from: number, to: number): void {
    const generation = this.#generation;
    this.#isLoading = true;
    this.#deps.loadEntries(from, to, (entries) => {
      if (generation !== this.#generation || this.#hasStopped) return;
      this.#isLoading = false;
      if (!entries) {
        this.#stopCorrupt(from);
        return;
      }
      if (this.#applyAll(entries)) this.#apply();
    });
  }

  #scheduleApply(): void {
    this.#isApplyScheduled = true;
    this.#deps.defer(() => {
      this.#isApplyScheduled = false;
      this.#apply();
    });
  }

  /**
   * Applies the entries in order. Returns false if the applier was paused or stopped along the way.
   */
  #applyAll(entries: readonly LogEntry[]): boolean {
    for (const entry of entries) {
      if (!this.#applyOne(entry)) return false;
    }
    return true;
  }

  #applyOne(entry: LogEntry): boolean {
    // Check that the entry is intact and follows the last applied entry. The check matters for
    // entries that were read from disk, but is cheap enough to run on cached entries too.
    if (!follows(entry, this.#applied)) {
      this.#stopCorrupt(entry.index);
      return false;
    }
    const waiter = this.#waiters.get(entry.index);
    this.#waiters.delete(entry.index);
    if (entry.type === "command") {
      const startMs = this.#deps.nowMs();
      const outcome = this.#deps.stateMachine.apply(entry.payload);
      if (outcome.type === "unsupported") {
        waiter?.done({ type: "unknown", reason: outcome.reason });
        this.#hasStopped = true;
        this.#deps.events.onUnsupported(outcome.reason);
        return false;
      }
      this.#advance(entry);
      this.#deps.events.onApplied(entry, this.#deps.nowMs() - startMs);
      if (waiter?.term === entry.term) waiter.done({ type: "applied", result: outcome.result });
      else waiter?.done({ type: "unknown", reason: "another entry replaced it" });
    } else {
      this.#advance(entry);
      waiter?.done({ type: "unknown", reason: "another entry replaced it" });
    }
    this.#serveReads();
    return !this.#isPaused && !this.#hasStopped;
  }

  /** Records that the state now includes `entry`. */
  #advance({ index, term, chain }: LogEntry): void {
    this.#applied = { index, term, chain };
    if (index % this.#deps.checkpointEntries !== 0) return;
    const checkpoint = { index, digest: this.#deps.stateMachine.digest() };
    this.#checkpoints = [...this.#checkpoints.slice(1 - KEPT_CHECKPOINTS), checkpoint];
  }

  #stopCorrupt(index: number): void {
    this.#hasStopped = true;
    this.#deps.events.onCorrupt(`cannot read back an acknowledged entry: index=${index}`);
  }

  #serveReads(): void {
    if (this.#reads.length === 0) return;
    const { index } = this.#applied;
    const due = this.#reads.filter((read) => read.index <= index);
    if (due.length === 0) return;
    this.#reads = this.#reads.filter((read) => read.index > index);
    for (const { done } of due) done();
  }
}
