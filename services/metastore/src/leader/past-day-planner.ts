import { DOWNSAMPLED_KINDS } from "@hearth/block";
import { DAY_MS } from "@hearth/runtime/time-units";
import type { CommandProposer } from "./proposals/command-proposer.ts";
import type { MetastoreState } from "../state/metastore-state.ts";
import type { Cutoffs } from "./retention/cutoffs.ts";
import { planPastDayJobs, type DailyRule, type DownsamplingCutoff } from "../planning/past-day-jobs.ts";

export interface PastDayDeps {
  readonly proposer: Pick<CommandProposer, "now" | "record">;
  /** Returns this node's local copy of the metastore state. */
  readonly state: () => MetastoreState;
  readonly cutoffs: Pick<Cutoffs, "beforeMs">;
  /**
   * The per-service size limit for daily blocks (a past day's small blocks, merged into one), or 0
   * to disable daily compaction. See {@link DailyRule.maxDatasetBytes}.
   */
  readonly dailyDatasetBytes: number;
}

/**
 * An extra delay before a day's blocks are compacted or downsampled. It gives late data time to
 * arrive and be merged.
 */
export const LATE_DATA_MS = 3 * 60 * 60 * 1_000;
/**
 * The limits for past-day jobs. `maxJobs` caps the number of jobs that can exist at once, because
 * every job adds to the size of the replicated state.
 */
const PLAN_LIMITS = { maxJobs: 100, maxBlocks: 200, maxBytes: 128 * 1024 * 1024 };
/**
 * How far back the planner looks for days whose small blocks can be merged into larger ones.
 * Without this limit, every planning run would have to re-examine the blocks from all past days.
 */
const DAILY_LOOKBACK_MS = 2 * DAY_MS;
const DAILY_LIMITS = { maxBlockBytes: 16 * 1024 * 1024, minBlocks: 4 };
/**
 * The shorter planning interval that applies while there is a backlog. A backlog arises when a run
 * hits the job limit before it has created all the jobs that are due.
 */
export const BACKLOG_INTERVAL_MS = 60_000;

/**
 * Returns a cutoff for each resolution that a tenant has enabled. Days that ended by the cutoff are
 * ready to be downsampled to that resolution.
 */
export function downsamplingCutoffsOf(
  tenants: readonly string[],
  cutoffs: Pick<Cutoffs, "beforeMs">,
  settleMs: number,
): DownsamplingCutoff[] {
  return tenants.flatMap((tenant) =>
    DOWNSAMPLED_KINDS.flatMap((kind) => {
      const beforeMs = cutoffs.beforeMs(`compaction_downsample_${kind.name}_after`, tenant) - settleMs;
      return beforeMs > 0 ? [{ tenant, kind, beforeMs }] : [];
    }),
  );
}

/**
 * Returns the rule for the daily compaction of recent days, or undefined if that is disabled.
 *
 * @param limits - a `maxDatasetBytes` of 0 disables daily compaction.
 */
export function dailyRuleOf(
  { nowMs, settleMs }: { nowMs: number; settleMs: number },
  limits: Omit<DailyRule, "sinceMs" | "beforeMs">,
): DailyRule | undefined {
  const beforeMs = Math.floor(nowMs - settleMs);
  const sinceMs = beforeMs - DAILY_LOOKBACK_MS;
  return limits.maxDatasetBytes > 0 && sinceMs > 0 ? { sinceMs, beforeMs, ...limits } : undefined;
}

/**
 * Creates the jobs for the past days that are ready for downsampling or daily compaction. This must
 * be called on the leader.
 *
 * @throws {UnavailableError} if the proposal could not be confirmed. In that case, the jobs may or
 *   may not exist, and the next call creates any that are missing.
 */
export async function planPastDays(
  deps: PastDayDeps,
  signal: AbortSignal,
): Promise<{ jobCount: number; isComplete: boolean }> {
  const { proposer, state, dailyDatasetBytes } = deps;
  // Unlike downsampling, daily compaction loses no detail, so it can use the wall clock even right
  // after that has jumped.
  const nowMs = proposer.now().wallMs;
  const times = { nowMs, settleMs: LATE_DATA_MS };
  const cutoffs = downsamplingCutoffsOf(state().index.tenants(), deps.cutoffs, LATE_DATA_MS);
  const daily = dailyRuleOf(times, { maxDatasetBytes: dailyDatasetBytes, ...DAILY_LIMITS });
  const { decisions, isComplete } = planPastDayJobs(state(), {
    cutoffs,
    ...PLAN_LIMITS,
    ...(daily && { daily }),
  });
  if (decisions.length > 0) await proposer.record(decisions, signal);
  return { jobCount: decisions.length, isComplete };
}
