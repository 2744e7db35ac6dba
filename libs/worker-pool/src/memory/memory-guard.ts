/**
 * Budgets count what requests and caches hold, but not garbage or the working memory of a task. The
 * guard is the last line of defense: it watches what the process really uses, and acts before the
 * kernel would kill it.
 */
import { MemoryLimitError } from "@hearth/errors";
import type { Clock } from "@hearth/runtime";
import type { RunningThread } from "../running-threads.ts";
import type { ProcessMemory } from "./process-memory.ts";

/** The share of the limit from which threads drop their caches and collect their garbage. */
const SHED_SHARE = 0.75;
/** The share from which the process takes on less work. */
const SHORT_SHARE = 0.85;
/** The share from which the largest thread is ended. */
const CRITICAL_SHARE = 0.92;

/** A thread can fill about 25 MB of new memory in this time. */
const CHECK_MS = 25;
/** Below half of the limit, checks can be rarer, which saves an idle process some CPU time. */
const RELAXED_CHECK_MS = 100;
/**
 * Shedding takes most of a second of CPU time, and makes V8 compile code again. A small process may
 * live just above `SHED_SHARE` for good, so it sheds often only while it is really short.
 */
const SHED_INTERVAL_MS = 60_000;
const SHORT_SHED_INTERVAL_MS = 2_000;
/** Ending a smaller thread would not help, since its successor needs nearly as much. */
const MIN_ENDED_BYTES = 32 * 2 ** 20;

export type GuardAction = "shed" | "end_thread";

export type GuardedThread = Pick<RunningThread, "sizeBytes" | "end">;

export interface MemoryGuardDeps {
  readonly clock: Clock;
  readonly memory: ProcessMemory;
  readonly threads: { readonly all: readonly GuardedThread[] };
  readonly onAction: (action: GuardAction) => void;
}

export class MemoryGuard {
  readonly #limitBytes: number;
  readonly #deps: MemoryGuardDeps;
  #usedBytes = 0;
  #shedMs = -Infinity;

  constructor(limitBytes: number, deps: MemoryGuardDeps) {
    this.#limitBytes = limitBytes;
    this.#deps = deps;
  }

  /** Whether work that can wait should wait. */
  get isShort(): boolean {
    return this.#usedBytes >= this.#limitBytes * SHORT_SHARE;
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
    if (this.#usedBytes >= this.#limitBytes * CRITICAL_SHARE) await this.#endLargestThread();
    if (this.#usedBytes < this.#limitBytes * SHED_SHARE) return;
    const intervalMs = this.isShort ? SHORT_SHED_INTERVAL_MS : SHED_INTERVAL_MS;
    if (clock.monotonicMs() - this.#shedMs < intervalMs) return;
    this.#shedMs = clock.monotonicMs();
    onAction("shed");
    memory.shed();
  }

  async #endLargestThread(): Promise<void> {
    const { clock, threads, onAction } = this.#deps;
    // A thread that does not answer is ended only if no other one is large.
    const late = clock.sleep(CHECK_MS).then(() => MIN_ENDED_BYTES);
    const measure = async (thread: GuardedThread) => ({
      thread,
      sizeBytes: await Promise.race([thread.sizeBytes(), late]),
    });
    const measured = await Promise.all(threads.all.map(measure));
    const [largest] = measured.toSorted((a, b) => b.sizeBytes - a.sizeBytes);
    if (largest === undefined || largest.sizeBytes < MIN_ENDED_BYTES) return;
    onAction("end_thread");
    const use = { usedBytes: this.#usedBytes, limitBytes: this.#limitBytes };
    await largest.thread.end(new MemoryLimitError(use, "too_large"));
  }
}
