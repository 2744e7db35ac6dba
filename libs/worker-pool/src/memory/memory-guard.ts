/**
 * Budgets count what requests and caches hold, but not garbage or the working memory of a task. The
 * guard is the last line of defense: it watches what the process really uses, and acts before the
 * kernel would kill it.
 */
import { MemoryLimitError } from "@hearth/errors";
import type { Clock } from "@hearth/runtime";
import type { RunningThread, ThreadWork } from "../running-threads.ts";
import type { ProcessMemory } from "./process-memory.ts";

/** The share of the limit from which threads drop their caches and collect their garbage. */
const SHED_SHARE = 0.75;
/** The share from which the process takes on less work. */
const SHORT_SHARE = 0.85;
/** The share from which the largest thread is ended. */
const CRITICAL_SHARE = 0.9;
/** The share from which a thread is ended in any case. */
export const FINAL_SHARE = 0.94;
/** With less room left, there is no time to end large threads in turn, so all are ended at once. */
const URGENT_ROOM_BYTES = 64 * 2 ** 20;

/** A thread can fill about 25 MB of new memory in this time. */
const CHECK_MS = 25;
/** Most threads exit and free their memory within this time. */
const EXIT_MS = 75;
/** Below half of the limit, checks can be rarer, which saves an idle process some CPU time. */
const RELAXED_CHECK_MS = 100;
/**
 * Shedding takes most of a second of CPU time, and makes V8 compile code again. A small process may
 * live just above `SHED_SHARE` for good, so it sheds often only while it is really short.
 */
const SHED_INTERVAL_MS = 60_000;
const SHORT_SHED_INTERVAL_MS = 2_000;
/** A shortage lasts this long after its cause, or all that has waited would start at each dip. */
const SHORTAGE_MS = 3_000;
/** Ending a smaller thread would not help, since its successor needs nearly as much. */
const MIN_ENDED_BYTES = 48 * 2 ** 20;
/**
 * Owners share threads, so work is blamed only if its owner has added this much. Other work runs
 * again in a new thread, where it inherits nothing.
 */
const MIN_BLAMED_GROWTH_BYTES = 32 * 2 ** 20;
/** Work with less input has probably only inherited the garbage of earlier work. */
const SMALL_INPUT_BYTES = 512 * 1024;

export type GuardAction = "shed" | "end_thread";

export type GuardedThread = Pick<RunningThread, "work" | "sizeBytes" | "end">;

export interface MemoryGuardDeps {
  readonly clock: Clock;
  readonly memory: ProcessMemory;
  readonly threads: { readonly all: readonly GuardedThread[] };
  readonly onAction: (action: GuardAction) => void;
}

interface ReportedSize {
  readonly sizeBytes: number;
  /** The thread was doing this work when it reported its size. */
  readonly work: ThreadWork | undefined;
}

export class MemoryGuard {
  readonly #limitBytes: number;
  readonly #deps: MemoryGuardDeps;
  /** The last size that each thread has reported. A busy machine can delay its answer. */
  readonly #sizes = new WeakMap<GuardedThread, ReportedSize>();
  /** The step of small work that the previous check has let go on. */
  #spared: { readonly thread: GuardedThread; readonly steps: number } | undefined;
  #usedBytes = 0;
  #shedMs = -Infinity;
  #shortUntilMs = -Infinity;

  constructor(limitBytes: number, deps: MemoryGuardDeps) {
    this.#limitBytes = limitBytes;
    this.#deps = deps;
  }

  /** Whether work that can wait should wait. */
  get isShort(): boolean {
    return this.#deps.clock.monotonicMs() < this.#shortUntilMs;
  }

  /** Returns the error for work that is refused because memory is short. */
  refusal(): MemoryLimitError {
    return new MemoryLimitError({ usedBytes: this.#usedBytes, limitBytes: this.#limitBytes });
  }

  async watchUntil(stop: AbortSignal): Promise<void> {
    while (!stop.aborted) {
      await this.check();
      await this.#deps.clock.sleep(
        this.#usedBytes < this.#limitBytes / 2 ? RELAXED_CHECK_MS : CHECK_MS,
        stop,
      );
    }
  }

  /** Measures the memory once, and acts on it. */
  async check(): Promise<void> {
    const { clock, memory, onAction } = this.#deps;
    memory.tidy();
    this.#usedBytes = memory.usedBytes();
    if (this.#usedBytes >= this.#limitBytes * SHORT_SHARE)
      this.#shortUntilMs = clock.monotonicMs() + SHORTAGE_MS;
    if (this.#usedBytes >= this.#limitBytes * CRITICAL_SHARE) await this.#endThreads();
    if (this.#usedBytes < this.#limitBytes * SHED_SHARE) return;
    const intervalMs = this.isShort ? SHORT_SHED_INTERVAL_MS : SHED_INTERVAL_MS;
    if (clock.monotonicMs() - this.#shedMs < intervalMs) return;
    this.#shedMs = clock.monotonicMs();
    onAction("shed");
    memory.shed();
  }

  async #endThreads(): Promise<void> {
    const { clock, onAction } = this.#deps;
    const sizes = await this.#measureThreads();
    const use = { usedBytes: this.#usedBytes, limitBytes: this.#limitBytes };
    const exits = this.#chooseThreads(sizes).map((thread) => {
      onAction("end_thread");
      const { work } = thread;
      const growthBytes = work ? work.earlierGrowthBytes + sizes.get(thread)! - work.inheritedBytes : 0;
      const blamesOwner = growthBytes >= MIN_BLAMED_GROWTH_BYTES;
      return thread.end(new MemoryLimitError(use, "too_large"), { blamesOwner });
    });
    // Native code delays an exit, and the other threads must not grow unwatched meanwhile.
    if (exits.length > 0) await Promise.race([Promise.all(exits), clock.sleep(EXIT_MS)]);
  }

  #chooseThreads(sizes: ReadonlyMap<GuardedThread, number>): GuardedThread[] {
    // Threads that are starting, or have been ended already, have endless patience.
    const bySize = [...sizes.keys()]
      .filter(({ work }) => work?.patience !== Infinity)
      .sort((a, b) => sizes.get(b)! - sizes.get(a)!);
    const large = bySize.filter((thread) => sizes.get(thread)! >= MIN_ENDED_BYTES);
    if (this.#usedBytes < this.#limitBytes * FINAL_SHARE)
      return large.slice(0, 1).filter((thread) => !this.#spares(thread));
    const isUrgent = this.#limitBytes - this.#usedBytes < URGENT_ROOM_BYTES;
    if (large.length > 0) return isUrgent ? large : large.slice(0, 1);
    // A thread that has never answered may have any size. The others all free about as much, and
    // ending an idle one fails nobody's work.
    const chosen =
      bySize.find((thread) => !this.#sizes.has(thread)) ??
      bySize.find(({ work }) => work === undefined) ??
      bySize[0];
    return chosen === undefined ? [] : [chosen];
  }

  /**
   * Returns the size of each thread. One that is decompressing grows fastest of all, and cannot
   * answer meanwhile. So a silent thread counts with its latest size, plus the input of its step.
   */
  async #measureThreads(): Promise<Map<GuardedThread, number>> {
    const { clock, threads } = this.#deps;
    const silent = new Set(threads.all);
    const measuring = threads.all.map(async (thread) => {
      const sizeBytes = await thread.sizeBytes();
      this.#sizes.set(thread, { sizeBytes, work: thread.work });
      silent.delete(thread);
    });
    await Promise.race([Promise.all(measuring), clock.sleep(CHECK_MS)]);
    const estimate = (thread: GuardedThread): number => {
      const { work } = thread;
      const reported = this.#sizes.get(thread);
      if (!silent.has(thread) || work === undefined) return reported?.sizeBytes ?? 0;
      // A report from before this work may be minutes old.
      const isOfThisWork = reported?.work?.inheritedBytes === work.inheritedBytes;
      return (isOfThisWork ? reported.sizeBytes : work.inheritedBytes) + work.stepBytes;
    };
    return new Map(threads.all.map((thread) => [thread, estimate(thread)]));
  }

  /** Gives small work until the next check to finish its step. */
  #spares(thread: GuardedThread): boolean {
    const { work } = thread;
    if (work === undefined || work.inputBytes >= SMALL_INPUT_BYTES) return false;
    if (this.#spared?.thread === thread && this.#spared.steps === work.steps) return false;
    this.#spared = { thread, steps: work.steps };
    return true;
  }
}
