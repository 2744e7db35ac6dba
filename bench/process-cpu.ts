import { readFileSync, writeFileSync } from "node:fs";

/** Returns the CPU time that all threads of a process have used. This only works on Linux. */
export function cpuSecondsOf(pid: number): number {
  const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return (Number(fields[11]) + Number(fields[12])) / 100;
}

/** Returns the most memory that a process has had resident, in MiB. This only works on Linux. */
export function peakMibOf(pid: number): number {
  return Number(/VmHWM:\s*(\d+)/u.exec(readFileSync(`/proc/${pid}/status`, "utf8"))![1]) / 1024;
}

/** Lowers {@link peakMibOf} to the memory that the process has now. */
export function resetPeakOf(pid: number): void {
  writeFileSync(`/proc/${pid}/clear_refs`, "5");
}
