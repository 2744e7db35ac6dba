import { compareKinds, isBelowMaxLevel, isPastDayKind } from "@hearth/block";
import type { BlockIndex } from "../../src/block-index/block-index.ts";
import type { Deletions } from "../../src/deletions/deletions.ts";
import type { Compaction } from "../../src/compaction/compaction.ts";
import type { CompactionJob } from "../../src/compaction/job-table.ts";

/**
 * Checks the compaction invariants, which must hold after every command. This scans every block.
 *
 * @param options.isPlanned - whether jobs must also have the levels and sizes that the planner
 *   chooses. The state does not check those.
 * @returns a description of each violation.
 */
export function checkCompaction(
  index: BlockIndex,
  { compaction, deletions }: { readonly compaction: Compaction; readonly deletions: Deletions },
  { isPlanned = true } = {},
): string[] {
  const problems: string[] = [];
  const places = new Map<string, string[]>();
  const note = (id: string, place: string): void => {
    places.set(id, [...(places.get(id) ?? []), place]);
  };
  for (const queue of compaction.waiting.queues()) {
    for (const [position, { id }] of queue.entries()) {
      note(id, "waits");
      if (position > 0 && queue[position - 1]!.id >= id) problems.push(`the queue of ${id} is out of order`);
    }
  }
  for (const job of compaction.jobs.all()) {
    if ((job.worker === "") !== (job.leaseEndsMs === 0)) problems.push(`job ${job.number} is half assigned`);
    for (const id of job.blocks) {
      if (job.type === "compaction") note(id, `job ${job.number}`);
      else if (compaction.tombstones.get(id)?.isAssigned !== true)
        problems.push(`${id} is in a removal job without a tombstone`);
    }
  }
  for (const [id, { type }] of compaction.notes.all()) {
    if (type === "quarantined") note(id, type);
    if (!index.has(id)) problems.push(`there is a note on ${id}, which is not registered`);
  }
  for (const { id, kind } of index.blockRefs()) {
    const found = places.get(id) ?? [];
    // A block below `MAX_LEVEL` must be in exactly one place: in a queue, in a job or in
    // quarantine. A block at or above `MAX_LEVEL` must not be queued, and may be in at most one of
    // the other places.
    if (!isBelowMaxLevel(kind) ? found.length > 1 || found[0] === "waits" : found.length !== 1)
      problems.push(`${id} of level ${kind.storedLevel} is in ${found.length} places: ${found.join(", ")}`);
    if (compaction.tombstones.has(id)) problems.push(`${id} is registered and has a tombstone`);
    places.delete(id);
  }
  for (const { id } of compaction.tombstones.partial())
    if (!index.has(id)) problems.push(`${id} has a partial tombstone, but is not registered`);
  for (const { id } of compaction.orphans.all()) {
    if (index.has(id) || compaction.tombstones.has(id))
      problems.push(`${id} is known, and noted as an orphan`);
  }
  for (const job of compaction.jobs.all())
    if (job.type === "compaction")
      problems.push(...sourceProblems(job, index), ...(isPlanned && !job.period ? planProblems(job) : []));
  problems.push(...affectedProblems(index, deletions));
  for (const [id, found] of places) problems.push(`${id} is not registered: ${found.join(", ")}`);
  return problems;
}

function planProblems(job: CompactionJob): string[] {
  const { number, tenant, kind, targetKind, isRewrite, blocks } = job;
  const problems: string[] = [];
  if (isRewrite && (blocks.length !== 1 || kind.type === "segment"))
    problems.push(`job ${number} rewrites ${blocks.length} blocks of level ${kind.storedLevel}`);
  if (!isBelowMaxLevel(kind) && !isRewrite && !targetKind)
    problems.push(`job ${number} merges blocks of level ${kind.storedLevel}`);
  if (!targetKind) return problems;
  const isLater = isPastDayKind(targetKind) && compareKinds(targetKind, kind) > 0 && !isBelowMaxLevel(kind);
  if (!isLater || isRewrite || tenant === "")
    problems.push(
      `job ${number} sums blocks of level ${kind.storedLevel} to level ${targetKind.storedLevel}`,
    );
  return problems;
}

function sourceProblems({ number, tenant, shard, kind, blocks }: CompactionJob, index: BlockIndex): string[] {
  const problems: string[] = [];
  for (const id of blocks) {
    const found = index.locate(id);
    const place = found?.partition.blockRef(found.row);
    if (place && (place.tenant !== tenant || place.shard !== shard || place.kind !== kind))
      problems.push(`job ${number} has a block of another tenant, shard or level: ${id}`);
  }
  return problems;
}

/**
 * Recomputes from the index which blocks are affected by deletions, and checks that the cached set,
 * `affected`, is the same.
 */
function affectedProblems(index: BlockIndex, { scopes, affected }: Deletions): string[] {
  const problems: string[] = [];
  let count = 0;
  for (const [, partition] of index.partitions()) {
    for (const row of partition.rows()) {
      const scope = scopes.ofRow(partition, row);
      if (scope) count++;
      const id = partition.idOf(row);
      const known = affected.get(id);
      const numbers = scope?.deletions.map(({ number }) => number) ?? [];
      if (numbers.join() !== (known?.deletions ?? []).join())
        problems.push(`the cached deletions of ${id} are wrong: expected=${numbers.join()}`);
      if ((scope?.isCovered ?? false) !== (known?.isCovered ?? false))
        problems.push(`the cached coverage of ${id} is wrong`);
    }
  }
  if (affected.count !== count) problems.push("there are affected blocks that are not registered");
  return problems;
}
