import { systemClock } from "@hearth/runtime";

import { pick, type FaultContext } from "./fault-context.ts";
import type { CutKind } from "./partition.ts";

const KINDS: readonly CutKind[] = ["refused", "silent"];
/** How many writes must succeed during a network partition before the partition is healed. */
const PROGRESS = 20;
const MAX_LONGER_MS = 2_000;

/**
 * Temporarily cuts the leader off from its peers. Clients can still reach it, which tests that an
 * isolated leader does not serve stale reads.
 */
export async function isolateLeader(context: FaultContext, way: "both" | "in" | "out"): Promise<void> {
  const { cluster, random } = context;
  cluster.isolate(await cluster.leader(), pick(KINDS, random), way);
  await healAfterProgress(context);
}

/** Temporarily cuts the link between two random nodes. Both can still reach the third node. */
export async function cutPair(context: FaultContext): Promise<void> {
  const { cluster, random } = context;
  const outside = pick(cluster.members, random);
  const [one, other] = cluster.members.filter((slot) => slot !== outside);
  const kind = pick(KINDS, random);
  cluster.cut(one!, other!, kind);
  cluster.cut(other!, one!, kind);
  await healAfterProgress(context);
}

async function healAfterProgress({ cluster, load, random }: FaultContext): Promise<void> {
  try {
    await load.untilAcknowledged(PROGRESS);
    await systemClock.sleep(random.next() * MAX_LONGER_MS);
  } finally {
    cluster.heal();
  }
}
