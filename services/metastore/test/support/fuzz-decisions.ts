import { type BlockMeta, rollupPeriodOf, kindOfLevel, ROLLUP_KINDS, targetKindOfLevel } from "@hearth/block";
import { type Random, seededRandom } from "@hearth/runtime";
import { TOMBSTONE_CAUSES } from "../../src/block-index/tombstone-records.ts";
import { type Decision, DROP_CAUSES, NOTES, WORKS } from "../../src/compaction/decision.ts";
import { claimOf } from "../../src/compaction/job-table.ts";
import { rollupSources } from "../../src/compaction/rollups.ts";
import type { MetastoreState } from "../../src/state/metastore-state.ts";
import { block, dataset, START_MS, ulidAt } from "./blocks.ts";

export function pick<T>(random: Random, from: readonly T[]): T {
  return from[Math.floor(random.next() * from.length)]!;
}

/** Returns one of a small pool of blocks, so that it is often known already. */
export function pooledBlock(random: Random): BlockMeta {
  const own = seededRandom(Math.floor(random.next() * 150));
  const level = pick(own, [0, 0, 1, 3, 3, 5, 8]);
  const timeMs = START_MS + pick(own, [0, 1, 24.01, 24.1, 30]) * 3_600_000;
  const datasets = [dataset({ minTimeMs: timeMs, maxTimeMs: timeMs })];
  return block(ulidAt(timeMs, own), { kind: kindOfLevel(level), tenant: level > 0 ? "acme" : "", datasets });
}

/**
 * Returns a decision that no policy has planned. It usually names things that exist, whatever state
 * they are in.
 */
export function arbitraryDecision(
  { index, compaction, deletions, now }: MetastoreState,
  random: Random,
): Decision {
  const any = <T>(...from: T[]): T => pick(random, from);
  const work = any(...WORKS);
  const known = work === "removal" ? compaction.tombstones.all() : index.blockRefs();
  const refs = [...known, pooledBlock(random)];
  const some = (from = refs): string[] => from.slice(0, any(0, 1, 1, 2, 3)).map(() => any(...from).id);
  const current = any({ job: 1, token: 0 }, ...Array.from(compaction.jobs.all(), claimOf));
  const claim = any(current, current, current, { ...current, token: any(0, current.token + 1) });
  const lease = { worker: any("w", "other"), endsMs: any(1, now.logMs + 15_000) };
  const backoff = any(undefined, { count: 1, untilMs: now.logMs, reason: "it failed" });
  const job = { work, blocks: some(), targetKind: targetKindOfLevel(any(0, 0, 0, 5, 8, 99)), backoff };
  const finish: Decision = {
    type: "finish-rebuild",
    requestCount: any(1, 9),
    lastToken: any(0, now.wallMs),
    hasLeftovers: any(true, false),
  };
  return any<Decision>(
    { type: "add-job", ...job },
    { type: "add-job", ...job, lease },
    { type: "lease-job", claim, lease },
    { type: "release-job", claim, failures: any(0, 9), backoff },
    { type: "cancel-job", claim },
    { type: "complete-job", claim, outputs: some().map(() => pooledBlock(random)) },
    { type: "note-block", block: any(...refs).id, note: any(...NOTES), reason: "why" },
    { type: "drop-block", block: any(...refs).id, cause: any(...DROP_CAUSES) },
    {
      type: "add-rollup-job",
      tenant: "acme",
      period: rollupPeriodOf(any(...ROLLUP_KINDS), pooledBlock(random).minTimeMs)!,
    },
    { type: "restore-rollup", rollup: pooledBlock(random), sourceCount: any(0, 1, 2) },
    { type: "end-deletion", number: any(0, ...Array.from(deletions.table.all(), ({ number }) => number)) },
    { type: "lower-watermarks", toMs: any(0, now.wallMs) },
    {
      type: "discard-object",
      ref: any(...refs),
      cause: any(...TOMBSTONE_CAUSES),
      replacements: some([...index.blockRefs()]),
    },
    {
      type: "leave-out",
      block: { ...any(...refs), minTimeMs: 0, maxTimeMs: 1, problem: "faulty", reason: "why" },
    },
    { type: "forget-block", block: any(...refs).id },
    // Few decisions fit during a rebuild, so most of the time there should be none.
    any<Decision>({ type: "request-rebuild" }, finish, finish, finish),
  );
}

/** Arbitrary decisions hardly ever restore a rollup, because that takes these steps together. */
export function rollupRestoration({ index }: MetastoreState, random: Random): Decision[] {
  const rollup = { ...pooledBlock(random), tenant: "acme", kind: pick(random, ROLLUP_KINDS) };
  const sources = rollupSources(index, "acme", rollupPeriodOf(rollup.kind, rollup.minTimeMs)!);
  return [
    { type: "request-rebuild" },
    { type: "discard-object", ref: rollup, cause: "unwanted", replacements: [] },
    { type: "restore-rollup", rollup, sourceCount: [...sources].length },
    { type: "finish-rebuild", requestCount: 1, lastToken: 0, hasLeftovers: false },
  ];
}
