import { type BlockMeta, compareKinds, outputKindOf } from "@hearth/block";

import type { CompactionJob, DroppedRows } from "../jobs/job.ts";

/** Result of a merge. */
interface Outputs extends DroppedRows {
  readonly outputs: readonly { readonly meta: BlockMeta }[];
}

/**
 * Validates the metadata of a job's output blocks. This catches merges that have lost data, as well
 * as blocks that the metastore would reject.
 *
 * @returns a description of the first problem, or undefined if there is none.
 */
export function problemOfOutputs(
  { sources, kind, shard, deletions, targetKind, period }: CompactionJob,
  { outputs, duplicateRows, deletedRows, summedRows }: Outputs,
): string | undefined {
  // Only a rollup job has a period. Its output is an extra copy, so no rows can be lost.
  if (period) return undefined;
  const metas = outputs.map(({ meta }) => meta);
  const wantedKind = outputKindOf(kind, { targetKind, isRewrite: deletions.isRewrite });
  const misplaced = metas.find((meta) => compareKinds(meta.kind, wantedKind) !== 0 || meta.shard !== shard);
  if (misplaced) {
    return `output has the wrong level or shard: block=${misplaced.id} level=${misplaced.kind.storedLevel} shard=${misplaced.shard}`;
  }
  const unmarked = metas.find(({ origin }) => (origin?.deletionsApplied ?? 0) !== deletions.upTo);
  if (unmarked) return `output has the wrong deletions applied: block=${unmarked.id} up_to=${deletions.upTo}`;
  const deleting = new Set(deletions.list.map(({ tenant }) => tenant));
  const unasked = [...deletedRows.keys()].find((tenant) => !deleting.has(tenant));
  if (unasked !== undefined) return `rows were deleted without a request: tenant=${unasked}`;
  const wanted = tenantsOf(sources);
  const made = metas.map(({ tenant }) => tenant).sort();
  const emptied = wanted.filter((tenant) => !made.includes(tenant));
  const isEach = new Set(made).size === made.length && made.every((tenant) => wanted.includes(tenant));
  if (!isEach || emptied.some((tenant) => !deletedRows.has(tenant))) {
    return `outputs do not match the tenants of the sources: sources=${wanted.length} outputs=${made.length}`;
  }
  if (summedRows > 0 && targetKind?.type !== "downsampled")
    return `rows were summed, but the job does not downsample: summed=${summedRows}`;
  const rowsIn = rowsOf(sources);
  const rowsOut = rowsOf(metas);
  const deleted = [...deletedRows.values()].reduce((sum, rows) => sum + rows, 0);
  if (rowsIn === rowsOut + duplicateRows + deleted + summedRows) return undefined;
  return `rows do not add up: sources=${rowsIn} outputs=${rowsOut} duplicate=${duplicateRows} deleted=${deleted} summed=${summedRows}`;
}

/** Returns the distinct tenants that have data in the blocks, in sorted order. */
function tenantsOf(blocks: readonly BlockMeta[]): string[] {
  return [...new Set(blocks.flatMap(({ datasets }) => datasets.map(({ tenant }) => tenant)))].sort();
}

function rowsOf(blocks: readonly BlockMeta[]): number {
  return blocks.reduce(
    (sum, { datasets }) => datasets.reduce((rows, { profileCount }) => rows + profileCount, sum),
    0,
  );
}
