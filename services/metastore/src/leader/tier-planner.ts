import { DAY_MS, TIERS } from "@hearth/block";
import { invariant } from "@hearth/errors";
import type { Clock } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";
import type { CommandProposer } from "./proposals/command-proposer.ts";
import { encodePlanTiers } from "../state/command-codec.ts";
import type { MetastoreState } from "../state/metastore-state.ts";
import { dueTierJobs, type TiersPlanned } from "../compaction/due-tier-jobs.ts";
import type { GatherRule, TierAges, TierCutoff } from "../compaction/tier-plan.ts";

export interface TierDeps {
  readonly proposer: Pick<CommandProposer, "propose">;
  /** Returns this node's local copy of the metastore state. */
  readonly state: () => MetastoreState;
  readonly tierAgesMsOf: TierAges;
  /**
   * The per-service size limit for gathered blocks, or 0 to disable gathering. See {@link
   * GatherRule.maxDatasetBytes}.
   */
  readonly gatherDatasetBytes: number;
}

export interface TierLoopDeps extends TierDeps {
  /** Returns whether this node is the leader and the metastore still owns the bucket. */
  readonly mayCleanUp: (signal: AbortSignal) => Promise<boolean>;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * An extra delay before a day's blocks are summed or gathered. It gives late data time to arrive
 * and be merged.
 */
export const TIER_SETTLE_MS = 3 * 60 * 60 * 1_000;
/** A day gets its summary sooner, because a late block merely has it built again. */
const SUMMARY_SETTLE_MS = 60 * 60 * 1_000;
/**
 * The limits for tier jobs. `maxJobs` caps the number of jobs that can exist at once, because every
 * job adds to the size of the replicated state.
 */
const PLAN_LIMITS = { maxJobs: 100, maxBlocks: 200, maxBytes: 128 * 1024 * 1024 };
/**
 * How far back the planner looks for days whose small blocks can be gathered into larger ones.
 * Without this limit, every planning run would have to re-examine the blocks from all past days.
 */
const GATHER_WITHIN_MS = 2 * DAY_MS;
const GATHER_LIMITS = { maxBlockBytes: 16 * 1024 * 1024, minBlocks: 4 };
/**
 * The shorter planning interval that applies while there is a backlog. A backlog arises when a run
 * hits the job limit before it has created all the jobs that are due.
 */
export const BACKLOG_INTERVAL_MS = 60_000;

/**
 * Returns a cutoff for each tier that a tenant has enabled. Days that ended by the cutoff are ready
 * to be summed into that tier.
 */
export function tierCutoffsOf(
  tenants: readonly string[],
  { nowMs, settleMs, tierAgesMsOf }: { nowMs: number; settleMs: number; tierAgesMsOf: TierAges },
): TierCutoff[] {
  return tenants.flatMap((tenant) => {
    const ages = tierAgesMsOf(tenant);
    return TIERS.flatMap((tier) => {
      const afterMs = ages[tier.name] ?? 0;
      const beforeMs = Math.floor(nowMs - afterMs - settleMs);
      return afterMs > 0 && beforeMs > 0 ? [{ tenant, level: tier.level, beforeMs }] : [];
    });
  });
}

/**
 * Returns the rule for gathering each recent day's blocks into larger blocks, or undefined if
 * gathering is disabled.
 *
 * @param limits - the size limits for gathering. A `maxDatasetBytes` of 0 disables gathering.
 */
export function gatherRuleOf(
  { nowMs, settleMs }: { nowMs: number; settleMs: number },
  limits: Omit<GatherRule, "sinceMs" | "beforeMs">,
): GatherRule | undefined {
  const beforeMs = Math.floor(nowMs - settleMs);
  const sinceMs = beforeMs - GATHER_WITHIN_MS;
  return limits.maxDatasetBytes > 0 && sinceMs > 0 ? { sinceMs, beforeMs, ...limits } : undefined;
}

/**
 * Creates tier jobs for the days whose blocks are ready to be summed or gathered into larger
 * blocks, and for those that need summaries. This must be called on the leader.
 *
 * @throws {UnavailableError} if the proposal could not be confirmed. In that case, the jobs may or
 *   may not exist, and the next call creates any that are missing.
 */
export async function planTiers(deps: TierDeps, signal: AbortSignal): Promise<TiersPlanned> {
  const { proposer, state, tierAgesMsOf, gatherDatasetBytes } = deps;
  const { index, compaction, lastStampMs: nowMs } = state();
  const times = { nowMs, settleMs: TIER_SETTLE_MS };
  const cutoffs = tierCutoffsOf(index.tenants(), { ...times, tierAgesMsOf });
  const gather = gatherRuleOf(times, { maxDatasetBytes: gatherDatasetBytes, ...GATHER_LIMITS });
  const summariesBeforeMs = nowMs - SUMMARY_SETTLE_MS;
  const plan = { cutoffs, ...PLAN_LIMITS, summariesBeforeMs, ...(gather && { gather }) };
  const { due, isComplete } = dueTierJobs({ index, jobs: compaction.jobs, notes: compaction.notes }, plan);
  if (due.length + compaction.days.endedBy(summariesBeforeMs).length === 0)
    return { jobCount: 0, isComplete };
  const result = await proposer.propose((envelope) => encodePlanTiers(plan, envelope), signal);
  invariant(result.type === "tiers-planned", `unexpected result of planning tiers: type=${result.type}`);
  const { jobCount } = result;
  return { jobCount, isComplete: result.isComplete };
}

/**
 * Plans tier jobs every `intervalMs` while this node is the leader. The first run starts after one
 * full interval.
 */
export async function planTiersUntil(
  deps: TierLoopDeps,
  intervalMs: number,
  stop: AbortSignal,
): Promise<void> {
  const { clock, logger, mayCleanUp } = deps;
  let isComplete = true;
  for (;;) {
    await clock.sleep(isComplete ? intervalMs : Math.min(intervalMs, BACKLOG_INTERVAL_MS), stop);
    isComplete = true;
    if (!(await mayCleanUp(stop))) continue;
    try {
      const planned = await planTiers(deps, stop);
      ({ isComplete } = planned);
      if (planned.jobCount > 0) logger.info("created jobs to gather or sum past days", { ...planned });
    } catch (error) {
      if (stop.aborted) return;
      logger.warn("planning tiers failed; will retry", { error });
    }
  }
}
