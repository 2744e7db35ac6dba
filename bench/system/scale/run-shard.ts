import { create } from "@bufbuild/protobuf";
import { type BlockMeta, blockMetaToWire, nextKind } from "@hearth/block";
import { invariant } from "@hearth/errors";
import { JobCompactedSchema, JobDeletedSchema } from "@hearth/proto/hearth/metastore/v1";
import { HOUR_MS } from "@hearth/runtime/time-units";

import { defaultCompactionSettings } from "../../../services/metastore/src/compaction/compaction-settings.ts";
import type { CompactionJob, Job } from "../../../services/metastore/src/compaction/job-table.ts";
import { MetastoreState } from "../../../services/metastore/src/state/metastore-state.ts";
import { type FlushSettings, planFlush } from "../../../services/segment-writer/src/flush/plan-flush.ts";
import { sum } from "../../support/statistics.ts";
import { segmentOf } from "./place-load.ts";
import { blockOf, START_MS, type Stream, WIRE_BYTES_PER_PROFILE } from "./workload.ts";
import type { JobOutcome, JobReport, Poll } from "../../../services/metastore/src/planning/plan-reports.ts";
import { applyPoll, nowAt } from "../../../services/metastore/test/support/planned-commands.ts";

export interface ShardLoad {
  readonly streams: readonly Stream[];
  /** The time between consecutive segments. */
  readonly stepMs: number;
}

/** Summarizes one hour of activity in one shard. */
export interface ShardHour {
  /** Statistics about the new blocks at each level: their count, total size and total time span. */
  readonly levels: readonly { count: number; sizeBytes: number; spanMs: number }[];
  jobCount: number;
  /** The total number of datasets read by compaction jobs. */
  readCount: number;
}

export const POLL: Poll = {
  worker: "worker",
  jobCapacity: 100,
  jobMemoryBytes: 512n << 20n,
  held: [],
  reports: [],
  settings: defaultCompactionSettings,
};

/**
 * Returns how long a segment stays open under the given load. We find out by advancing time one
 * millisecond at a time until the segment writer's planner decides to flush.
 */
export function segmentDurationMs(streams: readonly Stream[], settings: FlushSettings): number {
  const profilesPerMs = sum(streams.map((stream) => stream.profilesPerSecond)) / 1000;
  const earlyFlushAtMs = HOUR_MS / settings.uploadsPerHour;
  const shard = { openedAtMs: 0, lastClosedAtMs: 0, earlyFlushAtMs, isBuilding: false, isDraining: false };
  for (let nowMs = 1; ; nowMs++) {
    const batchCount = nowMs * profilesPerMs;
    const content = { batchCount, bufferedBytes: batchCount * WIRE_BYTES_PER_PROFILE, largestPushBytes: 0 };
    if (planFlush({ ...shard, ...content }, nowMs, settings).type === "flush") return nowMs;
  }
}

/**
 * Simulates one shard by registering its segments with a metastore and running the resulting
 * compaction jobs. Every job finishes before the worker's next poll.
 *
 * The simulation covers 2.5 hours, which is long enough for all levels to reach a steady state.
 *
 * @returns the statistics for the last hour, and the final state of the metastore.
 */
export function runShard({ streams, stepMs }: ShardLoad): { hour: ShardHour; state: MetastoreState } {
  const state = new MetastoreState();
  const [warmUp, hour] = [emptyHour(), emptyHour()];
  let reports: JobReport[] = [];
  for (let atMs = 0; atMs < 2.5 * HOUR_MS; atMs += stepMs) {
    const tally = atMs < 1.5 * HOUR_MS ? warmUp : hour;
    const nowMs = START_MS + atMs + stepMs;
    const segment = segmentOf(streams, 1, nowMs - stepMs, stepMs);
    state.compaction.addBlock(segment, nowAt(nowMs));
    count(tally, segment);
    if (atMs % 2_000 >= stepMs) continue;
    const { assigned, rejections } = applyPoll(state, { ...POLL, reports }, nowAt(nowMs));
    invariant(rejections.length === 0, `a report was rejected: ${rejections[0]?.reason}`);
    reports = assigned.map((claim) => ({
      claim,
      outcome: runJob(state.compaction.jobs.get(claim.job)!, state, tally),
    }));
  }
  return { hour, state };
}

function runJob(job: Job, { index }: MetastoreState, tally: ShardHour): JobOutcome {
  if (job.type === "removal") return { case: "deleted", value: create(JobDeletedSchema) };
  const sources = job.blocks.map((id) => index.get(id)!);
  const blocks = outputsOf(job, sources);
  tally.jobCount++;
  tally.readCount += sum(sources.map(({ datasets }) => datasets.length));
  for (const block of blocks) count(tally, block);
  return { case: "compacted", value: create(JobCompactedSchema, { outputs: blocks.map(blockMetaToWire) }) };
}

/** Returns the blocks that a job would make of its sources. */
export function outputsOf(
  job: Pick<CompactionJob, "shard" | "kind">,
  sources: readonly BlockMeta[],
): BlockMeta[] {
  const datasets = sources.flatMap((source) => source.datasets);
  return Array.from(
    Map.groupBy(datasets, ({ tenant }) => tenant),
    ([tenant, own]) =>
      blockOf({
        tenant,
        shard: job.shard,
        kind: nextKind(job.kind),
        minTimeMs: Math.min(...own.map(({ minTimeMs }) => minTimeMs)),
        maxTimeMs: Math.max(...own.map(({ maxTimeMs }) => maxTimeMs)),
        datasets: Array.from(
          Map.groupBy(own, ({ service }) => service),
          ([service, parts]) => ({
            tenant,
            service,
            rowCount: sum(parts.map(({ rowCount }) => rowCount)),
          }),
        ),
      }),
  );
}

function count({ levels }: ShardHour, block: BlockMeta): void {
  const level = levels[block.kind.storedLevel]!;
  level.count++;
  level.sizeBytes += block.sizeBytes;
  level.spanMs += block.maxTimeMs - block.minTimeMs + 1;
}

function emptyHour(): ShardHour {
  return {
    levels: [0, 1, 2, 3].map(() => ({ count: 0, sizeBytes: 0, spanMs: 0 })),
    jobCount: 0,
    readCount: 0,
  };
}
