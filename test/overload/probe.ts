/**
 * This probe is preloaded into a server process. It reports how long the main thread's event loop
 * is blocked, and how much memory the process uses.
 *
 * We measure the thread's CPU time rather than wall-clock time. On a busy machine, other processes
 * can delay the event loop, but they do not add to its CPU time.
 */
import { appendFileSync } from "node:fs";
import { isMainThread } from "node:worker_threads";

/** The file that reports are appended to, as one JSON object per line. */
const reportPath = process.env["OVERLOAD_REPORTS"];

/**
 * An event loop turn is always reported if it uses at least this much CPU time. Shorter turns are
 * reported only occasionally (see `QUIET_TURNS`).
 */
const REPORTED_MS = 5;
const QUIET_TURNS = 20;

export interface ProbeReport {
  /** When the event loop turn ended, in Unix milliseconds. */
  readonly atMs: number;
  /** CPU time that the main thread spent in one turn of the event loop. */
  readonly computedMs: number;
  readonly residentBytes: number;
  /** The CPU time that {@link referenceWork} takes on this machine. */
  readonly referenceMs: number;
}

function cpuTimeMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}

/**
 * Performs a fixed amount of work that takes about 50 ms on a typical server. Its duration serves
 * as a baseline, which makes measurements comparable across machines.
 */
function referenceWork(): number {
  let hash = 1;
  for (let i = 0; i < 37_000_000; i++) hash = Math.imul(hash ^ i, 0x01000193);
  return hash;
}

function measureReference(): number {
  const runs = Array.from({ length: 3 }, () => {
    const before = cpuTimeMs();
    referenceWork();
    return cpuTimeMs() - before;
  });
  return Math.min(...runs);
}

function watch(path: string): void {
  const referenceMs = measureReference();
  let before = cpuTimeMs();
  let quietTurns = 0;
  const timer = setInterval(() => {
    const turnMs = cpuTimeMs() - before;
    if (turnMs >= REPORTED_MS || ++quietTurns >= QUIET_TURNS) {
      const residentBytes = process.memoryUsage.rss();
      const report: ProbeReport = { atMs: Date.now(), computedMs: turnMs, residentBytes, referenceMs };
      appendFileSync(path, `${JSON.stringify(report)}\n`);
      quietTurns = 0;
    }
    before = cpuTimeMs();
  }, 1);
  timer.unref();
}

// Worker threads also preload this file, but we only want to monitor the main thread.
if (isMainThread && reportPath !== undefined) watch(reportPath);
