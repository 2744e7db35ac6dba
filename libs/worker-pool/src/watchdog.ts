import { StalledError } from "@hearth/errors";
import type { Clock } from "@hearth/runtime";

import type { RunningThread } from "./thread.ts";

export const CHECK_MS = 250;
/** While no thread has work, we look this rarely. A stall is then noticed up to this much later. */
const IDLE_CHECK_MS = 1_000;
/**
 * Work that waits forever uses no CPU time. So once its caller has aborted it, we go by elapsed
 * time too, and end the thread after this many times the limit.
 */
const ABANDONED_TIMEOUT_FACTOR = 2;

export type WatchedThread = Pick<RunningThread, "role" | "work" | "cpuMs" | "end">;

export interface WatchdogDeps {
  readonly clock: Pick<Clock, "sleep">;
  readonly threads: { readonly all: readonly WatchedThread[] };
}

/**
 * The time since a thread's last step (progress report). Each check adds `CHECK_MS` instead of
 * reading a clock, so that time in which the whole process was paused doesn't count.
 */
interface Stall {
  readonly steps: number;
  elapsedMs: number;
  abandonedMs: number;
  firstCpuMs?: number;
  usedCpuMs: number;
  isMeasuring: boolean;
}

/**
 * Ends threads that make no progress, whatever code they run. It goes by CPU time, so that a busy
 * machine or a slow bucket never makes healthy work look stuck.
 */
export class Watchdog {
  readonly #limitMs: number;
  readonly #deps: WatchdogDeps;
  #stalls = new Map<WatchedThread, Stall>();

  /** @param limitMs - the CPU time that a step may take, or 0 for no limit. */
  constructor(limitMs: number, deps: WatchdogDeps) {
    this.#limitMs = limitMs || Infinity;
    this.#deps = deps;
  }

  /** Returns the longest time for which a thread of each role has had work but made no step. */
  stalledMsByRole(): Map<string, number> {
    const byRole = new Map<string, number>();
    for (const [{ role }, { elapsedMs }] of this.#stalls)
      byRole.set(role, Math.max(elapsedMs, byRole.get(role) ?? 0));
    return byRole;
  }

  async watchUntil(stop: AbortSignal): Promise<never> {
    for (let pauseMs = CHECK_MS; ; pauseMs = this.#stalls.size > 0 ? CHECK_MS : IDLE_CHECK_MS) {
      await this.#deps.clock.sleep(pauseMs, stop);
      const before = this.#stalls;
      this.#stalls = new Map();
      for (const thread of this.#deps.threads.all) this.#check(thread, before.get(thread));
    }
  }

  #check(thread: WatchedThread, stall: Stall | undefined): void {
    const { work } = thread;
    if (work === undefined) return;
    const { steps, timeoutFactor, isAbandoned } = work;
    if (stall?.steps !== steps) {
      this.#stalls.set(thread, { steps, elapsedMs: 0, abandonedMs: 0, usedCpuMs: 0, isMeasuring: false });
      return;
    }
    this.#stalls.set(thread, stall);
    stall.elapsedMs += CHECK_MS;
    stall.abandonedMs = isAbandoned ? stall.abandonedMs + CHECK_MS : 0;
    const limitMs = this.#limitMs;
    if (stall.usedCpuMs >= limitMs * timeoutFactor || stall.abandonedMs >= limitMs * ABANDONED_TIMEOUT_FACTOR)
      void thread.end(new StalledError(limitMs));
    else if (!stall.isMeasuring) void measure(thread, stall);
  }
}

/**
 * Updates `usedCpuMs`. A thread responds only between calls of native code, which may take long, so
 * checks don't wait for this.
 */
async function measure(thread: WatchedThread, stall: Stall): Promise<void> {
  stall.isMeasuring = true;
  // The thread may be starting or ending.
  const cpuMs = await thread.cpuMs().catch(() => undefined);
  stall.isMeasuring = false;
  if (cpuMs === undefined) return;
  stall.firstCpuMs ??= cpuMs;
  stall.usedCpuMs = cpuMs - stall.firstCpuMs;
}
