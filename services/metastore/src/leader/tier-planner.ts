import { TIERS } from "@hearth/block";
import { invariant } from "@hearth/errors";
import type { Clock } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";
import type { CommandProposer } from "./proposals/command-proposer.ts";
import { encodePlanTiers, TIERS_VERSION } from "../state/command-codec.ts";
import type { MetastoreState } from "../state/metastore-state.ts";
import { DAY_MS, dueTierJobs, type TiersPlanned } from "../compaction/due-tier-jobs.ts";
import type { GatherRule, TierAges, TierCutoff } from "../compaction/tier-plan.ts";

export interface TierDeps {
  readonly proposer: Pick<CommandProposer, "commandVersion" | "propose">;
  /** Returns the state as applied on this node. */
  readonly state: () => MetastoreState;
  readonly tierAgesMsOf: TierAges;
  /** See {@link GatherRule.maxDatasetBytes}. 0 disables gathering. */
  readonly gatherDatasetBytes: number;
}

export interface TierLoopDeps extends TierDeps {
  /** Returns whether this node leads and the metastore still owns the bucket. */
  readonly mayCleanUp: (signal: AbortSignal) => Promise<boolean>;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Extra time before a day is summed or gathered, so that late data has arrived and been merged. */
export const TIER_SETTLE_MS = 3 * 60 * 60 * 1_000;
/** `maxJobs` limits all tier jobs that exist at a time, because each one enlarges the state. */
const PLAN_LIMITS = { maxJobs: 100, maxBlocks: 200, maxBytes: 128 * 1024 * 1024 };
/**
 * Blocks are gathered only within this time after their day ended. Otherwise every plan would have
 * to examine all older blocks again.
 */
const GATHER_WITHIN_MS = 2 * DAY_MS;
const GATHER_LIMITS = { maxBlockBytes: 16 * 1024 * 1024, minBlocks: 4 };
/** Planning interval while more jobs are due than may exist at once. */
export const BACKLOG_INTERVAL_MS = 60_000;

const NOTHING: TiersPlanned = { jobCount: 0, isComplete: true };

/** Returns the days that are due for each tier. Tenants without tiers are omitted. */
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
 * Returns the rule for gathering blocks of recent days; undefined when gathering is disabled.
 *
 * @param limits - a `maxDatasetBytes` of 0 disables gathering.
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
 * Creates jobs for the days that are due now. Call it on the leader.
 *
 * @throws {UnavailableError} when the jobs may not have been created. The next call creates those
 *   that are missing.
 */
export async function planTiers(deps: TierDeps, signal: AbortSignal): Promise<TiersPlanned> {
  const { proposer, state, tierAgesMsOf, gatherDatasetBytes } = deps;
  if (proposer.commandVersion < TIERS_VERSION) return NOTHING;
  const { index, compaction, lastStampMs: nowMs } = state();
  const times = { nowMs, settleMs: TIER_SETTLE_MS };
  const cutoffs = tierCutoffsOf(index.tenants(), { ...times, tierAgesMsOf });
  const gather = gatherRuleOf(times, { maxDatasetBytes: gatherDatasetBytes, ...GATHER_LIMITS });
  if (cutoffs.length === 0 && !gather) return NOTHING;
  const plan = { cutoffs, ...PLAN_LIMITS, ...(gather && { gather }) };
  const { due, isComplete } = dueTierJobs({ index, jobs: compaction.jobs, notes: compaction.notes }, plan);
  if (due.length === 0) return { jobCount: 0, isComplete };
  const result = await proposer.propose(
    (envelope) => encodePlanTiers(plan, { ...envelope, requestId: new Uint8Array() }),
    signal,
  );
  invariant(result.type === "tiers-planned", `unexpected result of planning tiers: type=${result.type}`);
  const { jobCount } = result;
  return { jobCount, isComplete: result.isComplete };
}

/** Plans tiers every `intervalMs` while this node leads. The first run waits for one interval. */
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
