import { DOWNSAMPLED_KINDS } from "@hearth/block";
import { DAY_MS } from "@hearth/runtime/time-units";
import type { CommandProposer } from "./proposals/command-proposer.ts";
import type { MetastoreState } from "../state/metastore-state.ts";
import type { Cutoffs } from "./retention/cutoffs.ts";
import { planTierJobs } from "../planning/due-tier-jobs.ts";
import type { GatherRule, TierCutoff } from "../compaction/tier-plan.ts";

export interface TierDeps {
  readonly proposer: Pick<CommandProposer, "now" | "record">;
  /** Returns this node's local copy of the metastore state. */
  readonly state: () => MetastoreState;
  readonly cutoffs: Pick<Cutoffs, "beforeMs">;
  /**
   * The per-service size limit for gathered blocks, or 0 to disable gathering. See {@link
   * GatherRule.maxDatasetBytes}.
   */
  readonly gatherDatasetBytes: number;
}

/**
 * An extra delay before a day's blocks are merged into a tier: summed per 5 minutes or hour, or
 * gathered unchanged into larger blocks. It gives late data time to arrive and be merged.
 */
export const TIER_SETTLE_MS = 3 * 60 * 60 * 1_000;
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
  cutoffs: Pick<Cutoffs, "beforeMs">,
  settleMs: number,
): TierCutoff[] {
  return tenants.flatMap((tenant) =>
    DOWNSAMPLED_KINDS.flatMap((kind) => {
      const beforeMs = cutoffs.beforeMs(`compaction_downsample_${kind.name}_after`, tenant) - settleMs;
      return beforeMs > 0 ? [{ tenant, kind, beforeMs }] : [];
    }),
  );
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
 * blocks. This must be called on the leader.
 *
 * @throws {UnavailableError} if the proposal could not be confirmed. In that case, the jobs may or
 *   may not exist, and the next call creates any that are missing.
 */
export async function planTiers(
  deps: TierDeps,
  signal: AbortSignal,
): Promise<{ jobCount: number; isComplete: boolean }> {
  const { proposer, state, gatherDatasetBytes } = deps;
  // Gathering loses nothing, so it need not wait after the clock has jumped.
  const nowMs = proposer.now().wallMs;
  const times = { nowMs, settleMs: TIER_SETTLE_MS };
  const cutoffs = tierCutoffsOf(state().index.tenants(), deps.cutoffs, TIER_SETTLE_MS);
  const gather = gatherRuleOf(times, { maxDatasetBytes: gatherDatasetBytes, ...GATHER_LIMITS });
  const { decisions, isComplete } = planTierJobs(state(), {
    cutoffs,
    ...PLAN_LIMITS,
    ...(gather && { gather }),
  });
  if (decisions.length > 0) await proposer.record(decisions, signal);
  return { jobCount: decisions.length, isComplete };
}
