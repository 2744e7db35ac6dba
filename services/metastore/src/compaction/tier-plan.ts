import type { DownsampledKind } from "@hearth/block";

/**
 * Returns how old a tenant's data must be before it is summed into each tier (a level for past
 * days, with one sum per 5 minutes or per hour). The ages are in milliseconds and are keyed by tier
 * name. A zero or missing entry disables the tier. The ages come from the tenant's limits, which
 * may change at run time.
 */
export type TierAges = (tenant: string) => Readonly<Record<string, number>>;

/** Specifies which days of a tenant's data are old enough to be summed into a given tier. */
export interface TierCutoff {
  readonly tenant: string;
  readonly kind: DownsampledKind;
  /**
   * The cutoff in Unix milliseconds. A day's data is ready to be summed if the day ended at or
   * before this time.
   */
  readonly beforeMs: number;
}

/**
 * Specifies which days' blocks to merge into tiers, and sets limits on the resulting jobs.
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
