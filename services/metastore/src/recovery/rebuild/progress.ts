import type { RefusalKind } from "../../bucket/judge-object.ts";

/**
 * Progress of a rebuild. `registered + superseded + orphaned + refused + gone <= listed`, and equal
 * when it is complete.
 */
export interface RebuildCounts {
  /** Objects found in the bucket. */
  readonly listed: number;
  /** Whether the listing is complete, so that `listed` is final. */
  readonly isListed: boolean;
  /** Blocks whose metadata was read. */
  readonly read: number;
  /**
   * Number of registered blocks, including those that were already registered before the rebuild.
   */
  readonly registered: number;
  /**
   * Blocks left out because they were merged into others. This and the next two are known once the
   * merged blocks have been read.
   */
  readonly superseded: number;
  /** Merged blocks left out because others hold the same rows: their job never finished. */
  readonly orphaned: number;
  /**
   * Blocks whose rows may be in the index more than once. They are also counted as registered,
   * superseded or orphaned.
   */
  readonly doubtful: number;
  /** Objects removed between listing and reading. */
  readonly gone: number;
  readonly refused: ReadonlyMap<RefusalKind, number>;
}

export interface RebuildSummary {
  readonly counts: RebuildCounts;
  readonly elapsedMs: number;
  /**
   * `stopped`: the signal aborted the rebuild. Registered blocks stay registered; another run
   * starts over.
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

/** Returns the average rate of registration; 0 at the start. */
export function registeredPerSecond({ registered }: RebuildCounts, elapsedMs: number): number {
  return elapsedMs > 0 ? (registered * 1000) / elapsedMs : 0;
}

/**
 * Estimates the remaining time at the current rate; undefined during the listing and before the
 * first registration. Superseded and orphaned blocks take no time.
 */
export function remainingMs(counts: RebuildCounts, elapsedMs: number): number | undefined {
  const done = counts.registered + counts.gone + refusedCount(counts);
  if (!counts.isListed || counts.registered === 0) return undefined;
  const toDo = counts.listed - counts.superseded - counts.orphaned;
  return ((toDo - done) * elapsedMs) / done;
}

/** Returns one line without a newline. */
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
export function summaryText({ counts, elapsedMs, outcome }: RebuildSummary): string {
  const { listed, registered, superseded, orphaned, doubtful, gone } = counts;
  const seconds = (elapsedMs / 1000).toFixed(1);
  const kinds = [...counts.refused].toSorted(([a], [b]) => (a < b ? -1 : 1));
  const refused = kinds.map(([kind, count]) => `${count} ${kind}`).join(", ");
  return [
    outcome === "complete"
      ? `The index is rebuilt: ${registered} of ${listed} objects registered in ${seconds} s, ${Math.round(registeredPerSecond(counts, elapsedMs))} blocks/s.`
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
    ...(gone > 0 ? [`Removed from the bucket meanwhile: ${gone}.`] : []),
    ...(refused === "" ? [] : [`Not registered: ${refused}. Each is named above.`]),
    "",
  ].join("\n");
}

/** Returns 0 when everything that belongs in the index is registered, otherwise 1. */
export function exitCodeOf({ counts, outcome }: RebuildSummary): 0 | 1 {
  return outcome === "complete" && refusedCount(counts) === 0 ? 0 : 1;
}
