/*
 * A process that gets a tenth of a core needs ten times as long for everything, including noticing
 * that the disk has responded. Time limits would then blame storage and peers for our own slowness.
 * So we measure the time in which the process had work to do but could not run, and `deadline`
 * leaves that time out. Waiting for a disk or a peer is not a stall, since the process is idle.
 *
 * There are two signs of a stall. A timer fires late if the process was paused or throttled, or if
 * its event loop was busy. That says nothing about worker threads, so we also ask Linux how long
 * each thread has waited for a processor.
 *
 * A server with steady pushes always has a deadline pending, and looking closely all the time would
 * cost it a hundredth of a core. So we look less and less often for as long as we find no stall.
 */
import { readdirSync, readFileSync } from "node:fs";

/** Measures the time in which a process could not run. */
export interface Stalls {
  /** Measures stalls until the result is disposed. */
  watch(): Disposable;
  /** Returns the monotonic time minus the stalls that were measured so far. */
  runningMs(): number;
}

export interface StallMeterDeps {
  readonly monotonicMs: () => number;
  /** Starts a timer that does not keep the process alive. */
  readonly after: (ms: number, callback: () => void) => void;
  /** Returns the total time that each thread has waited for a processor, keyed by thread ID. */
  readonly threadWaitsMs: () => ReadonlyMap<string, number>;
}

/** This is well below the 100 ms for which a container's CPU limit pauses a process at a time. */
const TICK_MS = 20;
/** Ticks slow down to this interval. A multiple of 100 ms could always miss those pauses. */
const MAX_TICK_MS = 130;
const SLOWDOWN = 1.2;
/** A tick that is this late is a sign of more stalls to come. */
const LATE_TICK_MS = 15;
/** Timers are this imprecise even on an idle machine. */
const TOLERANCE_MS = 2;
/** The threads are inspected this rarely, because that takes a file read for each of them. */
const WINDOW_MS = 250;
const MAX_WINDOW_MS = 1000;
/** If a thread has waited for this fraction of a window, we go back to the shortest window. */
const STALLED_FRACTION = 0.2;

export class StallMeter implements Stalls {
  readonly #deps: StallMeterDeps;
  #watcherCount = 0;
  #totalMs = 0;
  /** The time at which the next tick should fire, or Infinity if the meter is off. */
  #dueMs = Infinity;
  #tickMs = TICK_MS;
  #windowMs = WINDOW_MS;
  /** The state at the start of the current window. The first window has no thread waits. */
  #window = { startMs: 0, totalMs: 0, waitsMs: undefined as ReadonlyMap<string, number> | undefined };

  constructor(deps: StallMeterDeps) {
    this.#deps = deps;
  }

  watch(): Disposable {
    this.#watcherCount++;
    if (this.#dueMs === Infinity) {
      this.#window = { startMs: this.#deps.monotonicMs(), totalMs: this.#totalMs, waitsMs: undefined };
      this.#tickMs = TICK_MS;
      this.#windowMs = WINDOW_MS;
      this.#schedule();
    }
    return { [Symbol.dispose]: () => void this.#watcherCount-- };
  }

  runningMs(): number {
    const nowMs = this.#deps.monotonicMs();
    return nowMs - this.#totalAt(nowMs);
  }

  #totalAt(nowMs: number): number {
    // After a pause, other timers may fire before ours, so an overdue tick already counts.
    return this.#totalMs + Math.max(0, nowMs - this.#dueMs - TOLERANCE_MS);
  }

  #schedule(): void {
    this.#dueMs = this.#deps.monotonicMs() + this.#tickMs;
    this.#deps.after(this.#tickMs, () => this.#tick());
  }

  #tick(): void {
    const nowMs = this.#deps.monotonicMs();
    const isCalm = nowMs - this.#dueMs < LATE_TICK_MS;
    this.#tickMs = isCalm ? Math.min(Math.round(this.#tickMs * SLOWDOWN), MAX_TICK_MS) : TICK_MS;
    this.#totalMs = this.#totalAt(nowMs);
    this.#dueMs = Infinity;
    if (this.#watcherCount === 0) return;
    this.#schedule();
    if (nowMs - this.#window.startMs >= this.#windowMs) this.#closeWindow(nowMs);
  }

  #closeWindow(nowMs: number): void {
    const { startMs, totalMs, waitsMs: before } = this.#window;
    const waitsMs = this.#deps.threadWaitsMs();
    let longestMs = 0;
    if (before !== undefined)
      for (const [thread, ms] of waitsMs) longestMs = Math.max(longestMs, ms - (before.get(thread) ?? 0));
    // Late ticks and waiting threads are signs of the same stall, so we take the larger of the two.
    this.#totalMs = Math.max(this.#totalMs, totalMs + Math.min(longestMs, nowMs - startMs));
    this.#window = { startMs: nowMs, totalMs: this.#totalMs, waitsMs };
    const isCalm = before !== undefined && longestMs < STALLED_FRACTION * (nowMs - startMs);
    this.#windowMs = isCalm ? Math.min(2 * this.#windowMs, MAX_WINDOW_MS) : WINDOW_MS;
  }
}

export const systemStalls: Stalls = new StallMeter({
  monotonicMs: () => performance.now(),
  after: (ms, callback) => void setTimeout(callback, ms).unref(),
  threadWaitsMs,
});

function threadWaitsMs(): Map<string, number> {
  const waitsMs = new Map<string, number>();
  for (const thread of readOr(() => readdirSync("/proc/self/task"), [])) {
    const fields = readOr(() => readFileSync(`/proc/self/task/${thread}/schedstat`, "utf8"), "").split(" ");
    waitsMs.set(thread, Number(fields[1] ?? 0) / 1e6);
  }
  return waitsMs;
}

/** These files exist only on Linux, and a thread may end while we read them. */
function readOr<T>(read: () => T, fallback: T): T {
  try {
    return read();
  } catch {
    return fallback;
  }
}
