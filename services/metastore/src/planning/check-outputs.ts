import { type BlockMeta, compareKinds, outputKindOf } from "@hearth/block";
import type { JobCompacted } from "@hearth/proto/hearth/metastore/v1";
import type { BlockSummary } from "../block-index/block-ref.ts";
import type { CompactionJob } from "../compaction/job-table.ts";

/** The fields of a block in which a job's sources and its outputs are compared. */
interface CheckedRows extends Omit<BlockSummary, "datasets"> {
  readonly datasets: readonly { readonly tenant: string; readonly rowCount: number }[];
}

/**
 * The context needed to validate a job's outputs: the job itself, and the tenants whose rows it was
 * allowed to delete.
 */
export interface OutputTerms {
  readonly job: Pick<CompactionJob, "isRewrite" | "deletionsUpTo" | "targetKind">;
  /**
   * The tenants whose rows the job was allowed to delete. Each of these tenants has requested a
   * deletion that affects a source block.
   */
  readonly deletingTenants: ReadonlySet<string>;
}

/**
 * Checks that a job's output blocks can safely replace its source blocks. There must be one output
 * per tenant, and every source row must be accounted for: it either appears in an output, or was
 * dropped as a duplicate, deleted, or summed into another row by a job that downsamples. The caller
 * must already have validated each output block.
 *
 * @returns the reason for rejecting the outputs, or undefined if they are acceptable.
 */
export function outputsRejection(
  sources: readonly CheckedRows[],
  outputs: readonly BlockMeta[],
  report: Omit<JobCompacted, "outputs">,
  { job, deletingTenants }: OutputTerms,
): string | undefined {
  const [first] = sources;
  if (!first) return "the job has no sources";
  const [duplicateRows, summedRows] = [Number(report.duplicateRows), Number(report.summedRows)];
  const deletedRows = new Map(report.deletedRows.map(({ tenant, rows }) => [tenant, Number(rows)]));
  const rowsIn = rowsByTenant(sources);
  const rowsOut = rowsByTenant(outputs);
  const range = timeRange(sources);
  const kind = outputKindOf(first.kind, job);
  for (const output of outputs) {
    if (compareKinds(output.kind, kind) !== 0)
      return `output ${output.id} has the level ${output.kind.storedLevel}`;
    if (output.shard !== first.shard) return `output ${output.id} is of the shard ${output.shard}`;
    if (output.minTimeMs < range.minTimeMs || output.maxTimeMs > range.maxTimeMs)
      return `output ${output.id} has times that no source has`;
    if (sources.some(({ id }) => id === output.id)) return `output ${output.id} is a source`;
    const applied = output.origin?.deletionsApplied ?? 0;
    if (applied !== job.deletionsUpTo)
      return `output ${output.id} has other deletions applied: applied=${applied} job=${job.deletionsUpTo}`;
  }
  if (outputs.length !== rowsOut.size) return "a tenant has more than one output";
  for (const [tenant, rows] of rowsIn) {
    const deleted = deletedRows.get(tenant) ?? 0;
    if (deleted > 0 && !deletingTenants.has(tenant)) return `the tenant ${tenant} has no rows to delete`;
    const out = rowsOut.get(tenant);
    if (out === undefined && deleted === 0) return `there is no output for the tenant ${tenant}`;
    if ((out ?? 0) + deleted > rows)
      return `the tenant ${tenant} has more rows than before: before=${rows} after=${out} deleted=${deleted}`;
  }
  for (const tenant of [...rowsOut.keys(), ...deletedRows.keys()])
    if (!rowsIn.has(tenant)) return "an output is of a tenant that no source has";
  const before = total(rowsIn);
  const after = total(rowsOut);
  const deleted = total(deletedRows);
  if (summedRows > 0 && (job.targetKind?.type !== "downsampled" || after === 0))
    return `rows are summed into none: summed=${summedRows}`;
  if (before !== after + duplicateRows + deleted + summedRows) {
    return `rows are missing: before=${before} after=${after} duplicate=${duplicateRows} deleted=${deleted} summed=${summedRows}`;
  }
  return undefined;
}

/** Checks a rollup, the downsampled copy of a period. An empty period has no output. */
export function rollupRejection(
  { tenant, period }: CompactionJob,
  outputs: readonly BlockMeta[],
): string | undefined {
  const isOfPeriod = ({ kind, minTimeMs, maxTimeMs }: BlockMeta): boolean =>
    period !== undefined &&
    compareKinds(kind, period.kind) === 0 &&
    minTimeMs >= period.startMs &&
    maxTimeMs < period.endMs;
  const wrong = outputs[1] ?? outputs.find((output) => output.tenant !== tenant || !isOfPeriod(output));
  return wrong && `output ${wrong.id} is not the rollup of the job's period`;
}

function rowsByTenant(blocks: readonly CheckedRows[]): Map<string, number> {
  const rows = new Map<string, number>();
  for (const { datasets } of blocks) {
    for (const { tenant, rowCount } of datasets) rows.set(tenant, (rows.get(tenant) ?? 0) + rowCount);
  }
  return rows;
}

function timeRange(blocks: readonly CheckedRows[]): { minTimeMs: number; maxTimeMs: number } {
  return {
    minTimeMs: blocks.reduce((min, block) => Math.min(min, block.minTimeMs), Infinity),
    maxTimeMs: blocks.reduce((max, block) => Math.max(max, block.maxTimeMs), 0),
  };
}

function total(rows: ReadonlyMap<string, number>): number {
  let sum = 0;
  for (const count of rows.values()) sum += count;
  return sum;
}
