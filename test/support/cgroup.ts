import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const ROOT = "/sys/fs/cgroup";

const FILES = {
  v1: {
    limit: "memory.limit_in_bytes",
    swap: "memory.swappiness",
    peak: "memory.max_usage_in_bytes",
    events: "memory.oom_control",
  },
  v2: { limit: "memory.max", swap: "memory.swap.max", peak: "memory.peak", events: "memory.events" },
} as const;

export interface MemoryCgroup extends Disposable {
  /** A command that joins the cgroup, and then runs its arguments. */
  readonly launcher: readonly string[];
  /** The most memory so far, including the page cache. It is 0 if the kernel doesn't record it. */
  peakBytes(): number;
  /** The number of processes that the kernel has killed for lack of memory. */
  killCount(): number;
}

/**
 * Creates a cgroup without swap, as a container has. Its processes must end before it is disposed.
 *
 * @throws unless this process runs as root on Linux.
 */
export function createMemoryCgroup(name: string, limitBytes: number): MemoryCgroup {
  const ownV1 = /^\d+:memory:(.*)$/mu.exec(readFileSync("/proc/self/cgroup", "utf8"))?.[1];
  const files = ownV1 === undefined ? FILES.v2 : FILES.v1;
  // In version 2, a cgroup with processes cannot limit its children, so ours cannot be the parent.
  const parent = ownV1 === undefined ? ROOT : join(ROOT, "memory", ownV1);
  const path = join(parent, `hearth-${name}-${process.pid}`);
  const read = (file: string): string =>
    existsSync(join(path, file)) ? readFileSync(join(path, file), "utf8") : "";
  mkdirSync(path);
  writeFileSync(join(path, files.limit), String(limitBytes));
  if (read(files.swap) !== "") writeFileSync(join(path, files.swap), "0");
  return {
    launcher: ["sh", "-c", 'echo $$ > "$0" && exec "$@"', join(path, "cgroup.procs")],
    peakBytes: () => Number(read(files.peak)),
    killCount: () => Number(/^oom_kill (\d+)/mu.exec(read(files.events))?.[1] ?? 0),
    [Symbol.dispose]: () => rmdirSync(path),
  };
}
