import type { BlockMeta, MergeDeletions, SourceFault } from "@hearth/block";
import type { BlockLocation } from "@hearth/object-store";

/**
 * One assignment of a job. The metastore issues both numbers; the token increases with each
 * assignment.
 */
export interface JobClaim {
  readonly job: number;
  readonly token: number;
}

export type Job = CompactionJob | ObjectRemovalJob;

/**
 * Merges blocks. The result is one block per tenant at the next level, or a single tenant's block
 * of a tier. A tenant whose rows have all been deleted gets no block.
 */
export interface CompactionJob {
  readonly type: "compaction";
  readonly claim: JobClaim;
  readonly shard: number;
  /** Level of the sources. */
  readonly level: number;
  /** Sorted by id. */
  readonly sources: readonly BlockMeta[];
  /** Rows to leave out, and whether to rewrite a single block at its own level. */
  readonly deletions: MergeDeletions;
  /** Level of the tier to produce; 0 for an ordinary merge or a rewrite. */
  readonly outputLevel: number;
}

/** Removes objects that nothing refers to any more. */
export interface ObjectRemovalJob {
  readonly type: "object removal";
  readonly claim: JobClaim;
  readonly objects: readonly BlockLocation[];
}

/** Number of source rows that are not in any output, by reason. */
export interface DroppedRows {
  /** Duplicates of a row in another source. */
  readonly repeatedRows: number;
  /** Rows deleted on request, by tenant. */
  readonly deletedRows: ReadonlyMap<string, number>;
  /** Rows that were added to another row of a tier. */
  readonly summedRows: number;
}

/** Outcome of a job. */
export type JobOutcome =
  /** All outputs are stored. */
  | ({ readonly type: "compacted"; readonly outputs: readonly BlockMeta[] } & DroppedRows)
  /** All objects are gone. */
  | { readonly type: "removed" }
  | { readonly type: "failed"; readonly reason: string; readonly faults: readonly SourceFault[] }
  /** The worker gave up for a reason unrelated to the job, so another worker may succeed. */
  | { readonly type: "returned"; readonly why: ReturnReason; readonly detail?: string };

/** `storage`: this machine currently cannot use the bucket, or its disk for temporary files. */
export type ReturnReason = "canceled" | "closing" | "no room" | "storage";

export interface JobReport {
  readonly claim: JobClaim;
  readonly outcome: JobOutcome;
}

/** Total size of a job's sources; 0 for object removals, which read nothing. */
export function sourceBytesOf(job: Job): number {
  return job.type === "compaction" ? job.sources.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0) : 0;
}

export function isSameClaim(a: JobClaim, b: JobClaim): boolean {
  return a.job === b.job && a.token === b.token;
}
