import type { MetastoreState } from "../../services/metastore/src/state/metastore-state.ts";
import {
  BACKLOG_INTERVAL_MS,
  gatherRuleOf,
  tierCutoffsOf,
} from "../../services/metastore/src/leader/tier-planner.ts";
import type { MetaNode } from "./node.ts";
import type { ReplicatedLog } from "./replicated-log.ts";
import { wait, type Steps } from "./steps.ts";
import type { Swarm } from "./swarm.ts";
import type { World } from "./world.ts";
import { dueTierJobs, planTierJobs } from "../../services/metastore/src/planning/due-tier-jobs.ts";
import type { Rule } from "../../services/metastore/src/leader/retention/cutoffs.ts";
import { encodeDecisions } from "../../services/metastore/src/state/command-codec.ts";
import { planDaySummaries } from "../../services/metastore/src/planning/due-days.ts";
import type { TierPlan } from "../../services/metastore/src/compaction/tier-plan.ts";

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
    const { queue, swarm } = this.#world;
    const { planIntervalMs } = swarm.tiers;
    let pauseMs = planIntervalMs;
    for (;;) {
      yield* wait<void>((resume) => queue.after(pauseMs, resume));
      pauseMs = planIntervalMs;
      if (this.#log.leader !== node) continue;
      for (const step of [planTierJobs, planDaySummaries]) {
        const plan = tierPlanOf(node.state, swarm, node.clock.nowMs());
        if (!plan || isPlanned(node.state, plan)) break;
        pauseMs = Math.min(planIntervalMs, BACKLOG_INTERVAL_MS);
        const { decisions } = step(node.state, plan);
        if (decisions.length > 0)
          yield* this.#log.propose(node, { type: "tiers" }, (envelope) =>
            encodeDecisions(decisions, envelope),
          );
      }
    }
  }
}

/** Returns the tier plan for `nowMs`, or undefined if there is nothing to plan. */
export function tierPlanOf(state: MetastoreState, { tiers }: Swarm, nowMs: number): TierPlan | undefined {
  const { settleMs, maxJobs, maxBlocks, maxBytes } = tiers;
  const times = { nowMs, settleMs };
  const beforeMs = (rule: Rule, tenant = ""): number => {
    const ageMs = tiers.ages[tenant]?.[rule === "compaction_downsample_5m_after" ? "5m" : "1h"];
    return ageMs ? nowMs - ageMs : 0;
  };
  const cutoffs = tierCutoffsOf(state.index.tenants(), { beforeMs }, settleMs);
  const gather = tiers.gather && gatherRuleOf(times, tiers.gather);
  if (cutoffs.length === 0 && !gather && tiers.largeTenants.length === 0) return undefined;
  const summariesBeforeMs = nowMs - settleMs;
  return { cutoffs, maxJobs, maxBlocks, maxBytes, summariesBeforeMs, ...(gather && { gather }) };
}

/** Returns whether every job required by `plan` has already been created. */
export function isPlanned({ index, compaction }: MetastoreState, plan: TierPlan): boolean {
  const { jobs, notes } = compaction;
  const { due, isComplete } = dueTierJobs({ index, jobs, notes }, plan);
  return isComplete && due.length + compaction.days.endedBy(plan.summariesBeforeMs ?? 0).length === 0;
}
