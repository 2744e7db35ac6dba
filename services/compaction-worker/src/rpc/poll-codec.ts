import { create, toBinary, type MessageInitShape } from "@bufbuild/protobuf";
import {
  blockMetaFromWire,
  BLOCK_FORMATS,
  rollupPeriodOf,
  kindOfLevel,
  targetKindOfLevel,
} from "@hearth/block";
import { deletionFromWire } from "@hearth/block/deletions";
import { DataLossError, DomainError } from "@hearth/errors";
import {
  JobReportSchema,
  type ObjectRef,
  PollJobsRequestSchema,
  type CompactionJob as WireCompactionJob,
  type DeletionJob as WireObjectRemovalJob,
  type JobClaim as WireClaim,
  type JobReport as WireReport,
  type PollJobsRequest,
  type PollJobsResponse,
} from "@hearth/proto/hearth/metastore/v1";

import type { Poll, PollResponse } from "../jobs/held-jobs.ts";
import type { Job, JobClaim, JobReport } from "../jobs/job.ts";

const MAX_UINT32 = 2 ** 32 - 1;

type Unreadable = PollResponse["unreadable"][number];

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
 * Converts the metastore's poll response into a {@link PollResponse}.
 *
 * @throws {DataLossError} if a number in the response is out of range.
 */
export function decodePollResponse(response: PollJobsResponse): PollResponse {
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
    rejections: response.rejections.map(({ claim, reason }) => ({ claim: decodeClaim(claim), reason })),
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
  const { shard, isRewrite } = wire;
  const [kind, targetKind] = [kindOfLevel(wire.level), targetKindOfLevel(wire.outputLevel)];
  const sources = wire.sources.map(blockMetaFromWire);
  const list = wire.deletions.map(deletionFromWire);
  const deletions = { list, upTo: toNumber(wire.deletionsApplied), isRewrite };
  const claim = decodeClaim(wire.claim);
  const period = targetKind && rollupPeriodOf(targetKind, toNumber(wire.periodStartMs));
  return { type: "compaction", claim, shard, kind, sources, deletions, targetKind, period, maxFormatVersion };
}

function decodeObjectRemoval(wire: WireObjectRemovalJob): Job {
  const locationOf = ({ block, tenant, shard, level }: ObjectRef) => ({
    id: block,
    tenant,
    shard,
    kind: kindOfLevel(level),
  });
  const replacements = wire.replacements.map((ref) => ({
    ...locationOf(ref),
    sizeBytes: Number(ref.sizeBytes),
  }));
  return {
    type: "object removal",
    claim: decodeClaim(wire.claim),
    objects: wire.objects.map(locationOf),
    replacements,
  };
}

function encodeReport({ claim, outcome }: JobReport): WireReport {
  return create(JobReportSchema, { claim: encodeClaim(claim), outcome });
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
