/**
 * The summary of a day is a block without rows. Each of its datasets adds up the summaries of one
 * service in other blocks, which it covers and which stay in place. See
 * docs/internals/compaction.md.
 */

/** The level that marks a block as the summary of a day. It is above those of all tiers. */
export const DAY_SUMMARY_LEVEL = 7;

export const DAY_MS = 24 * 60 * 60 * 1_000;

/**
 * Smaller datasets are not added up, because gathering makes few blocks of them. Changing this or
 * the next number requires a new state version of the metastore.
 */
export const MIN_COVERED_BYTES = 512 * 1024;
/** A summary of fewer datasets would save a query too little. */
export const MIN_COVERED_COUNT = 3;

/** Tells whether a block is the summary of a day, and therefore has no profiles of its own. */
export function isDaySummary({ level }: { readonly level: number }): boolean {
  return level === DAY_SUMMARY_LEVEL;
}

/** Returns the UTC day of a time, counted from the Unix epoch. */
export function dayOf(timeMs: number): number {
  return Math.floor(timeMs / DAY_MS);
}
