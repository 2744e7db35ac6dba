import type { LogEntry, LogPosition } from "@hearth/raft";

import { follows } from "../replicated-log/log-entry.ts";
import type { StateMachine } from "../replicated-log/replicated-log.ts";

/** The outcome of a proposal. */
export type ProposalResult<Result> =
  | { readonly type: "applied"; readonly result: Result }
  /** The command may or may not be applied. Retry with the same request id. */
  | { readonly type: "unknown"; readonly reason: string };

export interface ApplierDeps<Result> {
  readonly stateMachine: StateMachine<Result>;
  readonly nowMs: () => number;
  /** Runs `turn` soon, after other pending work. */
  readonly defer: (turn: () => void) => void;
  /** Returns entries `[from, to)` if they are in memory. */
  readonly cachedEntries: (from: number, to: number) => readonly LogEntry[] | undefined;
  /** Loads the same entries from disk. Passes undefined if they are missing or damaged. */
  readonly loadEntries: (
    from: number,
    to: number,
    done: (entries: readonly LogEntry[] | undefined) => void,
  ) => void;
  readonly events: ApplierEvents;
  /** Distance between checkpoints, in entries. */
  readonly checkpointEntries: number;
}

export interface ApplierEvents {
  onApplied(entry: LogEntry, elapsedMs: number): void;
  /** Acknowledged entries cannot be read back. */
  onCorrupt(reason: string): void;
  /** An entry requires a newer version of this program. */
  onUnsupported(reason: string): void;
}

/** Digest of the state after an entry, to compare it with other nodes. */
export interface Checkpoint {
  readonly index: number;
  readonly digest: string;
}

/** After this time, applying entries yields to other work. */
const SLICE_MS = 10;
const ENTRIES_AT_ONCE = 256;
/**
 * Number of checkpoints to keep. The leader asks for a checkpoint up to 10 seconds after it was
 * reached, and even a busy log does not produce this many in that time.
 */
export const KEPT_CHECKPOINTS = 16;

interface Waiter<Result> {
  readonly term: number;
  readonly done: (outcome: ProposalResult<Result>) => void;
}

/**
 * Applies committed entries to the state machine in short time slices. Resolves proposals with
 * their result, and reads once the state is recent enough.
 */
export class Applier<Result> {
  readonly #deps: ApplierDeps<Result>;
  #applied: LogPosition;
  /** The last index that may be applied: committed and on disk. */
  #target: number;
  #isTurnDue = false;
  #isLoading = false;
  #isPaused = false;
  #hasStopped = false;
  /**
   * Changes when a snapshot replaces the state, so entries that were requested earlier can be
   * ignored.
   */
  #generation = 0;
  readonly #waiters = new Map<number, Waiter<Result>>();
  /** Oldest first. */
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

  /** The latest checkpoints of the current state, oldest first. */
  get checkpoints(): readonly Checkpoint[] {
    return this.#checkpoints;
  }

  /** Allows entries up to `index` to be applied. */
  advanceTo(index: number): void {
    this.#target = Math.max(this.#target, index);
    this.#apply();
  }

  /** Calls `done` when the entry at `index` has been applied. */
  awaitEntry(index: number, waiter: Waiter<Result>): void {
    this.#waiters.get(index)?.done({ type: "unknown", reason: "another entry replaced it" });
    this.#waiters.set(index, waiter);
  }

  /** Calls `done` when all entries up to `index` have been applied. */
  awaitIndex(index: number, done: () => void): void {
    if (index <= this.#applied.index) done();
    else this.#reads.push({ index, done });
  }

  /** Resolves waiting proposals with an unknown outcome. */
  failWaiters(reason: string): void {
    const waiters = [...this.#waiters.values()];
    this.#waiters.clear();
    for (const { done } of waiters) done({ type: "unknown", reason });
  }

  /** Stops applying because a snapshot will replace the state. */
  pause(): void {
    this.#isPaused = true;
    this.#generation++;
  }

  /** Continues after a snapshot has replaced the state. */
  resumeAt(position: LogPosition): void {
    this.#applied = position;
    // The old checkpoints belong to the replaced state.
    this.#checkpoints = [];
    this.#target = Math.max(this.#target, position.index);
    this.#isPaused = false;
    this.#isLoading = false;
    this.#answerReads();
    this.#apply();
  }

  stop(): void {
    this.#hasStopped = true;
  }

  #apply(): void {
    if (this.#isTurnDue || this.#isLoading || this.#isPaused || this.#hasStopped) return;
    const startMs = this.#deps.nowMs();
    while (this.#applied.index < this.#target) {
      const from = this.#applied.index + 1;
      const to = Math.min(this.#target, from + ENTRIES_AT_ONCE - 1) + 1;
      const entries = this.#deps.cachedEntries(from, to);
      if (!entries) {
        this.#load(from, to);
        return;
      }
      if (!this.#applyAll(entries)) return;
      if (this.#deps.nowMs() - startMs >= SLICE_MS) {
        this.#takeTurn();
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

  #takeTurn(): void {
    this.#isTurnDue = true;
    this.#deps.defer(() => {
      this.#isTurnDue = false;
      this.#apply();
    });
  }

  /** @returns false if applying must stop. */
  #applyAll(entries: readonly LogEntry[]): boolean {
    for (const entry of entries) {
      if (!this.#applyOne(entry)) return false;
    }
    return true;
  }

  #applyOne(entry: LogEntry): boolean {
    // Verifies entries from disk. For entries from memory, the check costs next to nothing.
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
    this.#answerReads();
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

  #answerReads(): void {
    if (this.#reads.length === 0) return;
    const { index } = this.#applied;
    const due = this.#reads.filter((read) => read.index <= index);
    if (due.length === 0) return;
    this.#reads = this.#reads.filter((read) => read.index > index);
    for (const { done } of due) done();
  }
}
