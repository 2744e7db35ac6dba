import { readdirSync, readFileSync, writeFileSync } from "node:fs";

import { sum } from "./statistics.ts";

/** Returns the CPU time that all threads of a process have used. This only works on Linux. */
export function cpuSecondsOf(pid: number): number {
  const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return (Number(fields[11]) + Number(fields[12])) / 100;
}

/**
 * Returns a function that gives the milliseconds of CPU time that a process has used since this
 * call. It is finer than {@link cpuSecondsOf}, which counts in steps of 10 ms, but misses threads
 * that have ended. This only works on Linux.
 */
export function startCpuTimer(pid: number): () => number {
  const before = cpuMsByThread(pid);
  return () => sum(Array.from(cpuMsByThread(pid), ([id, ms]) => ms - (before.get(id) ?? 0)));
}

/** Returns the memory that a process has resident, in MiB. This only works on Linux. */
export function residentMibOf(pid: number): number {
  return Number(/VmRSS:\s*(\d+)/u.exec(readFileSync(`/proc/${pid}/status`, "utf8"))![1]) / 1024;
}

/** Returns the most memory that a process has had resident, in MiB. This only works on Linux. */
export function peakMibOf(pid: number): number {
  return Number(/VmHWM:\s*(\d+)/u.exec(readFileSync(`/proc/${pid}/status`, "utf8"))![1]) / 1024;
}

/** Lowers {@link peakMibOf} to the memory that the process has now. */
export function resetPeakOf(pid: number): void {
  writeFileSync(`/proc/${pid}/clear_refs`, "5");
}

function cpuMsByThread(pid: number): Map<string, number> {
  const times = new Map<string, number>();
  for (const id of readdirSync(`/proc/${pid}/task`)) {
    try {
      times.set(id, Number.parseInt(readFileSync(`/proc/${pid}/task/${id}/schedstat`, "utf8"), 10) / 1e6);
    } catch {
      // The thread has ended since we listed it.
    }
  }
  return times;
}
