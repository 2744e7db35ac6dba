/**
 * A tier is a compaction level for data from past days. Once a day is over, that day's blocks are
 * merged into a few large blocks. Some tiers also downsample the data by summing rows per time
 * bucket.
 */
export interface Tier {
  readonly level: number;
  /**
   * The length of the time buckets in which rows are summed, or 0 if this tier does not sum rows.
   * Buckets are aligned to the Unix epoch.
   */
  readonly resolutionMs: number;
  /** The tier's name, as it appears in tenant limits, metrics and web pages. */
  readonly name: "day" | "5m" | "1h";
}

/**
 * All tiers, in order of increasing level and `resolutionMs`. Tiers start at level 4, because
 * ordinary merges use the levels up to 3. Never change an existing entry: stored blocks record only
 * their level, and this table defines what each level means.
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
