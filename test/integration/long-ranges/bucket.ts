/** Stores blocks and rollups in memory, and finds them as the metastore would. */
import { create } from "@bufbuild/protobuf";
import {
  type BlockMeta,
  blockMetaToWire,
  type DatasetMeta,
  type RollupPeriod,
  rollupPeriodOf,
  type TimeSpan,
  isPastDayKind,
  kindOfLevel,
} from "@hearth/block";
import { type DataDeletion, deletionToWire } from "@hearth/block/deletions";
import {
  MatchType,
  type QueryMetadataRequest,
  type QueryMetadataResponse,
  QueryMetadataResponseSchema,
} from "@hearth/proto/hearth/metastore/v1";
import type { RowSketch } from "@hearth/testing";

import { downsampledBlock, rollupOf } from "../../../libs/block/test/support/downsampled.ts";
import {
  unmergedSegment,
  mergedOnce,
  type StoredBlock,
} from "../../../services/query-backend/test/support/query-blocks.ts";

export interface BlockSketch {
  readonly level: number;
  readonly rows: readonly RowSketch[];
  readonly shard?: number;
  /** Whether the block is from before there were subsamples and minutes. */
  readonly isOld?: boolean;
  readonly pageValues?: number;
}

/** Returns the blocks, followed by the rollups of those periods that no segment reaches into. */
export async function storeBlocks(
  sketches: readonly BlockSketch[],
  periods: readonly RollupPeriod[],
): Promise<StoredBlock[]> {
  const blocks = await Promise.all(sketches.filter(({ rows }) => rows.length > 0).map(storedBlock));
  const rollups = periods.map(async (period) => {
    const sources = blocks.filter(({ meta }) => touches(meta, period));
    const isDue = sources.length > 0 && sources.every(({ meta }) => meta.kind.type !== "segment");
    return isDue ? rollupOf(sources, period) : undefined;
  });
  return [...blocks, ...(await Promise.all(rollups)).filter((rollup) => rollup !== undefined)];
}

/** Follows the rules of `RollupWindow`. A deletion removes the rollups of its time. */
export function findBlocks(
  stored: readonly StoredBlock[],
  { startTimeMs, endTimeMs, matchers, rollups: window }: QueryMetadataRequest,
  deletions: readonly DataDeletion[],
): QueryMetadataResponse {
  const range = { startMs: Number(startTimeMs), endMs: Number(endTimeMs) + 1 };
  const named = matchers.filter(({ name, type }) => name === "service_name" && type === MatchType.EQUAL);
  const wantsEbpf = matchers.some(({ name, type }) => name === "profiler" && type === MatchType.EQUAL);
  const matching = stored.flatMap(({ meta }) => {
    const datasets = meta.datasets.filter(
      (own) =>
        touches(own, range) &&
        named.every(({ value }) => value === own.service) &&
        (!wantsEbpf || hasEbpf(own)),
    );
    return datasets.length > 0 ? { ...meta, datasets } : [];
  });
  const serving = matching
    .filter(({ kind }) => kind.type === "rollup")
    .flatMap((meta) => {
      if (!window || window.except.includes(meta.id) || deletions.some((span) => touches(meta, span)))
        return [];
      const period = rollupPeriodOf(meta.kind, meta.minTimeMs)!;
      const startMs = Math.max(period.startMs, Number(window.startTimeMs));
      const endMs = Math.min(period.endMs, Number(window.endTimeMs));
      return startMs < endMs ? { meta, startMs, endMs } : [];
    });
  const blocks = matching.filter((meta) => {
    let untilMs = Math.max(meta.minTimeMs, range.startMs);
    for (const {
      meta: { tenant },
      startMs,
      endMs,
    } of serving)
      if (tenant === meta.tenant && startMs <= untilMs && untilMs < endMs) untilMs = endMs;
    return meta.kind.type !== "rollup" && untilMs <= meta.maxTimeMs && untilMs < range.endMs;
  });
  return create(QueryMetadataResponseSchema, {
    blocks: [...blocks, ...serving.map(({ meta }) => meta)].map((meta) => blockMetaToWire(meta)),
    hasEbpf: matching.some(({ datasets }) => datasets.some(hasEbpf)),
    deletions: deletions.map((deletion) => deletionToWire(deletion)),
    blockDeletions: blocks.map((_, block) => ({ block, deletions: [...deletions.keys()] })),
  });
}

async function storedBlock({ rows, ...options }: BlockSketch, number: number): Promise<StoredBlock> {
  if (options.level === 0) return unmergedSegment(rows, number);
  if (!isPastDayKind(kindOfLevel(options.level))) return downsampledBlock(rows, number, options);
  return (await mergedOnce([downsampledBlock(rows, number, { isOld: true })], options.level))[0]!;
}

function hasEbpf({ labelSets }: DatasetMeta): boolean {
  return labelSets.flat().some(({ name }) => name === "profiler");
}

function touches(
  { minTimeMs, maxTimeMs }: Pick<BlockMeta, "minTimeMs" | "maxTimeMs">,
  span: TimeSpan,
): boolean {
  return minTimeMs < span.endMs && maxTimeMs >= span.startMs;
}
