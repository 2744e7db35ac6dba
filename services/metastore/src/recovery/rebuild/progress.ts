import type { RefusalKind } from "../../bucket/judge-object.ts";

/**
 * Counters that track the progress of a rebuild. The sum `registered + superseded + orphaned +
 * refused + gone` never exceeds `listed`.
 */
export interface RebuildCounts {
  /** The number of objects found in the bucket so far. */
  readonly listed: number;
  /** Whether the listing is complete, so that `listed` is final. */
  readonly isListed: boolean;
  /** The number of blocks whose metadata has been read. */
  readonly read: number;
  /**
   * Number of registered blocks, including those that were already registered before the rebuild.
   */
  readonly registered: number;
  /**
   * The number of blocks skipped because compaction has already merged them into other blocks. Like
   * `orphaned` and `doubtful`, this count stays at 0 until the rebuild has read the metadata of all
   * compaction outputs.
   */
  readonly superseded: number;
  /**
   * The number of compaction outputs that were skipped because their job never finished and other
   * blocks hold the same rows.
   */
  readonly orphaned: number;
  /**
   * The number of blocks whose rows may be in the index more than once. Each of these blocks is
   * also counted as registered, superseded or orphaned.
   */
  readonly doubtful: number;
  /**
   * The number of objects that were listed but disappeared from the bucket before they could be
   * read.
   */
  readonly gone: number;
  readonly refused: ReadonlyMap<RefusalKind, number>;
}

/**
 * Counts the blocks in which a rebuild has found the index and the bucket to differ.
 */
export interface Repairs {
  /** They have left the index, because other blocks have replaced them. */
  readonly outdatedCount?: number;
  /** They were not registered, because the metastore is about to remove their objects. */
  readonly discardedCount?: number;
  /** They have left the index, because their objects are missing. */
  readonly droppedCount?: number;
  /** They are still in the index, although their objects are missing. */
  readonly missingCount?: number;
}

export interface RebuildSummary extends Repairs {
  readonly counts: RebuildCounts;
  readonly elapsedMs: number;
  /**
   * Whether the rebuild ran to completion or was stopped by its abort signal. After a stop, the
   * blocks registered so far stay in the index, but the next run starts from the beginning.
   */
  readonly outcome: "complete" | "stopped";
}

export const NOTHING_YET: RebuildCounts = {
  listed: 0,
  isListed: false,
  read: 0,
  registered: 0,
  superseded: 0,
  orphaned: 0,
  doubtful: 0,
  gone: 0,
  refused: new Map(),
};

export function refusedCount(counts: RebuildCounts): number {
  return [...counts.refused.values()].reduce((sum, count) => sum + count, 0);
}

/** Returns the average number of blocks registered per second, or 0 if no time has elapsed yet. */
export function registeredPerSecond({ registered }: RebuildCounts, elapsedMs: number): number {
  return elapsedMs > 0 ? (registered * 1000) / elapsedMs : 0;
}

/**
 * Estimates the remaining time from the rate so far. Superseded and orphaned blocks are not
 * counted, because they need no further work. Returns undefined until the listing is complete and
 * at least one block has been registered.
 */
export function remainingMs(counts: RebuildCounts, elapsedMs: number): number | undefined {
  const done = counts.registered + counts.gone + refusedCount(counts);
  if (!counts.isListed || counts.registered === 0) return undefined;
  const toDo = counts.listed - counts.superseded - counts.orphaned;
  return ((toDo - done) * elapsedMs) / done;
}

/** Formats the rebuild's progress as a single line, with no trailing newline. */
export function progressLine(counts: RebuildCounts, elapsedMs: number): string {
  const left = remainingMs(counts, elapsedMs);
  const facts = [
    `listed ${counts.listed}${counts.isListed ? "" : "+"}`,
    `read ${counts.read}`,
    `registered ${counts.registered}`,
    ...(counts.superseded > 0 ? [`superseded ${counts.superseded}`] : []),
    ...(counts.orphaned > 0 ? [`orphaned ${counts.orphaned}`] : []),
    ...(counts.doubtful > 0 ? [`doubtful ${counts.doubtful}`] : []),
    `refused ${refusedCount(counts)}`,
    `${Math.round(registeredPerSecond(counts, elapsedMs))} blocks/s`,
    ...(left === undefined ? [] : [`${Math.ceil(left / 1000)} s left`]),
  ];
  return facts.join(", ");
}

/** Returns the summary for the operator. Each line ends with a newline. */
export function summaryText(summary: RebuildSummary): string {
  const {
    counts,
    elapsedMs,
    outcome,
    outdatedCount = 0,
    discardedCount = 0,
    droppedCount = 0,
    missingCount = 0,
  } = summary;
  const { listed, registered, superseded, orphaned, doubtful, gone } = counts;
  const seconds = (elapsedMs / 1000).toFixed(1);
  const kinds = [...counts.refused].toSorted(([a], [b]) => (a < b ? -1 : 1));
  const refused = kinds.map(([kind, count]) => `${count} ${kind}`).join(", ");
  return [
    outcome === "complete"
      ? `The index is ${isRebuilt(summary) ? "rebuilt" : "only partly rebuilt"}: ${registered} of ${listed} objects registered in ${seconds} s, ${Math.round(registeredPerSecond(counts, elapsedMs))} blocks/s.`
      : `Stopped before the end: ${registered} objects registered in ${seconds} s. Run it again: registered blocks are kept.`,
    ...(superseded > 0
      ? [`Superseded: ${superseded}. They were compacted into others that are registered.`]
      : []),
    ...(orphaned > 0
      ? [`Orphaned: ${orphaned}. Their job never finished; other blocks hold the same data.`]
      : []),
    ...(doubtful > 0
      ? [`Doubtful: ${doubtful}. Queries may count some of their data twice. Each is named above.`]
      : []),
    ...(outdatedCount > 0
      ? [`Outdated: ${outdatedCount}. Other blocks have replaced them in the index.`]
      : []),
    ...(discardedCount > 0
      ? [`Discarded: ${discardedCount}. They are not needed any more, and are about to be removed.`]
      : []),
    ...(droppedCount > 0
      ? [
          `Dropped: ${droppedCount}. The bucket lacks these blocks, so they have left the index. If it is an older copy, the profiles that arrived after it was made are lost.`,
        ]
      : []),
    ...(missingCount > 0
      ? [
          `Missing: ${missingCount}. The bucket lacks these registered blocks. Restore them, or continue without them: run this again with -after-restore.`,
        ]
      : []),
    ...(gone > 0 ? [`Removed from the bucket meanwhile: ${gone}.`] : []),
    ...(refused === "" ? [] : [`Not registered: ${refused}. Each is named above.`]),
    "",
  ].join("\n");
}

/** Tells whether every block that belongs in the index is registered, and has its object. */
export function isRebuilt({ counts, outcome, missingCount = 0 }: RebuildSummary): boolean {
  return outcome === "complete" && refusedCount(counts) === 0 && missingCount === 0;
}
