import { HOUR_MS } from "@hearth/runtime/time-units";
import { Violation } from "../../libs/raft-node/test/simulation/violation.ts";
import { Pipeline } from "./pipeline.ts";
import type { Seen } from "./seen.ts";
import { drawSwarm, type Swarm } from "./swarm.ts";
import { operate } from "./operations/operator.ts";
import { operateWithSizeLimit } from "./operations/size-limit.ts";

export interface SeedOutcome {
  readonly seed: number;
  readonly swarm: Swarm;
  readonly events: number;
  readonly commands: number;
  /** Number of acknowledged segments. */
  readonly segments: number;
  readonly seen: Seen;
  readonly lines: readonly string[];
  readonly violation: { invariant: string; message: string; atMs: number } | undefined;
}

export interface SeedOptions {
  /** Runs only one half. Alone, the second makes the same choices, but gives rollups other IDs. */
  readonly half?: "first" | "second" | undefined;
  /** The parameters for the run. By default, they are generated randomly from the seed. */
  readonly swarm?: Swarm;
  /** Whether to record a trace of the run. Only the most recent lines are kept. */
  readonly isTraced?: boolean;
}

/**
 * The time allowed for the pipeline to finish its work after the faults stop. This is enough even
 * for a single worker that runs one job at a time and polls every five minutes.
 */
const SETTLED_WITHIN_MS = 24 * HOUR_MS;
/**
 * How many events to process between checks for completion. An idle system produces events in a
 * repeating cycle, so we use a prime to avoid always checking at the same point in that cycle.
 */
const LOOK_EVERY_EVENTS = 31;

/**
 * Runs the simulation for one seed. It first injects faults for several simulated hours, checking
 * the invariants as it goes. It then stops the faults and requires all remaining work to complete.
 * Finally, an operator has days of mishaps with another server (see `operations/`).
 * The same seed always reproduces the same run.
 */
export async function runSeed(seed: number, options: SeedOptions = {}): Promise<SeedOutcome> {
  const swarm = options.swarm ?? drawSwarm(seed);
  const pipeline = new Pipeline(seed, swarm);
  const { ledger, log, world } = pipeline;
  if (options.isTraced) world.lines = [];
  let events = 0;
  let violation: SeedOutcome["violation"];
  try {
    if (options.half !== "second") {
      while (world.queue.nowMs < swarm.hours * HOUR_MS && world.queue.step()) events++;
      pipeline.calm();
      events += settle(pipeline);
      pipeline.checkEnd();
    }
    if (options.half !== "first") {
      await operate(world);
      await operateWithSizeLimit(world);
    }
  } catch (error) {
    violation = described(error as Error, world.queue.nowMs);
  }
  return {
    seed,
    swarm,
    events,
    commands: log.entries.length,
    segments: ledger.acknowledged.size,
    seen: world.seen,
    lines: world.lines ?? [],
    violation,
  };
}

/**
 * Runs the simulation until all work has finished, and throws if that takes too long (invariant
 * P7).
 *
 * @returns the number of events processed.
 */
function settle(pipeline: Pipeline): number {
  const { queue } = pipeline.world;
  const startMs = queue.nowMs;
  for (let events = 1; queue.step(); events++) {
    if (events % LOOK_EVERY_EVENTS !== 0) continue;
    const problem = pipeline.unsettled();
    if (problem === undefined) return events;
    if (queue.nowMs - startMs > SETTLED_WITHIN_MS) throw new Violation("P7", `not finished: ${problem}`);
  }
  throw new Violation("P7", "there are no more events");
}

function described(error: Error, atMs: number): NonNullable<SeedOutcome["violation"]> {
  const { message, stack } = error;
  if (error instanceof Violation) return { invariant: error.invariant, message, atMs };
  return { invariant: "error", message: stack ?? message, atMs };
}
