import {
  CompactionService,
  CompactionAdminService,
  CompactEarlyResponseSchema,
  GetCompactionReportResponseSchema,
  type JobStatusSchema,
  type LevelReportSchema,
  ReleaseBlocksResponseSchema,
  type TenantReportSchema,
  type GetCompactionReportResponse,
  type ReleaseBlocksRequest,
} from "@hearth/proto/hearth/metastore/v1";
import { implement, type ServiceRegistration } from "@hearth/rpc";
import { MAX_COMMAND_BYTES } from "../state/command-codec.ts";
import type { JobBroker } from "../leader/job-broker.ts";
import { create, type MessageInitShape } from "@bufbuild/protobuf";
import { InvalidArgumentError } from "@hearth/errors";
import { isUlid } from "@hearth/runtime";
import type { CommandProposer } from "../leader/proposals/command-proposer.ts";
import {
  compactionReport,
  type CompactionReport,
  type LevelReport,
  type ReportSettings,
  type TenantReport,
} from "../state/compaction-report.ts";
import type { Job } from "../compaction/job-table.ts";
import type { StateReader } from "../state-reader.ts";
import type { Discards } from "../leader/discards.ts";
import { planReleases } from "../planning/failed-jobs.ts";
import { refToWire } from "../compaction/decision-codec.ts";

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
        ...(await deps.broker.poll(request, context.signal)),
        blockFormat: deps.blockFormat(),
      }),
    },
    { readMaxBytes: READ_MAX_BYTES },
  );
}

export interface CompactionAdminDeps {
  readonly reader: StateReader;
  readonly proposer: CommandProposer;
  readonly discards: Pick<Discards, "request">;
  readonly settings: ReportSettings;
  /** Briefly makes compaction merge new blocks (segments) sooner. May throw a `NotLeaderError`. */
  readonly compactEarly: () => void;
}

/** The maximum number of block IDs per request. */
const MAX_IDS = 10_000;

/**
 * Implements `CompactionAdminService`, which lets operators inspect compaction and release blocks
 * from quarantine, where compaction leaves them alone.
 */
export function compactionAdminService(deps: CompactionAdminDeps): ServiceRegistration {
  return implement(CompactionAdminService, {
    getCompactionReport: (_request, context) =>
      deps.reader.read(context.signal, (state) => reportToWire(compactionReport(state, deps.settings))),
    async releaseBlocks(request, context) {
      const count = await releaseBlocks(deps, request, context.signal);
      return create(ReleaseBlocksResponseSchema, {
        releasedCount: count ?? 0,
        isPending: count === undefined,
      });
    },
    compactEarly() {
      deps.compactEarly();
      return create(CompactEarlyResponseSchema);
    },
  });
}

/** Returns the number of blocks, or undefined while those to discard are being verified. */
async function releaseBlocks(
  { discards, proposer, reader }: CompactionAdminDeps,
  { blocks: ids, discard }: ReleaseBlocksRequest,
  signal: AbortSignal,
): Promise<number | undefined> {
  if (ids.length > MAX_IDS) {
    throw new InvalidArgumentError(`too many blocks in one request: blocks=${ids.length} limit=${MAX_IDS}`);
  }
  const invalid = ids.find((id) => !isUlid(id));
  if (invalid !== undefined)
    throw new InvalidArgumentError(`blocks: not a block id: ${invalid.slice(0, 64)}`);
  if (discard && ids.length === 0) {
    throw new InvalidArgumentError("blocks: name the blocks to discard, since their data will be deleted");
  }
  if (discard) return discards.request(ids, signal);
  const { decisions, leftOutCount } = await reader.read(signal, ({ compaction: { notes, leftOut } }) => ({
    decisions: planReleases(notes, ids),
    leftOutCount: ids.length === 0 ? leftOut.count : ids.filter((id) => leftOut.get(id)).length,
  }));
  let count = decisions.length + leftOutCount;
  // Only a rebuild can tell whether a block that was left out can be registered now.
  if (leftOutCount > 0) decisions.push({ type: "request-rebuild" });
  // Even an empty command checks that this node leads, and that it owns the bucket.
  for (let start = 0; start === 0 || start < decisions.length; start += MAX_IDS)
    count -= (await proposer.record(decisions.slice(start, start + MAX_IDS), signal)).skipped.length;
  return count;
}

function reportToWire(report: CompactionReport): GetCompactionReportResponse {
  const { storedCount, storedBytes, oldestSinceMs, removedCount } = report.tombstones;
  return create(GetCompactionReportResponseSchema, {
    logTimeMs: BigInt(report.logTimeMs),
    levels: report.levels.map(levelToWire),
    jobs: report.jobs.map(jobToWire),
    jobCount: report.jobCount,
    quarantined: report.quarantined.map(({ block, reason, sinceMs }) => ({
      block: refToWire(block),
      reason,
      sinceMs: BigInt(sinceMs),
    })),
    quarantinedCount: report.quarantinedCount,
    tombstones: {
      storedCount,
      storedBytes: BigInt(storedBytes),
      oldestSinceMs: BigInt(oldestSinceMs ?? 0),
      deletedCount: removedCount,
    },
    tenants: report.tenants.map(tenantToWire),
    tenantCount: report.tenantCount,
  });
}

function levelToWire({
  kind,
  sizeBytes,
  waitingBytes,
  oldestWaitingMs,
  ...counts
}: LevelReport): MessageInitShape<typeof LevelReportSchema> {
  return {
    ...counts,
    level: kind.storedLevel,
    sizeBytes: BigInt(sizeBytes),
    waitingBytes: BigInt(waitingBytes),
    oldestWaitingMs: BigInt(oldestWaitingMs ?? 0),
  };
}

function jobToWire(job: Job): MessageInitShape<typeof JobStatusSchema> {
  const { number, token, worker, leaseEndsMs, failures, backoff, blocks } = job;
  const common = {
    claim: { job: BigInt(number), token: BigInt(token) },
    worker,
    leaseEndsMs: BigInt(leaseEndsMs),
    failures: failures + (backoff?.count ?? 0),
    setAsideReason: backoff?.reason ?? "",
    setAsideUntilMs: BigInt(backoff?.untilMs ?? 0),
    blockCount: blocks.length,
  };
  if (job.type === "removal") return { ...common, isDeletion: true };
  const { tenant, shard, kind, sizeBytes, targetKind } = job;
  const levels = { level: kind.storedLevel, outputLevel: targetKind?.storedLevel ?? 0 };
  return { ...common, tenant, shard, ...levels, sizeBytes: BigInt(sizeBytes) };
}

function tenantToWire({
  tenant,
  stats,
  retentionMs,
  retentionBytes,
  expiry,
  downsampling,
}: TenantReport): MessageInitShape<typeof TenantReportSchema> {
  return {
    tenant,
    sizeBytes: BigInt(stats.sizeBytes),
    blockCount: stats.blockCount,
    oldestProfileTimeMs: BigInt(stats.minTimeMs),
    newestProfileTimeMs: BigInt(stats.maxTimeMs),
    retentionMs: BigInt(retentionMs),
    retentionBytes: BigInt(retentionBytes),
    expiryBeginsMs: BigInt(expiry?.beginsMs ?? 0),
    expiryEndsMs: BigInt(expiry?.endsMs ?? 0),
    downsampling: downsampling.map(({ kind, afterMs, blockCount, sizeBytes }) => ({
      level: kind.storedLevel,
      afterMs: BigInt(afterMs),
      blockCount,
      sizeBytes: BigInt(sizeBytes),
    })),
  };
}
