/**
 * A block that leaves the index gets a tombstone: a record that its object is to be removed from
 * the bucket. The object is removed only after the blocks that have replaced it have been read back
 * and found intact. A replacement that fails this check is quarantined (left out of compaction),
 * and an index rebuild brings back the blocks that it was merged from, its sources. See
 * docs/internals/compaction.md.
 */
import { create } from "@bufbuild/protobuf";
import { type JobFailed, SourceFaultSchema } from "@hearth/proto/hearth/metastore/v1";
import type { BlockRef } from "../block-index/block-ref.ts";
import type { Now } from "../block-index/now.ts";
import { type Tombstone, waitingIn } from "../block-index/tombstone-records.ts";
import type { Decision } from "../compaction/decision.ts";
import { claimOf, type RemovalJob } from "../compaction/job-table.ts";
import type { MetastoreState } from "../state/metastore-state.ts";
import { isBadInput, quarantine, setAside } from "./failed-jobs.ts";

type State = Pick<MetastoreState, "index" | "compaction">;

/**
 * Returns about `count` objects that left the index by `beforeMs` (a log time, see {@link Now}) and
 * may be removed, oldest first. The sources of one merge stay together, so that its outputs are
 * read only once.
 */
export function dueRemovals(state: State, count: number, beforeMs: number): string[] {
  const { notes, tombstones } = state.compaction;
  const due: string[] = [];
  /** A block stays until its own sources are gone, because their removal has to verify it. */
  const needed = new Set<string>();
  let lastMs: number | undefined;
  for (const record of tombstones.presentRecords()) {
    const { sinceMs, replacements } = record;
    if (sinceMs > beforeMs || (due.length >= count && sinceMs !== lastMs)) break;
    lastMs = sinceMs;
    const ids = waitingIn(record);
    const isBlocked =
      (replacements.length > 0 && ids.some((id) => needed.has(id))) ||
      replacementsOf(state, [record], { areRegistered: true }).some(({ id }) => notes.isQuarantined(id));
    const maxCount = replacements.length > 0 ? Infinity : Math.max(0, count - due.length);
    if (!isBlocked) due.push(...ids.filter((id) => !needed.has(id)).slice(0, maxCount));
    for (const id of replacements) needed.add(id);
  }
  return due;
}

/**
 * Returns the blocks that must be intact before `objects` are removed. A replacement that has
 * expired or was deleted is not among them.
 *
 * @param options.areRegistered - whether a replacement that has been merged in turn gives way in
 *   the result to its own replacements. These are larger, so they cost more to verify.
 */
export function replacementsOf(
  { index, compaction }: State,
  objects: readonly Pick<Tombstone, "replacements">[],
  { areRegistered }: { readonly areRegistered: boolean },
): BlockRef[] {
  const found: BlockRef[] = [];
  const ids = new Set([...new Set(objects.map(({ replacements }) => replacements))].flat());
  // The loop also visits what it adds.
  for (const id of ids) {
    const tombstone = compaction.tombstones.get(id);
    const isKept = tombstone?.cause === "replaced" && tombstone.removedMs === undefined;
    const block = isKept && !areRegistered ? tombstone : index.blockRef(id);
    if (block) found.push(block);
    else for (const next of tombstone?.replacements ?? []) ids.add(next);
  }
  return found;
}

/** Decides what becomes of a removal that has failed. Its `faults` are about the replacements. */
export function planFailedRemoval(state: State, job: RemovalJob, failure: JobFailed, now: Now): Decision[] {
  const { index, compaction } = state;
  if (!isBadInput(failure))
    return setAside(job, { ...failure, faults: blockedObjects(state, job, failure) }, now);
  const registered = failure.faults.filter(({ block }) => index.has(block));
  if (registered.length === 0) return setAside({ ...job, failures: job.failures + 1 }, failure, now);
  const jobs = new Set([job, ...registered.flatMap(({ block }) => compaction.jobs.ofBlock(block) ?? [])]);
  return [
    ...Array.from(jobs, (each): Decision => ({ type: "cancel-job", claim: claimOf(each) })),
    ...registered.map(quarantine),
  ];
}

/** Requests a rebuild if the bucket still has sources of any of these faulty blocks. */
export function planRepair(state: State, ids: readonly string[]): Decision[] {
  if (ids.length === 0) return [];
  const faulty = new Set(ids);
  const { tombstones } = state.compaction;
  const sources = [...tombstones.presentRecords(), ...tombstones.partial()];
  const hasSources = replacementsOf(state, sources, { areRegistered: true }).some(({ id }) => faulty.has(id));
  return hasSources ? [{ type: "request-rebuild" }] : [];
}

/** Takes a faulty block out of the index. Its sources, and what it barred, may then come back. */
export function planDiscard(state: State, ref: BlockRef, fault: "corrupt" | "missing"): Decision[] {
  const { compaction, index } = state;
  const mayBarOthers = index.has(ref.id) && ref.kind.type !== "rollup";
  const hasBarred = mayBarOthers && compaction.leftOut.all().some(({ problem }) => problem !== "faulty");
  const repair: Decision[] = hasBarred ? [{ type: "request-rebuild" }] : planRepair(state, [ref.id]);
  if (fault === "corrupt" || ref.kind.type === "rollup")
    return [{ type: "discard-object", ref, cause: "corrupt", replacements: [] }, ...repair];
  // A missing object may turn up again, intact. So it gets no tombstone, and we protect it from the
  // sweep for orphans, as a rebuild does for the blocks that it drops.
  return [
    { type: "forget-block", block: ref.id },
    { type: "finish-rebuild", requestCount: 0, lastToken: 0, hasLeftovers: true },
    ...repair,
  ];
}

/** Returns whether an object's profiles were dropped on purpose, in it or in its replacements. */
export function isUnwanted({ compaction }: State, id: string): boolean {
  const ids = new Set([id]);
  // The loop also visits what it adds.
  for (const each of ids) {
    const tombstone = compaction.tombstones.get(each);
    if (tombstone?.cause !== "replaced" && tombstone?.cause !== "unwanted") return false;
    for (const next of tombstone.replacements) ids.add(next);
  }
  return true;
}

/**
 * Returns a fault for each of the job's objects that has an unreadable replacement, so that the
 * job's other objects can still be removed.
 */
function blockedObjects(state: State, job: RemovalJob, { faults, reason }: JobFailed): JobFailed["faults"] {
  const unreadable = new Set(faults.map(({ block }) => block));
  const objects = job.blocks.flatMap((id) => state.compaction.tombstones.get(id) ?? []);
  const options = { areRegistered: job.failures > 0 };
  return [...Map.groupBy(objects, ({ replacements }) => replacements).values()]
    .filter((group) => replacementsOf(state, group, options).some(({ id }) => unreadable.has(id)))
    .flatMap((group) => group.map(({ id }) => create(SourceFaultSchema, { block: id, reason })));
}
