import { atOnce } from "@hearth/runtime";

import type { Decision } from "../../services/metastore/src/compaction/decision.ts";
import type { MetastoreState } from "../../services/metastore/src/state/metastore-state.ts";
import {
  BACKLOG_INTERVAL_MS,
  dailyRuleOf,
  downsamplingCutoffsOf,
} from "../../services/metastore/src/leader/past-day-planner.ts";
import type { MetaNode } from "./node.ts";
import type { ReplicatedLog } from "./replicated-log.ts";
import { wait, type Steps } from "./steps.ts";
import type { Swarm } from "./swarm.ts";
import type { World } from "./world.ts";
import {
  duePastDayJobs,
  planPastDayJobs,
  type PastDayPlan,
} from "../../services/metastore/src/planning/past-day-jobs.ts";
import type { Rule } from "../../services/metastore/src/leader/retention/cutoffs.ts";
import { encodeDecisions } from "../../services/metastore/src/state/command-codec.ts";
import { planRollups } from "../../services/metastore/src/planning/due-rollups.ts";

/**
 * Simulates the loops in which the leader periodically creates past-day jobs and rollup jobs.
 */
export class PastDayPlanner {
  readonly #world: World;
  readonly #log: ReplicatedLog;

  constructor(world: World, log: ReplicatedLog) {
    this.#world = world;
    this.#log = log;
  }

  *planUntilCrash(node: MetaNode): Steps<void> {
    const { queue, swarm } = this.#world;
    const { planIntervalMs } = swarm.pastDays;
    let pauseMs = planIntervalMs;
    for (;;) {
      yield* wait<void>((resume) => queue.after(pauseMs, resume));
      pauseMs = planIntervalMs;
      if (this.#log.leader !== node) continue;
      const plan = pastDayPlanOf(node.state, swarm, node.clock.nowMs());
      if (plan && !isPlanned(node.state, plan)) {
        pauseMs = Math.min(planIntervalMs, BACKLOG_INTERVAL_MS);
        const { decisions } = planPastDayJobs(node.state, plan);
        if (decisions.length > 0)
          yield* this.#log.propose(node, { type: "pastDays" }, (envelope) =>
            encodeDecisions(decisions, envelope),
          );
      }
      const decisions = dueRollups(node.state, swarm, node.clock.nowMs());
      if (decisions.length > 0)
        yield* this.#log.propose(node, { type: "poll", worker: "", decisions }, (envelope) =>
          encodeDecisions(decisions, envelope),
        );
    }
  }
}

export function dueRollups(state: MetastoreState, { pastDays }: Swarm, nowMs: number): Decision[] {
  return atOnce(planRollups(state, { nowMs, minBytes: pastDays.rollupMinBytes, expiryMsOf: () => 0 }));
}

/** Returns the past-day plan for `nowMs`, or undefined if there is nothing to plan. */
export function pastDayPlanOf(
  state: MetastoreState,
  { pastDays }: Swarm,
  nowMs: number,
): PastDayPlan | undefined {
  const { settleMs, maxJobs, maxBlocks, maxBytes } = pastDays;
  const times = { nowMs, settleMs };
  const beforeMs = (rule: Rule, tenant = ""): number => {
    const ageMs = pastDays.ages[tenant]?.[rule === "compaction_downsample_5m_after" ? "5m" : "1h"];
    return ageMs ? nowMs - ageMs : 0;
  };
  const cutoffs = downsamplingCutoffsOf(state.index.tenants(), { beforeMs }, settleMs);
  const daily = pastDays.daily && dailyRuleOf(times, pastDays.daily);
  if (cutoffs.length === 0 && !daily) return undefined;
  return { cutoffs, maxJobs, maxBlocks, maxBytes, ...(daily && { daily }) };
}

/** Returns whether every job required by `plan` has already been created. */
export function isPlanned({ index, compaction }: MetastoreState, plan: PastDayPlan): boolean {
  const { jobs, notes } = compaction;
  const { due, isComplete } = duePastDayJobs({ index, jobs, notes }, plan);
  return isComplete && due.length === 0;
}
