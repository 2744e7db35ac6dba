import {
  FailureClass,
  type JobReport as WireReport,
  SourceFaultKind,
  type PollJobsRequest,
} from "@hearth/proto/hearth/metastore/v1";
import { InvalidArgumentError } from "@hearth/errors";
import { checkWireBlock } from "../block-index/check-wire-block.ts";
import type { JobOutcome, Poll } from "./poll.ts";
import type { CompactionSettings } from "../compaction/compaction-settings.ts";
import { claimFromWire, safeNumber } from "../compaction/decision-codec.ts";

const MAX_NAME_LENGTH = 256;
const MAX_REASON_LENGTH = 1_000;
/** One poll gets no more jobs than this, so that the IDs of their blocks fit into a command. */
const MAX_JOBS = 200;

const BLAMELESS_CLASSES = new Map<FailureClass, "transient" | "too_large">([
  [FailureClass.TRANSIENT, "transient"],
  [FailureClass.TOO_LARGE, "too_large"],
]);

/** The reason for a quarantine starts with this if the worker did not find the block's object. */
export const OBJECT_MISSING = "its object is missing";

/**
 * Decodes a worker's poll.
 *
 * @throws {InvalidArgumentError} if it is invalid.
 */
export function pollFromWire(request: PollJobsRequest, settings: CompactionSettings): Poll {
  if (request.worker === "" || request.worker.length > MAX_NAME_LENGTH)
    throw new InvalidArgumentError(`worker must not be empty, or longer than ${MAX_NAME_LENGTH} characters`);
  return {
    worker: request.worker,
    jobCapacity: Math.min(request.jobCapacity, MAX_JOBS),
    jobMemoryBytes: safeNumber(request.jobMemoryBytes),
    held: request.held.map(claimFromWire),
    reports: request.reports.map(({ claim, outcome }) => ({
      claim: claimFromWire(claim),
      outcome: outcomeFromWire(outcome),
    })),
    settings,
  };
}

function outcomeFromWire(outcome: WireReport["outcome"]): JobOutcome {
  switch (outcome.case) {
    case "compacted": {
      const repeatedRows = safeNumber(outcome.value.repeatedRows);
      const summedRows = safeNumber(outcome.value.summedRows);
      const deletedRows = new Map(
        outcome.value.deletedRows.map(({ tenant, rows }) => [tenant, safeNumber(rows)] as const),
      );
      const outputs = outcome.value.outputs.map(checkWireBlock);
      return { type: "compacted", outputs, repeatedRows, deletedRows, summedRows };
    }
    case "failed": {
      const faults = outcome.value.faults.map(({ block, kind, reason }) => ({
        block,
        reason: shortened(kind === SourceFaultKind.MISSING ? `${OBJECT_MISSING}: ${reason}` : reason),
      }));
      const failureClass = BLAMELESS_CLASSES.get(outcome.value.failureClass) ?? "bad_input";
      return { type: "failed", failureClass, reason: shortened(outcome.value.reason), faults };
    }
    case "deleted":
      return { type: "removed" };
    case "returned":
      return { type: "returned" };
    default:
      throw new InvalidArgumentError("a report has no outcome");
  }
}

function shortened(reason: string): string {
  return reason.slice(0, MAX_REASON_LENGTH).toWellFormed();
}
