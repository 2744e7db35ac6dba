import { runSeed, type SeedOutcome } from "./run-seed.ts";
import { FAULT_KINDS, RATES, type Swarm } from "./swarm.ts";

/**
 * Simplifies a failing run by disabling one kind of fault at a time. A fault stays disabled if the
 * run still violates the same invariant without it. Each component has its own random number
 * stream, so disabling a fault leaves most of the other events unchanged.
 */
export async function shrink(outcome: SeedOutcome): Promise<SeedOutcome> {
  let smallest = outcome;
  for (let hasShrunk = true; hasShrunk;) {
    hasShrunk = false;
    for (const swarm of calmer(smallest.swarm)) {
      const tried = await runSeed(outcome.seed, { swarm, isTraced: true });
      if (tried.violation?.invariant !== outcome.violation?.invariant) continue;
      smallest = tried;
      hasShrunk = true;
      break;
    }
  }
  return smallest;
}

function calmer(swarm: Swarm): Swarm[] {
  const faults = FAULT_KINDS.filter((kind) => swarm.faults[kind] > 0).map((kind) => ({
    ...swarm,
    faults: { ...swarm.faults, [kind]: 0 },
  }));
  const rates = RATES.filter((rate) => swarm[rate] > 0).map((rate) => ({ ...swarm, [rate]: 0 }));
  const counts = (["writers", "workers", "nodes", "shards"] as const)
    .filter((count) => swarm[count] > 1)
    .map((count) => ({ ...swarm, [count]: 1 }));
  return [...faults, ...rates, ...counts];
}
