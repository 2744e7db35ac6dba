import { create } from "@bufbuild/protobuf";
import { tierOfLevel } from "@hearth/block";
import {
  PlanTiersCommandSchema,
  type GatherDays,
  type PlanTiersCommand,
} from "@hearth/proto/hearth/metastore/v1";

/**
 * Returns how old a tenant's data must be before it is summed into each tier. The ages are in
 * milliseconds and are keyed by tier name. A zero or missing entry disables the tier. The ages come
 * from the tenant's limits, which may change at run time.
 */
export type TierAges = (tenant: string) => Readonly<Record<string, number>>;

/** Specifies which days of a tenant's data are old enough to be summed into a given tier. */
export interface TierCutoff {
  readonly tenant: string;
  /** The compaction level of the tier. */
  readonly level: number;
  /**
   * The cutoff in Unix milliseconds. A day's data is ready to be summed if the day ended at or
   * before this time.
   */
  readonly beforeMs: number;
}

/**
 * Specifies which days' blocks to merge into tiers, and sets limits on the resulting jobs. The plan
 * is included in the Raft command so that all nodes create the same jobs.
 */
export interface TierPlan {
  readonly cutoffs: readonly TierCutoff[];
  /** Maximum number of unfinished tier jobs. */
  readonly maxJobs: number;
  /** The maximum number of source blocks per job. */
  readonly maxBlocks: number;
  /**
   * The maximum total size of a job's source blocks. If a single block is larger than this, it gets
   * a job of its own.
   */
  readonly maxBytes: number;
  /**
   * The rule for merging small blocks from past days into larger ones. If it is absent, no such
   * merges are planned.
   */
  readonly gather?: GatherRule;
  /** Changed days that ended by this time get summaries. If it is absent, none do. */
  readonly summariesBeforeMs?: number;
}

/**
 * The rule that decides which small blocks from past days are merged into larger ones. The same
 * rule applies to all tenants.
 */
export interface GatherRule {
  /**
   * A day is eligible if it ended after `sinceMs` and no later than `beforeMs`. Both times are in
   * Unix milliseconds.
   */
  readonly sinceMs: number;
  readonly beforeMs: number;
  /**
   * The maximum stored size of any one service's data, summed over a job's source blocks. We limit
   * this size because even a query for a small part of the day has to read the service's whole
   * dataset.
   */
  readonly maxDatasetBytes: number;
  /** The maximum size of a source block. Larger blocks are left out of gather jobs. */
  readonly maxBlockBytes: number;
  /** The minimum number of source blocks per job. */
  readonly minBlocks: number;
}

export function tierPlanToWire({
  cutoffs,
  maxJobs,
  maxBlocks,
  maxBytes,
  gather,
  summariesBeforeMs = 0,
}: TierPlan): PlanTiersCommand {
  return create(PlanTiersCommandSchema, {
    cutoffs: cutoffs.map(({ tenant, level, beforeMs }) => ({ tenant, level, beforeMs: BigInt(beforeMs) })),
    maxJobs,
    maxBlocks,
    maxBytes: BigInt(maxBytes),
    summariesBeforeMs: BigInt(summariesBeforeMs),
    ...(gather && {
      gather: {
        sinceMs: BigInt(gather.sinceMs),
        beforeMs: BigInt(gather.beforeMs),
        maxDatasetBytes: BigInt(gather.maxDatasetBytes),
        maxBlockBytes: BigInt(gather.maxBlockBytes),
        minBlocks: gather.minBlocks,
      },
    }),
  });
}

/**
 * Decodes and validates a tier plan from the log.
 *
 * @returns the plan, or an error message if it is invalid.
 */
export function tierPlanFromWire(wire: PlanTiersCommand): TierPlan | string {
  const { maxJobs, maxBlocks } = wire;
  const maxBytes = Number(wire.maxBytes);
  const summariesBeforeMs = Number(wire.summariesBeforeMs);
  const cutoffs = wire.cutoffs.map(({ tenant, level, beforeMs }) => ({
    tenant,
    level,
    beforeMs: Number(beforeMs),
  }));
  if (cutoffs.some(({ level }) => !tierOfLevel(level))) return "the plan names an unknown tier";
  const gather = wire.gather && gatherRuleFromWire(wire.gather);
  const isInRange =
    Number.isSafeInteger(maxBytes) &&
    Number.isSafeInteger(summariesBeforeMs) &&
    maxBlocks > 0 &&
    cutoffs.every(({ beforeMs }) => Number.isSafeInteger(beforeMs)) &&
    (!gather || Object.values(gather).every((value) => Number.isSafeInteger(value)));
  if (!isInRange) return "the plan has a number out of range";
  return {
    cutoffs,
    maxJobs,
    maxBlocks,
    maxBytes,
    ...(gather && { gather }),
    ...(summariesBeforeMs > 0 && { summariesBeforeMs }),
  };
}

function gatherRuleFromWire(wire: GatherDays): GatherRule {
  return {
    sinceMs: Number(wire.sinceMs),
    beforeMs: Number(wire.beforeMs),
    maxDatasetBytes: Number(wire.maxDatasetBytes),
    maxBlockBytes: Number(wire.maxBlockBytes),
    minBlocks: wire.minBlocks,
  };
}
