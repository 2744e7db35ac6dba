/**
 * The bucket can be ahead of the metastore's state in three ways. It can hold records of deletions
 * and blocks that the state has lost, because the state came from an older copy of a disk. And it
 * can hold dead letters, the metadata of segments whose writers could not reach the leader.
 *
 * A node cannot tell an older copy from its own files, so after every start it assumes that it is
 * behind. The leader then *catches up*: it restores deletions, blocks and dead letters, in this
 * order, and from then on looks for dead letters at intervals. Followers ask the leader how far it
 * has come. Until the deletions are restored, reads fail. The rest is noted in `Completeness`.
 */
import { DomainError, UnavailableError } from "@hearth/errors";
import { backoffMs, deadline, untilAborted, type Clock } from "@hearth/runtime";
import { DAY_MS, MINUTE_MS } from "@hearth/runtime/time-units";
import type { Logger } from "@hearth/telemetry";
import type { BucketOwnership } from "../../leader/ownership/bucket-ownership.ts";
import type { DeletionRegistry } from "../../leader/proposals/deletion-registry.ts";
import type { Reader } from "../../state-reader.ts";
import { type Completeness, describeGap, failsQuery, type IndexGap } from "../completeness.ts";
import type { DeadLetters } from "./dead-letters.ts";
import type { ProgressFile } from "./progress-file.ts";
import type { Rebuilds } from "../rebuild/rebuilds.ts";

/** The leader's answer to a follower. */
export interface CatchUpProgress {
  /** Whether the deletions that are recorded in the bucket have been restored. */
  readonly hasDeletions: boolean;
  readonly gap: IndexGap | undefined;
  /** The index has every block that was acknowledged before this time, in Unix milliseconds. */
  readonly completeUntilMs: number;
  /** Without a gap, the index counts as complete for this much longer. */
  readonly leaseLeftMs: number;
}

export interface CatchUpDeps {
  /** Returns this node's view of the group. `leader` is undefined if no leader is known. */
  readonly group: () => { term: number; isLeader: boolean; leader: string | undefined };
  readonly askLeader: (leader: string, signal: AbortSignal) => Promise<CatchUpProgress>;
  readonly reader: Reader;
  readonly completeness: Completeness;
  readonly ownership: Pick<BucketOwnership, "confirm" | "isForeign" | "problem">;
  readonly deletions: Pick<DeletionRegistry, "restore" | "updateRecords">;
  readonly deadLetters: Pick<DeadLetters, "recover">;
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
/** Reads wait for a round until it has run this long. Clients try another node after two seconds. */
const READ_WAIT_MS = 1_500;
/** A lease outlasts the pause between two rounds by this much, so that a slow round can renew it. */
const RENEWAL_MS = 5_000;
/** A writer that has left a dead letter may leave more, so we look every second for this long. */
const VIGILANCE_MS = MINUTE_MS;
/** How long a node that has just started stays unready rather than fail queries. */
const START_WAIT_MS = MINUTE_MS;
/** How often `completeUntilMs` is saved to the progress file. */
const PROGRESS_INTERVAL_MS = MINUTE_MS;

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
  /** The last term in which this node has led a round to its end. */
  #ledTerm: number | undefined;
  /** When the node's files were last written, in Unix milliseconds, or 0 if they are new. */
  #filesMs = 0;
  #round: { readonly done: Promise<void>; readonly startMs: number } | undefined;
  #stop: AbortSignal | undefined;
  /** These times are monotonic. */
  #savedMs = -Infinity;
  #lastLetterMs = -Infinity;
  #unreadyUntilMs = Infinity;
  #failure: Failure | undefined;

  constructor(deps: CatchUpDeps, settings: { readonly deadLetterIntervalMs: number }) {
    this.#deps = deps;
    this.#deadLetterIntervalMs = settings.deadLetterIntervalMs;
  }

  /** Whether the index is fit for compaction and cleanup. Dead letters do not matter for those. */
  get hasBlocks(): boolean {
    return this.#hasBlocks && !this.#deps.rebuilds.isPending;
  }

  get progress(): CatchUpProgress {
    const { gap, completeUntilMs, leaseLeftMs } = this.#deps.completeness;
    return { hasDeletions: this.#hasDeletions, gap, completeUntilMs, leaseLeftMs };
  }

  /** Tells an operator what the index lacks and why, or is undefined if it is complete. */
  get problem(): string | undefined {
    const { gap } = this.#deps.completeness;
    return (
      gap && describeGap(gap) + (this.#failure ? `; the last attempt failed: ${this.#failure.text}` : "")
    );
  }

  /**
   * Returns why this node should not be ready yet. After a long stop, queries fail until the leader
   * has seen that nothing was written meanwhile. Readiness hides that from clients. It doesn't wait
   * for a real recovery, during which pushes must be accepted.
   */
  startProblem(): string | undefined {
    const { clock, completeness } = this.#deps;
    if (this.#stop === undefined || clock.monotonicMs() >= this.#unreadyUntilMs) return undefined;
    const { gap } = completeness;
    if (gap && gap.startMs > 0 && failsQuery(gap)) return this.problem;
    this.#unreadyUntilMs = -Infinity;
    return undefined;
  }

  /**
   * Reads the progress file. Call this after the node's files have been opened.
   *
   * @param stateMs - the time of the state in those files. It stands in for the progress file if
   *   that was lost.
   */
  async start(stateMs: number, stop: AbortSignal): Promise<void> {
    const { clock, completeness, progressFile } = this.#deps;
    const savedUntilMs = await progressFile.read();
    const [untilMs, nowMs] = [savedUntilMs ?? stateMs, clock.nowMs()];
    this.#filesMs = Math.max(untilMs, stateMs);
    // A new index has nothing that it could have missed, except for dead letters.
    completeness.completeUntilMs = untilMs || nowMs;
    // A time from a clock that was ahead proves nothing, so we look at the last day.
    if (this.#filesMs > nowMs + PROGRESS_INTERVAL_MS)
      this.#filesMs = completeness.completeUntilMs = Math.max(1, Math.min(untilMs, nowMs - DAY_MS));
    // Save it now: the next command advances `stateMs`, so a restart could not use it again.
    if (savedUntilMs === undefined && stateMs > 0) await this.#saveProgress();
    this.#unreadyUntilMs = clock.monotonicMs() + START_WAIT_MS;
    this.#stop = stop;
  }

  async keepUpUntil(stop: AbortSignal): Promise<void> {
    const pauseMs = Math.min(RETRY_MS, this.#deadLetterIntervalMs || RETRY_MS);
    try {
      for (;;) {
        await this.#runIfDue()?.done;
        await this.#deps.clock.sleep(pauseMs, stop);
      }
    } finally {
      await this.#round?.done;
    }
  }

  /** Waits briefly for the index to catch up, which usually takes only a few requests. */
  async wait(signal: AbortSignal): Promise<void> {
    const { clock, completeness } = this.#deps;
    const round = completeness.gap && this.#runIfDue();
    const leftMs = round ? round.startMs + READ_WAIT_MS - clock.monotonicMs() : 0;
    if (!round || leftMs <= 0) return;
    using limit = deadline(leftMs, clock, signal);
    await untilAborted(round.done, limit.signal).catch(() => signal.throwIfAborted());
  }

  /** Wraps a reader so that it never shows profiles whose deletion was acknowledged. */
  guard(reader: Reader): Reader {
    return {
      read: async (signal, compute) => {
        if (this.#deps.completeness.gap) {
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

  /** Returns the round that is running, if any. */
  #runIfDue(): { readonly done: Promise<void>; readonly startMs: number } | undefined {
    const { clock, completeness, group, ownership } = this.#deps;
    const startMs = clock.monotonicMs();
    const retryMs = this.#failure?.term === group().term ? this.#failure.retryMs : 0;
    const isDue = ownership.isForeign || completeness.gap || completeness.leaseLeftMs <= RENEWAL_MS;
    const stop = this.#stop;
    if (!this.#round && isDue && startMs >= retryMs && stop && !stop.aborted) {
      const done = this.#tryRound(stop).finally(() => {
        this.#round = undefined;
      });
      this.#round = { done, startMs };
    }
    return this.#round;
  }

  async #tryRound(stop: AbortSignal): Promise<void> {
    const { clock, completeness, group, logger, ownership } = this.#deps;
    if (ownership.isForeign) {
      // If we get the bucket back, the other bucket owner will have changed it.
      this.#hasDeletions = this.#hasBlocks = false;
      this.#ledTerm = undefined;
      completeness.forget();
    }
    const { term, isLeader, leader } = group();
    if (ownership.problem !== undefined || leader === undefined) return;
    try {
      await (isLeader ? this.#lead(term, stop) : this.#follow(leader, stop));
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
    const { completeness, deletions, ownership, reader, rebuilds } = this.#deps;
    if (!(await ownership.confirm(stop)))
      throw new UnavailableError("the owner of the bucket cannot be confirmed");
    const isNewTerm = this.#ledTerm !== term;
    if (isNewTerm) {
      // A new leader may not have applied its whole log yet.
      await reader.read(stop, () => undefined);
      await deletions.restore(stop);
      this.#hasDeletions = true;
    }
    if (!rebuilds.isPending) completeness.trust(term, this.#hasBlocks ? Infinity : this.#filesMs);
    if (rebuilds.isPending || (!this.#hasBlocks && this.#filesMs > 0)) await rebuilds.catchUp(stop);
    this.#hasBlocks = true;
    // The second listing finds nothing new, unless a writer is still cut off from us.
    if (!(await this.#recoverLetters(stop))) await this.#recoverLetters(stop);
    await this.#saveProgressIfDue();
    this.#ledTerm = term;
    await this.#deps.onLead(isNewTerm, stop);
    await deletions.updateRecords(stop);
  }

  /** Returns whether the index has turned out to be complete. */
  async #recoverLetters(stop: AbortSignal): Promise<boolean> {
    const { clock, completeness, deadLetters } = this.#deps;
    const from = completeness.now();
    if (this.#deadLetterIntervalMs > 0 && (await deadLetters.recover(stop)) > 0) {
      this.#lastLetterMs = clock.monotonicMs();
      return false;
    }
    const intervalMs = this.#deadLetterIntervalMs || PROGRESS_INTERVAL_MS;
    const isVigilant = from.monotonicMs - this.#lastLetterMs < VIGILANCE_MS;
    completeness.noteComplete(from, Math.min(intervalMs, isVigilant ? RETRY_MS : Infinity) + RENEWAL_MS);
    return true;
  }

  async #follow(leader: string, stop: AbortSignal): Promise<void> {
    const { askLeader, completeness, reader } = this.#deps;
    const from = completeness.now();
    const { hasDeletions, gap, completeUntilMs, leaseLeftMs } = await askLeader(leader, stop);
    this.#hasDeletions ||= hasDeletions;
    // We must not claim more than this node's own log holds.
    await reader.read(stop, () => undefined);
    if (gap) return completeness.noteGap(from, () => gap);
    this.#hasBlocks = true;
    completeness.noteComplete(from, leaseLeftMs);
    completeness.completeUntilMs = completeUntilMs;
    await this.#saveProgressIfDue();
  }

  async #saveProgressIfDue(): Promise<void> {
    if (this.#deps.clock.monotonicMs() - this.#savedMs >= PROGRESS_INTERVAL_MS) await this.#saveProgress();
  }

  /** A failure is harmless, since an older time only makes us look further back. */
  async #saveProgress(): Promise<void> {
    const { clock, completeness, logger, progressFile } = this.#deps;
    try {
      await progressFile.write(completeness.completeUntilMs);
      if (this.#hasBlocks) this.#savedMs = clock.monotonicMs();
    } catch (error) {
      logger.debug("could not save until when the index is complete", { error });
    }
  }
}
