import { encodePlanTiers } from "../../services/metastore/src/state/command-codec.ts";
import type { MetastoreState } from "../../services/metastore/src/state/metastore-state.ts";
import { dueTierJobs } from "../../services/metastore/src/compaction/due-tier-jobs.ts";
import {
  BACKLOG_INTERVAL_MS,
  gatherRuleOf,
  tierCutoffsOf,
} from "../../services/metastore/src/leader/tier-planner.ts";
import type { TierPlan } from "../../services/metastore/src/compaction/tier-plan.ts";
import type { MetaNode } from "./node.ts";
import type { ReplicatedLog } from "./replicated-log.ts";
import { wait, type Steps } from "./steps.ts";
import type { Swarm } from "./swarm.ts";
import type { World } from "./world.ts";

/**
 * Simulates the production `planTiers` task, in which the leader periodically creates tier jobs.
 */
export class TierPlanner {
  readonly #world: World;
  readonly #log: ReplicatedLog;

  constructor(world: World, log: ReplicatedLog) {
    this.#world = world;
    this.#log = log;
  }

  *planUntilCrash(node: MetaNode): Steps<void> {
    const { queue, streams, swarm } = this.#world;
    const { planIntervalMs } = swarm.tiers;
    let pauseMs = planIntervalMs;
    for (;;) {
      yield* wait<void>((resume) => queue.after(pauseMs, resume));
      pauseMs = planIntervalMs;
      if (this.#log.leader !== node) continue;
      const plan = tierPlanOf(node.state, swarm);
      const isDone = !plan || isPlanned(node.state, plan);
      if (!isDone) pauseMs = Math.min(planIntervalMs, BACKLOG_INTERVAL_MS);
      // Occasionally propose a plan even though its jobs already exist. This mimics a new leader
      // that has not yet applied its predecessor's plan.
      if (!plan || (isDone && !streams.tiers.chance(0.2))) continue;
      yield* this.#log.propose(node, { type: "tiers" }, (envelope) => encodePlanTiers(plan, envelope));
    }
  }
}

/** Returns the tier plan for the current log time, or undefined if there is nothing to plan. */
export function tierPlanOf(state: MetastoreState, { tiers }: Swarm): TierPlan | undefined {
  const { settleMs, maxJobs, maxBlocks, maxBytes } = tiers;
  const times = { nowMs: state.lastStampMs, settleMs };
  const tierAgesMsOf = (tenant: string) => tiers.ages[tenant] ?? {};
  const cutoffs = tierCutoffsOf(state.index.tenants(), { ...times, tierAgesMsOf });
  const gather = tiers.gather && gatherRuleOf(times, tiers.gather);
  if (cutoffs.length === 0 && !gather && tiers.largeTenants.length === 0) return undefined;
  const summariesBeforeMs = state.lastStampMs - settleMs;
  return { cutoffs, maxJobs, maxBlocks, maxBytes, summariesBeforeMs, ...(gather && { gather }) };
}

/** Returns whether every job required by `plan` has already been created. */
export function isPlanned({ index, compaction }: MetastoreState, plan: TierPlan): boolean {
  const { jobs, notes } = compaction;
  const { due, isComplete } = dueTierJobs({ index, jobs, notes }, plan);
  return isComplete && due.length + compaction.days.endedBy(plan.summariesBeforeMs ?? 0).length === 0;
}
