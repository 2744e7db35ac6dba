import { readFileSync } from "node:fs";
import { availableParallelism, totalmem } from "node:os";
import { posix } from "node:path";

/** The memory and processors that the process may use. */
export interface ContainerLimits {
  /** It is infinite if there is no limit. */
  readonly memoryBytes: number;
  /** A whole number, at least 1. */
  readonly cpus: number;
}

const CGROUPS = "/sys/fs/cgroup";

export function readContainerLimits(): ContainerLimits {
  // Without a limit, Node reports 0 or a huge number.
  const memoryBytes = process.constrainedMemory();
  return {
    memoryBytes: memoryBytes > 0 && memoryBytes < totalmem() ? memoryBytes : Infinity,
    cpus: Math.min(availableParallelism(), Math.ceil(cpuQuota(textOf))),
  };
}

/**
 * Returns the lowest CPU quota of the process's cgroup and its ancestors, or infinity. Node also
 * considers the quota, but it overlooks some layouts of cgroup v1.
 *
 * @param read - returns the text of a file, or an empty string if there is none.
 */
export function cpuQuota(read: (path: string) => string): number {
  const membership = read("/proc/self/cgroup");
  const v1 = /^\d+:(?=(?:\w+,)*cpu[,:])[\w,]+:(\/.*)$/mu.exec(membership)?.[1];
  const quotaIn = (group: string): number => {
    const [quota, period] =
      v1 === undefined
        ? read(posix.join(CGROUPS, group, "cpu.max")).split(" ")
        : ["quota", "period"].map((name) => read(posix.join(CGROUPS, "cpu", group, `cpu.cfs_${name}_us`)));
    const cpus = Number(quota) / Number(period);
    // A container often sees its own cgroup as the root, so we go all the way up.
    return Math.min(cpus > 0 ? cpus : Infinity, group === "/" ? Infinity : quotaIn(posix.dirname(group)));
  };
  return quotaIn(v1 ?? /^0::(\/.*)$/mu.exec(membership)?.[1] ?? "/");
}

function textOf(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return "";
  }
}
