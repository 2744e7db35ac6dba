import { expectKnownFormat } from "@hearth/block";
import { InvalidArgumentError } from "@hearth/errors";
import type { JobReport as WireReport, PollJobsRequest } from "@hearth/proto/hearth/metastore/v1";
import type { CompactionSettings } from "../compaction/compaction-settings.ts";
import { claimFromWire } from "../compaction/decision-codec.ts";
import type { JobClaim } from "../compaction/job-table.ts";

const MAX_NAME_LENGTH = 256;
/** One poll gets no more jobs than this, so that the IDs of their blocks fit into a command. */
const MAX_JOBS = 200;

/** A worker's validated `PollJobsRequest`, with job numbers and fencing tokens as `number`s. */
export interface Poll extends Readonly<Pick<PollJobsRequest, "worker" | "jobCapacity" | "jobMemoryBytes">> {
  readonly held: readonly JobClaim[];
  readonly reports: readonly JobReport[];
  readonly settings: CompactionSettings;
}

export interface JobReport {
  readonly claim: JobClaim;
  readonly outcome: JobOutcome;
}

export type JobOutcome = Exclude<WireReport["outcome"], { case: undefined }>;

/** The response to a poll. */
export interface PollResult {
  /**
   * The jobs that are assigned to the worker but were not listed in its poll. These are either new
   * assignments or earlier assignments that the worker missed because a response was lost.
   */
  readonly assigned: readonly JobClaim[];
  /** The jobs that the worker listed in its poll even though it no longer holds their leases. */
  readonly revoked: readonly JobClaim[];
  /** The job reports that were rejected, each with the reason. */
  readonly rejections: readonly { readonly claim: JobClaim; readonly reason: string }[];
}

/**
 * @throws {InvalidArgumentError} if the poll is invalid.
 * @throws {UnsupportedVersionError} if an output has a format that this build cannot read.
 */
export function validatePoll(request: PollJobsRequest, settings: CompactionSettings): Poll {
  if (request.worker === "" || request.worker.length > MAX_NAME_LENGTH)
    throw new InvalidArgumentError(`worker must not be empty, or longer than ${MAX_NAME_LENGTH} characters`);
  const reports = request.reports.map(({ claim, outcome }) => {
    if (outcome.case === undefined) throw new InvalidArgumentError("a report has no outcome");
    // Reject an unknown format here. `planReports` would count it as a failure of the sources.
    if (outcome.case === "compacted") outcome.value.outputs.forEach(expectKnownFormat);
    return { claim: claimFromWire(claim), outcome };
  });
  const jobCapacity = Math.min(request.jobCapacity, MAX_JOBS);
  return { ...request, jobCapacity, held: request.held.map(claimFromWire), reports, settings };
}
