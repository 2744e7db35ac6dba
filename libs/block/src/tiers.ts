/**
 * A compaction level for data from past days. Once a day is over, compaction merges its blocks into
 * a few large blocks in a tier. Some tiers also downsample the data by summing rows per time
 * bucket.
 */
export interface Tier {
  readonly level: number;
  /**
   * The length of the time buckets in which rows are summed, or 0 if this tier does not sum rows.
   * Buckets are aligned to the Unix epoch.
   */
  readonly resolutionMs: number;
  /** Name used in limits, metrics and web pages. */
  readonly name: string;
}

/**
 * All tiers, in order of increasing level and bucket length. Their levels start above 3, which is
 * the highest level that ordinary merges produce. Never change an existing entry, because blocks
 * store only their level and rely on this table for its meaning.
 */
export const TIERS: readonly Tier[] = [
  { level: 4, resolutionMs: 0, name: "day" },
  { level: 5, resolutionMs: 5 * 60_000, name: "5m" },
  { level: 6, resolutionMs: 60 * 60_000, name: "1h" },
];

/** Returns the tier with this level, or undefined if the level is not a tier. */
export function tierOfLevel(level: number): Tier | undefined {
  return TIERS.find((tier) => tier.level === level);
}
