import { create } from "@bufbuild/protobuf";
import { blockMetaToWire } from "@hearth/block";
import { deletionToWire } from "@hearth/block/deletions";
import {
  CompactionJobSchema,
  CompactionService,
  DeletionJobSchema,
  PollJobsResponseSchema,
  ReportRefusalSchema,
  type PollJobsResponse,
} from "@hearth/proto/hearth/metastore/v1";
import { implement, type ServiceRegistration } from "@hearth/rpc";
import { MAX_COMMAND_BYTES } from "../state/command-codec.ts";
import type { JobBroker, WorkOrder } from "../leader/job-broker.ts";
import { withoutLabels } from "../block-index/without-labels.ts";
import { claimToWire, placeToWire } from "../compaction/decision-codec.ts";

/**
 * The maximum request size. Each request becomes a log command of about the same size, so this
 * limit is derived from the maximum command size.
 */
const READ_MAX_BYTES = MAX_COMMAND_BYTES + 1024;

/** Implements `CompactionService`, which assigns jobs to compaction workers. */
export function compactionService(deps: {
  broker: JobBroker;
  blockFormat: () => number;
}): ServiceRegistration {
  return implement(
    CompactionService,
    {
      pollJobs: async (request, context) => ({
        ...orderToWire(await deps.broker.poll(request, context.signal)),
        blockFormat: deps.blockFormat(),
      }),
    },
    { readMaxBytes: READ_MAX_BYTES },
  );
}

export function orderToWire({
  compactions,
  removals,
  revoked,
  refusals,
  leaseMs,
}: WorkOrder): PollJobsResponse {
  return create(PollJobsResponseSchema, {
    compactions: compactions.map(({ job, sources, deletions }) =>
      create(CompactionJobSchema, {
        claim: claimToWire({ job: job.number, token: job.token }),
        shard: job.shard,
        level: job.level,
        // A rollup takes its label sets from the metadata of its sources.
        sources: sources.map((source) => blockMetaToWire(job.period ? source : withoutLabels(source))),
        deletions: deletions.map(deletionToWire),
        deletionsApplied: BigInt(job.deletionsUpTo),
        isRewrite: job.isRewrite,
        outputLevel: job.outputLevel,
        periodStartMs: BigInt(job.period?.startMs ?? 0),
      }),
    ),
    deletions: removals.map(({ claim, objects, successors }) =>
      create(DeletionJobSchema, {
        claim: claimToWire(claim),
        objects: objects.map(placeToWire),
        successors: successors.map(placeToWire),
      }),
    ),
    revoked: revoked.map(claimToWire),
    refusals: refusals.map(({ claim, reason }) =>
      create(ReportRefusalSchema, { claim: claimToWire(claim), reason }),
    ),
    leaseMs: BigInt(leaseMs),
  });
}
