import { contentDigestOf, digestOfPeriod, type RollupPeriod } from "@hearth/block";
import { coversLabels, compileDeletion, deletedRanges, type CompiledDeletion } from "@hearth/block/deletions";
import { ulidFrom, ulidTimeMs } from "@hearth/runtime";

import { mergedDigest } from "../../libs/block/src/content-digest.ts";
import { mergedBlockId, mergedLineage } from "../../libs/block/src/merge/output-identity.ts";
import { planMerge } from "../../libs/block/src/merge/plan-merge.ts";
import type { CompactionJob } from "../../services/compaction-worker/src/jobs/job.ts";
import { isIn } from "./check-rollups.ts";
import { datasetOf, metaOf, type BlockObject } from "./blocks.ts";
import { labelsOfRow, timeOfRow } from "./rows.ts";
import type { SummedRows } from "./summed-rows.ts";
import type { World } from "./world.ts";

export interface MergedObjects {
  readonly outputs: readonly BlockObject[];
  readonly duplicateRows: number;
  readonly deletedRows: ReadonlyMap<string, number>;
  readonly summedRows: number;
}

/** Describes the software version of the worker that runs a merge. */
export interface MergeCode {
  /**
   * The name of the software version. Different versions write different bytes for the same rows.
   */
  readonly maker: string;
  /** Creates summed rows and tracks their inputs. */
  readonly sums: SummedRows;
}

/**
 * Simulates merging a job's source blocks. The merge plan and the output block IDs are computed by
 * production code, but the data being merged is just sets of row numbers.
 */
export function mergeObjects(
  job: Pick<CompactionJob, "claim" | "sources" | "deletions" | "targetKind">,
  objects: ReadonlyMap<string, BlockObject>,
  { maker, sums }: MergeCode,
): MergedObjects {
  const { list, upTo, isRewrite } = job.deletions;
  const plan = planMerge(job.sources, isRewrite, job.targetKind);
  const resolutionMs = job.targetKind?.resolutionMs;
  const deletions = list.map(compileDeletion);
  let duplicateRows = 0;
  let summedRows = 0;
  const deletedRows = new Map<string, number>();
  const merged = plan.outputs.flatMap(({ tenant, datasets }) => {
    const parts = datasets.flatMap(({ sourceDatasets }) =>
      sourceDatasets.map(({ block }) => objects.get(block)!),
    );
    const all = parts.flatMap(({ rows }) => rows.get(tenant) ?? []);
    const left = withoutDeleted(
      all,
      deletions.filter((deletion) => deletion.tenant === tenant),
    );
    if (left.length < all.length) deletedRows.set(tenant, all.length - left.length);
    const distinct = [...new Set(left)].toSorted((a, b) => a - b);
    duplicateRows += left.length - distinct.length;
    const rows = resolutionMs ? sums.sumByTime(distinct, resolutionMs) : distinct;
    summedRows += distinct.length - rows.length;
    const segments = new Set(parts.flatMap(({ segments }) => [...segments]));
    return rows.length === 0 ? [] : [{ tenant, rows, segments, parts }];
  });
  const outputs = merged.map(({ tenant, rows, segments, parts }) => {
    const { token } = job.claim;
    const { shard, kind, sources } = plan;
    const datasets = [datasetOf(tenant, rows, maker)];
    const id = mergedBlockId({ sources, tenant, kind, datasets, deletionsApplied: upTo, token });
    const metas = parts.map(({ meta }) => meta);
    const hasOtherRows = kind.type === "downsampled" || deletedRows.has(tenant);
    const origin = {
      sources,
      lineage: { ...mergedLineage(metas, token), digest: mergedDigest(metas, { id, tenant, hasOtherRows }) },
      outputCount: merged.length,
      ...(upTo > 0 && { deletionsApplied: upTo }),
      ...(isRewrite && { isRewrite }),
    };
    return {
      type: "block" as const,
      meta: { ...metaOf({ id, tenant, shard, kind }, datasets), origin },
      rows: new Map([[tenant, rows]]),
      segments,
      isPoisoned: false,
      isCorrupt: false,
    };
  });
  return { outputs, duplicateRows, deletedRows, summedRows };
}

/** Simulates building a rollup. It keeps the rows for the checker to find. */
export function rollUpObjects(
  sources: readonly BlockObject[],
  period: RollupPeriod,
  { streams }: World,
): MergedObjects {
  const dropped = { duplicateRows: 0, deletedRows: new Map(), summedRows: 0 };
  const { tenant } = sources[0]!.meta;
  const rows = [...new Set(sources.flatMap((source) => source.rows.get(tenant)!))].filter((row) =>
    isIn(row, period),
  );
  if (rows.length === 0) return { outputs: [], ...dropped };
  const shard = Math.min(...sources.map(({ meta }) => meta.shard));
  const entropy = Uint8Array.from({ length: 10 }, () => streams.pastDays.integer(0, 255));
  const id = ulidFrom(Math.max(...sources.map(({ meta }) => ulidTimeMs(meta.id))), entropy);
  const digests = sources.map(({ meta }) => contentDigestOf(meta, tenant));
  const rollup: BlockObject = {
    type: "block",
    meta: {
      ...metaOf({ id, tenant, shard, kind: period.kind }, [datasetOf(tenant, rows)]),
      sourceDigest: digestOfPeriod(digests, period),
    },
    rows: new Map([[tenant, rows]]),
    segments: new Set(),
    isPoisoned: false,
    isCorrupt: false,
  };
  return { outputs: [rollup], ...dropped };
}

/**
 * Filters out the rows that the deletions cover. `deletedRanges` works on series, so we pass each
 * row as a separate series.
 */
function withoutDeleted(rows: readonly number[], deletions: readonly CompiledDeletion[]): readonly number[] {
  const ranges = deletedRanges(
    rows.length,
    deletions.map(({ matchers, startMs, endMs }) => ({
      series: rows.flatMap((row, series) => (coversLabels(matchers, labelsOfRow(row)) ? [series] : [])),
      startMs,
      endMs,
    })),
  );
  return ranges ? rows.filter((row, series) => !ranges.isDeleted(series, timeOfRow(row))) : rows;
}
