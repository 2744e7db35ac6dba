import { create, toBinary, type MessageInitShape } from "@bufbuild/protobuf";
import {
  blockMetaFromWire,
  blockMetaToWire,
  type BlockMeta,
  BLOCK_FORMATS,
  rollupPeriodOf,
} from "@hearth/block";
import { deletionFromWire } from "@hearth/block/deletions";
import { assertNever, DataLossError, DomainError } from "@hearth/errors";
import {
  FailureClass,
  JobReportSchema,
  type ObjectRef,
  PollJobsRequestSchema,
  SourceFaultKind,
  type CompactionJob as WireCompactionJob,
  type DeletionJob as WireObjectRemovalJob,
  type JobClaim as WireClaim,
  type JobReport as WireReport,
  type PollJobsRequest,
  type PollJobsResponse,
} from "@hearth/proto/hearth/metastore/v1";

import type { Poll, PollAnswer } from "../jobs/held-jobs.ts";
import type { Job, JobClaim, JobOutcome, JobReport } from "../jobs/job.ts";

const MAX_UINT32 = 2 ** 32 - 1;

const WIRE_CLASSES = {
  transient: FailureClass.TRANSIENT,
  too_large: FailureClass.TOO_LARGE,
  bad_input: FailureClass.BAD_INPUT,
} as const;

type Unreadable = PollAnswer["unreadable"][number];

export function encodePoll(worker: string, poll: Poll): PollJobsRequest {
  return create(PollJobsRequestSchema, {
    worker,
    jobCapacity: Math.min(poll.jobCapacity, MAX_UINT32),
    jobMemoryBytes: BigInt(poll.jobMemoryBytes),
    held: poll.held.map(encodeClaim),
    reports: poll.reports.map(encodeReport),
  });
}

/** Returns the size of a job report in its protobuf encoding. */
export function reportSizeBytes(report: JobReport): number {
  return toBinary(JobReportSchema, encodeReport(report)).length;
}

/**
 * Converts the metastore's poll response into a {@link PollAnswer}.
 *
 * @throws {DataLossError} if a number in the response is out of range.
 */
export function decodeAnswer(response: PollJobsResponse): PollAnswer {
  const unreadable: Unreadable[] = [];
  const maxFormatVersion = response.blockFormat || BLOCK_FORMATS.oldest;
  const jobs = [
    ...response.compactions.map((job) =>
      readable(job, (wire) => decodeCompaction(wire, maxFormatVersion), unreadable),
    ),
    ...response.deletions.map((job) => readable(job, decodeObjectRemoval, unreadable)),
  ].filter((job) => job !== undefined);
  return {
    jobs,
    unreadable,
    revoked: response.revoked.map(decodeClaim),
    refusals: response.refusals.map(({ claim, reason }) => ({ claim: decodeClaim(claim), reason })),
    // If the response has no lease duration, treat the leases as never expiring.
    leaseMs: toNumber(response.leaseMs) || Infinity,
  };
}

function readable<W extends WireCompactionJob | WireObjectRemovalJob>(
  wire: W,
  decode: (wire: W) => Job,
  unreadable: Unreadable[],
): Job | undefined {
  try {
    return decode(wire);
  } catch (error) {
    if (!(error instanceof DomainError)) throw error;
    unreadable.push({ claim: decodeClaim(wire.claim), reason: error.message });
    return undefined;
  }
}

function decodeCompaction(wire: WireCompactionJob, maxFormatVersion: number): Job {
  const { shard, level, isRewrite, outputLevel } = wire;
  const sources = wire.sources.map(blockMetaFromWire);
  const list = wire.deletions.map(deletionFromWire);
  const deletions = { list, upTo: toNumber(wire.deletionsApplied), isRewrite };
  const claim = decodeClaim(wire.claim);
  const period = rollupPeriodOf(outputLevel, toNumber(wire.periodStartMs));
  return {
    type: "compaction",
    claim,
    shard,
    level,
    sources,
    deletions,
    outputLevel,
    period,
    maxFormatVersion,
  };
}

function decodeObjectRemoval(wire: WireObjectRemovalJob): Job {
  const locationOf = ({ block, tenant, shard, level }: ObjectRef) => ({ id: block, tenant, shard, level });
  const successors = wire.successors.map((ref) => ({ ...locationOf(ref), sizeBytes: Number(ref.sizeBytes) }));
  return {
    type: "object removal",
    claim: decodeClaim(wire.claim),
    objects: wire.objects.map(locationOf),
    successors,
  };
}

function encodeReport({ claim, outcome }: JobReport): WireReport {
  return create(JobReportSchema, { claim: encodeClaim(claim), outcome: encodeOutcome(outcome) });
}

function encodeOutcome(outcome: JobOutcome): MessageInitShape<typeof JobReportSchema>["outcome"] & {} {
  switch (outcome.type) {
    case "compacted": {
      const deletedRows = Array.from(outcome.deletedRows, ([tenant, rows]) => ({
        tenant,
        rows: BigInt(rows),
      }));
      const outputs = outcome.outputs.map((meta) => blockMetaToWire(indexEntryOf(meta)));
      return {
        case: "compacted",
        value: {
          outputs,
          repeatedRows: BigInt(outcome.repeatedRows),
          deletedRows,
          summedRows: BigInt(outcome.summedRows),
        },
      };
    }
    case "removed":
      return { case: "deleted", value: {} };
    case "failed": {
      const faults = outcome.faults.map(({ block, kind, reason }) => ({
        block,
        kind: kind === "missing" ? SourceFaultKind.MISSING : SourceFaultKind.DAMAGED,
        reason,
      }));
      const failureClass = WIRE_CLASSES[outcome.failureClass];
      return { case: "failed", value: { failureClass, reason: outcome.reason, faults } };
    }
    case "returned":
      return { case: "returned", value: {} };
    default:
      return assertNever(outcome);
  }
}

/**
 * Trims a block's metadata before it is sent to the metastore. Of the fields in `origin`, the index
 * needs only `deletionsApplied`. The full origin remains available in the stored block.
 */
function indexEntryOf({ origin, ...meta }: BlockMeta): BlockMeta {
  const deletionsApplied = origin?.deletionsApplied;
  if (deletionsApplied === undefined) return meta;
  return { ...meta, origin: { sources: [], outputCount: 0, deletionsApplied } };
}

function encodeClaim({ job, token }: JobClaim): MessageInitShape<typeof JobReportSchema>["claim"] & {} {
  return { job: BigInt(job), token: BigInt(token) };
}

function decodeClaim(wire: WireClaim | undefined): JobClaim {
  return { job: toNumber(wire?.job ?? 0n), token: toNumber(wire?.token ?? 0n) };
}

function toNumber(value: bigint): number {
  const number = Number(value);
  if (!Number.isSafeInteger(number)) throw new DataLossError(`number is out of range: value=${value}`);
  return number;
}
