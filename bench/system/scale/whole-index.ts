import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import {
  blockMetaFromWire,
  blockMetaToWire,
  packBlockMeta,
  PackedBlockList,
  kindOfLevel,
} from "@hearth/block";
import { defaultsOf } from "@hearth/config";
import { invariant } from "@hearth/errors";
import {
  type PollJobsRequest,
  JobReportSchema,
  PollJobsRequestSchema,
  PollJobsResponseSchema,
  QueryMetadataResponseSchema,
} from "@hearth/proto/hearth/metastore/v1";
import { queryFrontendSettings } from "@hearth/query-frontend";
import type { Stepwise } from "@hearth/runtime";

import { pollResponse } from "../../../services/metastore/src/leader/job-broker.ts";
import { checkBlocks } from "../../../services/metastore/src/leader/proposals/block-registry.ts";
import { blocksResponse } from "../../../services/metastore/src/rpc/blocks-response.ts";
import {
  type CommandEnvelope,
  encodeRegistration,
  STATE_VERSION,
} from "../../../services/metastore/src/state/command-codec.ts";
import { queryMetadata } from "../../../services/metastore/src/state/metadata-query.ts";
import { planQuery } from "../../../services/query-frontend/src/plan/plan-query.ts";
import type { MetastoreState } from "../../../services/metastore/src/state/metastore-state.ts";
import { plannedBlocks, SAMPLE_SECTIONS } from "../../../services/query-frontend/src/plan/planned-blocks.ts";
import { BLOCK_COST_BYTES } from "../../../services/query-frontend/src/service.ts";
import { sum } from "../../support/statistics.ts";
import { segmentOf } from "./place-load.ts";
import { outputsOf, POLL, type ShardLoad } from "./run-shard.ts";
import { blockOf, contentOf, START_MS } from "./workload.ts";
import { applyPoll, nowAt, pollOf } from "../../../services/metastore/test/support/planned-commands.ts";

/**
 * Registers `count` consecutive compacted blocks for every shard and tenant, and returns the end
 * time of the last block.
 */
export function addMerged(
  { compaction }: MetastoreState,
  shards: readonly ShardLoad[],
  { level, fromMs, spanMs, count }: { level: number; fromMs: number; spanMs: number; count: number },
): number {
  const endMs = fromMs + count * spanMs;
  for (let minTimeMs = fromMs; minTimeMs < endMs; minTimeMs += spanMs) {
    for (const [n, { streams }] of shards.entries()) {
      const content = contentOf(streams, minTimeMs, minTimeMs + spanMs);
      for (const [tenant, datasets] of Map.groupBy(content, (dataset) => dataset.tenant))
        compaction.addBlock(
          blockOf({
            tenant,
            shard: n + 1,
            kind: kindOfLevel(level),
            minTimeMs,
            maxTimeMs: minTimeMs + spanMs - 1,
            datasets,
          }),
          nowAt(endMs),
        );
    }
  }
  return endMs;
}

/**
 * Registers one second's worth of segments from all writers. Returns the number of commands, their
 * total size, and the CPU time that the leader needs to check them and each node to apply them.
 */
export function applyOneSecond(state: MetastoreState, shards: readonly ShardLoad[], fromMs: number) {
  const requests = shards.flatMap(({ streams, stepMs }, n) => {
    const segments = Array.from({ length: Math.round(1000 / stepMs) }, (_, at) =>
      segmentOf(streams, n + 1, fromMs + at * stepMs, stepMs),
    );
    return segments
      .filter(({ datasets }) => datasets.length > 0)
      .map((segment) => ({
        packedBlocks: [packBlockMeta(segment)],
        envelope: envelopeAt(fromMs),
      }));
  });
  const { value: commands, cpuMs: checkMs } = timed(() =>
    requests.map((request) => {
      const packedBlocks = checkBlocks(request.packedBlocks).valid.map(({ packed }) => packed);
      return encodeRegistration({ packedBlocks, forgottenCount: 0 }, request.envelope);
    }),
  );
  const before = state.index.blockCount;
  const { cpuMs: applyMs } = timed(() => commands.map((command) => state.apply(command)));
  invariant(state.index.blockCount === before + commands.length, "all segments are registered");
  return { count: commands.length, sizeBytes: sum(commands.map(({ length }) => length)), checkMs, applyMs };
}

/**
 * Lets a worker poll `count` times. Each time it reports a job of segments, and takes the next one.
 * Returns the CPU time per poll: to apply it, and for the leader to plan and respond.
 */
export function runPolls(state: MetastoreState, count: number, nowMs: number) {
  const totals = { applyMs: 0, allMs: 0 };
  const apply = (command: Uint8Array) => {
    const { value, cpuMs } = timed(() => state.apply(command));
    totals.applyMs += cpuMs;
    return value;
  };
  let reports: PollJobsRequest["reports"] = [];
  for (let n = 0; n < count; n++) {
    const sent = toBinary(
      PollJobsRequestSchema,
      create(PollJobsRequestSchema, { worker: "busy", jobCapacity: 1, reports }),
    );
    const { value: result, cpuMs } = timed(() =>
      applyPoll(state, pollOf(fromBinary(PollJobsRequestSchema, sent), POLL.settings), nowAt(nowMs), {
        apply,
      }),
    );
    invariant(result.rejections.length === 0, "the report is accepted");
    const polled = timed(() => {
      const response = pollResponse(result, state, POLL.settings.leaseMs);
      toBinary(PollJobsResponseSchema, response);
      return response.compactions;
    });
    invariant(polled.value[0]?.level === 0, "there are enough segments");
    reports = polled.value.map((job) =>
      create(JobReportSchema, {
        claim: job.claim,
        outcome: {
          case: "compacted",
          value: {
            outputs: outputsOf(
              { shard: job.shard, kind: kindOfLevel(job.level) },
              job.sources.map(blockMetaFromWire),
            ).map(blockMetaToWire),
          },
        },
      }),
    );
    totals.allMs += cpuMs + polled.cpuMs;
  }
  return { applyMs: totals.applyMs / count, leaderMs: (totals.allMs - totals.applyMs) / count };
}

function envelopeAt(nowMs: number): CommandEnvelope {
  return { version: STATE_VERSION, stampNanos: BigInt(nowMs) * 1_000_000n };
}

/**
 * Looks up the blocks for a flame graph query over the index's whole time range, and plans the
 * query. These are the steps that a metastore and a query frontend in different processes perform.
 */
export function planFlameGraph(
  { index, deletions }: MetastoreState,
  { tenant, name }: { tenant: string; name?: string },
) {
  const predicates =
    name === undefined ? [] : [{ name: "service_name", matches: (value: string) => value === name }];
  const query = { tenants: [tenant], startMs: START_MS, endMs: 2 * START_MS, predicates };
  const bounds = { ...defaultsOf(queryFrontendSettings), blockCostBytes: BLOCK_COST_BYTES };
  function* lookUp(): Stepwise<Uint8Array> {
    const blocks = yield* queryMetadata(index, deletions.scopes, query);
    return toBinary(QueryMetadataResponseSchema, yield* blocksResponse(blocks, new PackedBlockList()));
  }
  function* plan(response: Uint8Array): Stepwise<number[]> {
    const blocks = yield* plannedBlocks(fromBinary(QueryMetadataResponseSchema, response), SAMPLE_SECTIONS);
    return [blocks.length, (yield* planQuery(blocks, bounds)).leaves.length];
  }
  const found = timed(() => longestStep(lookUp()));
  const planned = timed(() => longestStep(plan(found.value.result)));
  return {
    counts: planned.value.result,
    lookupMs: found.cpuMs,
    planMs: planned.cpuMs,
    longestMs: Math.max(found.value.longestMs, planned.value.longestMs),
  };
}

/**
 * Runs a computation, and measures the longest that it would keep a thread busy beyond the end of a
 * turn. Reading the CPU time is slow, so we read it only when a millisecond has passed.
 */
function longestStep<T>(steps: Stepwise<T>): { result: T; longestMs: number } {
  for (let longestMs = 0; ;) {
    const { value: step, cpuMs } = timed(() => {
      const untilMs = performance.now() + 1;
      let next = steps.next();
      while (!next.done && performance.now() < untilMs) next = steps.next();
      return next;
    });
    longestMs = Math.max(longestMs, cpuMs);
    if (step.done) return { result: step.value, longestMs };
  }
}

/**
 * Runs `work` and measures the CPU time that it uses on this thread. We prefer CPU time to
 * wall-clock time because it is less affected by other processes.
 */
export function timed<T>(work: () => T): { value: T; cpuMs: number } {
  const before = process.threadCpuUsage();
  const value = work();
  const { user, system } = process.threadCpuUsage(before);
  return { value, cpuMs: (user + system) / 1000 };
}
