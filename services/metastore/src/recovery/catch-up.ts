/**
 * The bucket can be ahead of the metastore's state in three ways. It can hold records of deletions
 * and blocks that the state has lost, because the state came from an older copy of a disk. And it
 * can hold dead letters, the metadata of segments that could not be registered while there was no
 * leader.
 *
 * A node cannot tell an older copy from its own files, so after every start it assumes that it is
 * behind. The leader then *catches up*: it restores deletions, blocks and dead letters, in this
 * order, and followers ask the leader how far it has come. Until the deletions are restored, reads
 * fail. Until the rest is done, they carry a warning.
 */
import { DomainError, UnavailableError } from "@hearth/errors";
import { backoffMs, deadline, untilAborted, type Clock } from "@hearth/runtime";
import { DAY_MS } from "@hearth/runtime/time-units";
import type { Logger } from "@hearth/telemetry";
import type { BucketOwnership } from "../leader/ownership/bucket-ownership.ts";
import type { DeletionRegistry } from "../leader/proposals/deletion-registry.ts";
import type { Reader } from "../state-reader.ts";
import type { Rebuilds } from "./rebuild/rebuilds.ts";
import type { Directory } from "@hearth/raft-node";

export interface CatchUpProgress {
  /** Whether the deletions that are recorded in the bucket have been restored. */
  readonly hasDeletions: boolean;
  /** The index has every block that was acknowledged before this time; 0 while catching up. */
  readonly completeUntilMs: number;
}

export interface CatchUpDeps {
  /** Returns this node's view of the group. `leader` is undefined if no leader is known. */
  readonly group: () => { term: number; isLeader: boolean; leader: string | undefined };
  readonly askLeader: (leader: string, signal: AbortSignal) => Promise<CatchUpProgress>;
  readonly reader: Reader;
  readonly ownership: Pick<BucketOwnership, "confirm" | "isForeign" | "problem">;
  readonly deletions: Pick<DeletionRegistry, "restore" | "updateRecords">;
  /** Registers the dead letters, and returns how many there were. */
  readonly recoverLetters: (signal: AbortSignal) => Promise<number>;
  readonly rebuilds: Pick<Rebuilds, "catchUp" | "isPending">;
  /** Called after each of the leader's rounds. Must not throw. */
  readonly onLead: (isNewTerm: boolean, signal: AbortSignal) => Promise<void>;
  readonly progressFile: ProgressFile;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Why the last round failed. The next one waits until `retryMs`, unless the term has changed. */
interface Failure {
  readonly text: string;
  readonly term: number;
  readonly count: number;
  readonly retryMs: number;
}

const RETRY_MS = 1_000;
/** A round may list the whole bucket, so the pause after a failure grows. */
const BACKOFF = { minBackoffMs: RETRY_MS, maxBackoffMs: 15_000 };
/** How long a read waits for the catch-up. Clients try another node after two seconds. */
const READ_WAIT_MS = 1_500;
/** How often `completeUntilMs` is saved to the progress file, and followers ask for it. */
const PROGRESS_INTERVAL_MS = 60_000;

/**
 * Catches up in rounds. In each, the leader restores what is missing, or a follower asks for the
 * leader's progress.
 */
export class CatchUp {
  readonly #deps: CatchUpDeps;
  /** The time between the leader's rounds, or 0 if it must not register dead letters. */
  readonly #deadLetterIntervalMs: number;
  #hasDeletions = false;
  #hasBlocks = false;
  /** The last term in which this node found the index complete. */
  #completeTerm: number | undefined;
  /** In Unix milliseconds, or 0 for a new index, which has nothing that it could have missed. */
  #completeUntilMs = 0;
  #round: Promise<void> | undefined;
  #stop: AbortSignal | undefined;
  /** The monotonic times before which no round is due, and at which the progress was last saved. */
  #dueMs = 0;
  #savedMs = -Infinity;
  #failure: Failure | undefined;

  constructor(deps: CatchUpDeps, settings: { readonly deadLetterIntervalMs: number }) {
    this.#deps = deps;
    this.#deadLetterIntervalMs = settings.deadLetterIntervalMs;
  }

  /** Whether results may lack profiles that were acknowledged. */
  get isBehind(): boolean {
    return this.#completeTerm !== this.#deps.group().term || this.#deps.rebuilds.isPending;
  }

  /** Whether the index is fit for compaction and cleanup. Dead letters do not matter for those. */
  get hasBlocks(): boolean {
    return this.#hasBlocks && !this.#deps.rebuilds.isPending;
  }

  get progress(): CatchUpProgress {
    return { hasDeletions: this.#hasDeletions, completeUntilMs: this.isBehind ? 0 : this.#completeUntilMs };
  }

  /**
   * Reads the progress file. Call this after the node's files have been opened.
   *
   * @param stateMs - the time of the state in those files. It stands in for the progress file if
   *   that was lost.
   */
  async start(stateMs: number, stop: AbortSignal): Promise<void> {
    const savedUntilMs = await this.#deps.progressFile.read();
    this.#completeUntilMs = savedUntilMs ?? stateMs;
    // A time from a clock that was ahead proves nothing, so we look at the last day.
    const nowMs = this.#deps.clock.nowMs();
    if (this.#completeUntilMs > nowMs + PROGRESS_INTERVAL_MS)
      this.#completeUntilMs = Math.max(1, nowMs - DAY_MS);
    // Save it now: the next command advances `stateMs`, so a restart could not use it again.
    if (savedUntilMs === undefined && stateMs > 0) await this.#saveProgress();
    this.#stop = stop;
  }

  async keepUpUntil(stop: AbortSignal): Promise<void> {
    const pauseMs = Math.min(RETRY_MS, this.#deadLetterIntervalMs || RETRY_MS);
    try {
      for (;;) {
        await this.#runIfDue();
        await this.#deps.clock.sleep(pauseMs, stop);
      }
    } finally {
      await this.#round;
    }
  }

  /** Waits briefly for the index to catch up, which usually takes only a few requests. */
  async wait(signal: AbortSignal): Promise<void> {
    if (!this.isBehind) return;
    using limit = deadline(READ_WAIT_MS, this.#deps.clock, signal);
    await untilAborted(this.#runIfDue(), limit.signal).catch(() => signal.throwIfAborted());
  }

  /** Wraps a reader so that it never shows profiles whose deletion was acknowledged. */
  guard(reader: Reader): Reader {
    return {
      read: async (signal, compute) => {
        if (this.isBehind) {
          // If this node cannot read at all, this throws the real cause.
          await reader.read(signal, () => undefined);
          await this.wait(signal);
        }
        if (this.#hasDeletions) return reader.read(signal, compute);
        const cause = this.#failure ? `: ${this.#failure.text}` : "";
        throw new UnavailableError(`the metastore has not yet read the deletions in the bucket${cause}`);
      },
    };
  }

  #runIfDue(): Promise<void> {
    const nowMs = this.#deps.clock.monotonicMs();
    const retryMs = this.#failure?.term === this.#deps.group().term ? this.#failure.retryMs : 0;
    const isDue = (this.isBehind || nowMs >= this.#dueMs) && nowMs >= retryMs;
    const stop = this.#stop;
    if (isDue && stop && !stop.aborted) {
      this.#round ??= this.#tryRound(stop).finally(() => {
        this.#round = undefined;
      });
    }
    return this.#round ?? Promise.resolve();
  }

  async #tryRound(stop: AbortSignal): Promise<void> {
    const { clock, group, logger, ownership } = this.#deps;
    if (ownership.isForeign) {
      // If we get the bucket back, the other bucket owner will have changed it.
      this.#hasDeletions = false;
      this.#hasBlocks = false;
      this.#completeTerm = undefined;
    }
    const { term, isLeader, leader } = group();
    if (ownership.problem !== undefined || leader === undefined) return;
    try {
      await (isLeader ? this.#lead(term, stop) : this.#follow(term, leader, stop));
      this.#failure = undefined;
    } catch (error) {
      if (stop.aborted) return;
      const text = error instanceof DomainError ? error.message : "internal error";
      const level = isLeader && this.#failure === undefined ? "warn" : "debug";
      logger[level]("could not catch up with the bucket; will retry", { error });
      const count = isLeader && this.#failure?.term === term ? this.#failure.count + 1 : 1;
      this.#failure = { text, term, count, retryMs: clock.monotonicMs() + backoffMs(BACKOFF, count - 1) };
    }
  }

  async #lead(term: number, stop: AbortSignal): Promise<void> {
    const { clock, deletions, ownership, reader, rebuilds, recoverLetters } = this.#deps;
    if (!(await ownership.confirm(stop)))
      throw new UnavailableError("the owner of the bucket cannot be confirmed");
    const isNewTerm = this.#completeTerm !== term;
    if (isNewTerm) {
      // A new leader may not have applied its whole log yet.
      await reader.read(stop, () => undefined);
      await deletions.restore(stop);
      this.#hasDeletions = true;
    }
    const startMs = clock.nowMs();
    if (rebuilds.isPending || (!this.#hasBlocks && this.#completeUntilMs > 0))
      await rebuilds.catchUp(this.#completeUntilMs, stop);
    this.#hasBlocks = true;
    const letterCount = this.#deadLetterIntervalMs > 0 ? await recoverLetters(stop) : 0;
    // Writers need a moment to notice that the metastore is back, so more letters may follow.
    const pauseMs = this.#deadLetterIntervalMs || PROGRESS_INTERVAL_MS;
    this.#dueMs = clock.monotonicMs() + (letterCount > 0 ? Math.min(RETRY_MS, pauseMs) : pauseMs);
    await this.#complete(term, startMs);
    await this.#deps.onLead(isNewTerm, stop);
    await deletions.updateRecords(stop);
  }

  async #follow(term: number, leader: string, stop: AbortSignal): Promise<void> {
    const { askLeader, clock, reader } = this.#deps;
    const { hasDeletions, completeUntilMs } = await askLeader(leader, stop);
    this.#hasDeletions ||= hasDeletions;
    if (completeUntilMs === 0) return;
    // The progress file must not claim more than this node's own log holds.
    await reader.read(stop, () => undefined);
    this.#hasBlocks = true;
    this.#dueMs = clock.monotonicMs() + PROGRESS_INTERVAL_MS;
    await this.#complete(term, completeUntilMs);
  }

  async #complete(term: number, untilMs: number): Promise<void> {
    this.#completeTerm = term;
    this.#completeUntilMs = untilMs;
    if (this.#deps.clock.monotonicMs() - this.#savedMs >= PROGRESS_INTERVAL_MS) await this.#saveProgress();
  }

  /** A failure is harmless, since an older time only makes us look further back. */
  async #saveProgress(): Promise<void> {
    const { clock, logger, progressFile } = this.#deps;
    try {
      await progressFile.write(this.#completeUntilMs);
      if (this.#hasBlocks) this.#savedMs = clock.monotonicMs();
    } catch (error) {
      logger.debug("could not save until when the index is complete", { error });
    }
  }
}

const FILE = "complete-until";
const MAX_BYTES = 32;

/**
 * A file that says until when the index was known to have every acknowledged block, in Unix
 * milliseconds. It lies beside the log, so a copy of the disk carries the time of that copy.
 */
export interface ProgressFile {
  /** Returns undefined if the file is missing or corrupt. */
  read(): Promise<number | undefined>;
  write(untilMs: number): Promise<void>;
}

export function progressFile(directory: Directory): ProgressFile {
  return {
    async read() {
      await using file = await directory.open(FILE);
      const text = Buffer.from((await file?.readAt(0, MAX_BYTES)) ?? []).toString();
      return /^\d+\n$/u.test(text) ? Number(text) : undefined;
    },
    async write(untilMs) {
      {
        await using file = await directory.create(`${FILE}.new`);
        await file.writeAt(0, Buffer.from(`${Math.floor(untilMs)}\n`));
        await file.sync();
      }
      await directory.rename(`${FILE}.new`, FILE);
    },
  };
}
