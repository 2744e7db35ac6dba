import { blockMetaToWire } from "@hearth/block";
import { defaultsOf } from "@hearth/config";
import { invariant } from "@hearth/errors";
import { queryFrontendSettings } from "@hearth/query-frontend";

import { encodeAddBlocks } from "../../services/metastore/src/state/command-codec.ts";
import { queryMetadata } from "../../services/metastore/src/state/metadata-query.ts";
import { planQuery } from "../../services/query-frontend/src/plan/plan-query.ts";
import type { MetastoreState } from "../../services/metastore/src/state/metastore-state.ts";
import { plannedBlock, TREE_SECTIONS } from "../../services/query-frontend/src/execute/planned-blocks.ts";
import { BLOCK_COST_BYTES } from "../../services/query-frontend/src/service.ts";
import { segmentOf } from "./place-load.ts";
import type { ShardLoad } from "./run-shard.ts";
import { blockOf, contentOf, START_MS, sum } from "./workload.ts";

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
          blockOf({ tenant, shard: n + 1, level, minTimeMs, maxTimeMs: minTimeMs + spanMs - 1, datasets }),
          endMs,
        );
    }
  }
  return endMs;
}

/**
 * Applies one second's worth of segment registrations from all writers. Returns the number of
 * commands, their total size and the CPU time spent applying them.
 */
export function applyOneSecond(state: MetastoreState, shards: readonly ShardLoad[], fromMs: number) {
  const envelope = { version: 1, stampNanos: BigInt(fromMs) * 1_000_000n, requestId: new Uint8Array(0) };
  const commands = shards.flatMap(({ streams, stepMs }, n) => {
    const segments = Array.from({ length: Math.round(1000 / stepMs) }, (_, at) =>
      segmentOf(streams, n + 1, fromMs + at * stepMs, stepMs),
    );
    return segments
      .filter(({ datasets }) => datasets.length > 0)
      .map((segment) => encodeAddBlocks([blockMetaToWire(segment)], envelope));
  });
  const before = state.index.blockCount;
  const { cpuMs } = timed(() => commands.map((command) => state.apply(command)));
  invariant(state.index.blockCount === before + commands.length, "all segments are registered");
  return { count: commands.length, sizeBytes: sum(commands.map(({ length }) => length)), cpuMs };
}

/**
 * Looks up the blocks for a flame graph query over the index's whole time range, and plans the
 * query. These are the same steps that the metastore and the query frontend perform, but without
 * caching.
 */
export function planFlameGraph(
  { index, deletions }: MetastoreState,
  { tenant, name }: { tenant: string; name?: string },
) {
  const predicates =
    name === undefined ? [] : [{ name: "service_name", matches: (value: string) => value === name }];
  const query = { tenants: [tenant], startMs: START_MS, endMs: 2 * START_MS, predicates };
  const found = timed(() =>
    queryMetadata(index, deletions.scopes, query).map((block) => blockMetaToWire(block.read())),
  );
  const bounds = { ...defaultsOf(queryFrontendSettings), blockCostBytes: BLOCK_COST_BYTES };
  const plan = timed(() =>
    planQuery(
      found.value.map((meta) => plannedBlock(meta, TREE_SECTIONS)),
      bounds,
    ),
  );
  return {
    blockCount: found.value.length,
    leafCount: plan.value.leaves.length,
    lookupMs: found.cpuMs,
    planMs: plan.cpuMs,
  };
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
