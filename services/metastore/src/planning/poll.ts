import type { FailureClass } from "@hearth/errors";
import type { CheckedBlock } from "../block-index/check-wire-block.ts";
import type { CompactionSettings } from "../compaction/compaction-settings.ts";
import type { JobClaim } from "../compaction/job-table.ts";

/** A request in which a compaction worker reports on its current jobs and asks for new ones. */
export interface Poll {
  readonly worker: string;
  /** The number of additional jobs that the worker can take on. */
  readonly jobCapacity: number;
  /** The memory that one job may take on this worker, or 0 for no limit. */
  readonly jobMemoryBytes: number;
  /** Jobs that the worker is still working on. Their leases are renewed. */
  readonly held: readonly JobClaim[];
  readonly reports: readonly JobReport[];
  readonly settings: CompactionSettings;
}

export interface JobReport {
  readonly claim: JobClaim;
  readonly outcome: JobOutcome;
}

export type JobOutcome =
  | ({ readonly type: "compacted"; readonly outputs: readonly CheckedBlock[] } & DroppedRows)
  | {
      readonly type: "failed";
      readonly failureClass: FailureClass;
      readonly reason: string;
      readonly faults: readonly SourceFault[];
    }
  | { readonly type: "removed" }
  | { readonly type: "returned" };

/** Counts the source rows that a job left out of its outputs, broken down by reason. */
export interface DroppedRows {
  /** The number of rows dropped as duplicates. */
  readonly repeatedRows: number;
  /** The number of rows dropped by deletions, keyed by tenant. */
  readonly deletedRows: ReadonlyMap<string, number>;
  /** The number of rows that were summed into another row. */
  readonly summedRows: number;
}

/** A source block that caused a job to fail. */
export interface SourceFault {
  readonly block: string;
  /** A description of the problem, for display to operators. */
  readonly reason: string;
}

/** The response to a poll. */
export interface PollResult {
  /**
   * The jobs that are assigned to the worker but were not listed in its poll. These are either new
   * assignments or earlier assignments that the worker missed because a response was lost.
   */
  readonly assigned: readonly JobClaim[];
  /** The jobs that the worker listed in its poll even though it no longer holds their leases. */
  readonly revoked: readonly JobClaim[];
  /** The job reports that were refused, each with the reason. */
  readonly refusals: readonly { readonly claim: JobClaim; readonly reason: string }[];
}
