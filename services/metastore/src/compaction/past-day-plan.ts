import type { DownsampledKind } from "@hearth/block";

/**
 * Returns how old a tenant's data must be before it is downsampled. The ages are in milliseconds,
 * and are keyed by the resolution ("5m" or "1h"). A zero or missing entry disables it. The ages
 * come from the tenant's limits, which may change at run time.
 */
export type DownsamplingAges = (tenant: string) => Readonly<Record<string, number>>;

/** Specifies which days of a tenant's data are old enough to be downsampled to a resolution. */
export interface DownsamplingCutoff {
  readonly tenant: string;
  readonly kind: DownsampledKind;
  /**
   * The cutoff in Unix milliseconds. A day's data is ready if the day ended at or
   * before this time.
   */
  readonly beforeMs: number;
}

/**
 * Specifies which past days to compact or downsample, and sets limits on the resulting jobs.
 */
export interface PastDayPlan {
  readonly cutoffs: readonly DownsamplingCutoff[];
  /** Maximum number of unfinished past-day jobs. */
  readonly maxJobs: number;
  /** The maximum number of source blocks per job. */
  readonly maxBlocks: number;
  /**
   * The maximum total size of a job's source blocks. If a single block is larger than this, it gets
   * a job of its own.
   */
  readonly maxBytes: number;
  /** Without this, there is no daily compaction. */
  readonly daily?: DailyRule;
}

/**
 * Decides which small blocks of past days daily compaction merges into larger ones. The same
 * rule applies to all tenants.
 */
export interface DailyRule {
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
  /** The maximum size of a source block. Larger blocks are left out of daily compaction. */
  readonly maxBlockBytes: number;
  /** The minimum number of source blocks per job. */
  readonly minBlocks: number;
}
