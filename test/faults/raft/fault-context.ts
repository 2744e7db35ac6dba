import type { Random } from "@hearth/runtime";

import type { Load } from "./load.ts";
import type { RaftCluster } from "./raft-cluster.ts";

/** The dependencies passed to each fault injector. */
export interface FaultContext {
  readonly cluster: RaftCluster;
  /** The clients that keep reading and writing while the fault is active. */
  readonly load: Load;
  readonly random: Random;
}

export function pick<T>(values: readonly T[], random: Random): T {
  return values[Math.floor(random.next() * values.length)]!;
}
