import { kindOfLevel, outputKindOf } from "@hearth/block";
import { describe, expect, it } from "@jest/globals";
import { FailureClass } from "@hearth/proto/hearth/metastore/v1";
import { seededRandom } from "@hearth/runtime";
import { MINUTE_MS } from "@hearth/runtime/time-units";
import type { CompactionJob, JobClaim } from "../compaction/job-table.ts";
import { deletionsOf } from "../rpc/deletion-service.ts";
import { block, dataset, START_MS, ulidAt } from "../../test/support/blocks.ts";
import { DeletingState } from "../../test/support/deleting-state.ts";
import { mergedBlocks } from "../../test/support/merged-blocks.ts";

const LONGEST_PAUSE_MS = 10 * MINUTE_MS;
const DAY_END_MS = START_MS + 24 * 60 * MINUTE_MS;
const random = seededRandom(3);

/** Plays a worker that has a single job slot. */
class Run extends DeletingState {
  add(count: number, level: number, { tenant = "acme", shard = 1 } = {}): void {
    const times = { minTimeMs: START_MS, maxTimeMs: START_MS + 10 * MINUTE_MS };
    const fields = {
      kind: kindOfLevel(level),
      tenant,
      shard,
      ...times,
      datasets: [dataset({ tenant, ...times })],
    };
    for (let n = 0; n < count; n++) this.register(block(ulidAt(START_MS + n, random), fields));
  }

  next(): JobClaim | undefined {
    return this.poll({ jobCapacity: 1 }).assigned[0];
  }

  complete(claim: JobClaim): void {
    const job = this.state.compaction.jobs.get(claim.job) as CompactionJob;
    const [merged] = mergedBlocks(
      job.blocks.map((id) => this.state.index.get(id)!),
      random,
    );
    const kind = outputKindOf(job.kind, job);
    const origin = { ...merged!.origin!, deletionsApplied: job.deletionsUpTo };
    const [rejection] = this.finish(claim, [{ ...merged!, kind, origin }]).rejections;
    if (rejection) throw new Error(rejection.reason);
  }

  get levels(): number[] {
    return Array.from(this.state.index.blockRefs(), ({ kind }) => kind.storedLevel);
  }
}

describe.each(["TRANSIENT", "TOO_LARGE"] as const)("a failure of the class %s", (name) => {
  const failureClass = FailureClass[name];

  it("lets merges and removals pass a rewrite, whose deletion ends after the fault", () => {
    const run = new Run({ tombstoneDelayMs: 0, rewriteDelayMs: 0 });
    run.add(1, 3);
    run.delete({ endMs: START_MS + MINUTE_MS });
    const rewrite = run.next()!;
    run.fail(rewrite, failureClass);
    run.nowMs += LONGEST_PAUSE_MS;
    run.add(4, 2, { tenant: "globex" });
    const merge = run.next()!;
    expect(merge.job).not.toBe(rewrite.job);
    run.complete(merge);
    expect(run.state.compaction.jobs.get(run.next()!.job)?.type).toBe("removal");
    run.removeObjects();
    run.complete(run.next()!);
    run.removeObjects();
    expect(deletionsOf(run.state, "acme")).toMatchObject([{ stage: "done" }]);
  });

  it.each([
    { job: "merge", level: 2, want: 3 },
    { job: "past-day job", level: 3, want: 5 },
  ])("only pauses a $job of one block, however long the fault lasts", ({ level, want }) => {
    const run = new Run({ loneAgeMs: 1 });
    run.add(1, level);
    run.planPastDays(DAY_END_MS);
    for (let n = 0; n < 20; n++) {
      run.fail(run.next()!, failureClass);
      // The pause is part of a snapshot.
      if (n === 1) run.restart();
      expect(run.next()).toBeUndefined();
      run.nowMs += LONGEST_PAUSE_MS;
    }
    expect(run.state.compaction.notes.all()).toEqual([]);
    run.complete(run.next()!);
    expect(run.levels).toEqual([want]);
  });

  it("does not keep other days from being planned, and the failed jobs take turns", () => {
    const run = new Run();
    for (let shard = 1; shard <= 11; shard++) run.add(1, 3, { shard });
    run.planPastDays(DAY_END_MS);
    const order = Array.from({ length: 20 }, () => {
      const claim = run.next()!;
      run.fail(claim, failureClass);
      run.nowMs += LONGEST_PAUSE_MS;
      return claim.job;
    });
    expect(new Set(order.slice(10)).size).toBe(10);
    expect(run.planPastDays(DAY_END_MS)).toMatchObject({ jobCount: 1 });
  });
});

it.each([
  { name: "after one shortage", failureClass: FailureClass.TOO_LARGE, failures: 1, want: [4] },
  { name: "after two shortages", failureClass: FailureClass.TOO_LARGE, failures: 2, want: [2, 2] },
  { name: "if a half is too large too", failureClass: FailureClass.TOO_LARGE, failures: 3, want: [2, 1, 1] },
  { name: "after a long outage", failureClass: FailureClass.TRANSIENT, failures: 10, want: [4] },
])("merges four blocks in jobs of $want $name", ({ failureClass, failures, want }) => {
  const run = new Run();
  run.add(4, 2);
  for (let n = 0; n < failures; n++) {
    run.fail(run.next()!, failureClass);
    run.nowMs += LONGEST_PAUSE_MS;
  }
  expect(Array.from(run.state.compaction.jobs.all(), ({ blocks }) => blocks.length)).toEqual(want);
  for (let claim = run.next(); claim; claim = run.next()) run.complete(claim);
  expect(run.levels).toEqual(want.map(() => 3));
});

it("sets a bounded number of failed removals aside, and removes all objects after the fault", () => {
  const run = new Run({ removalBatch: 1, tombstoneDelayMs: 0 });
  run.add(102, 3);
  for (let n = 0; n < 2; n++) run.expire(DAY_END_MS);
  for (let n = 0; n < 100; n++) run.fail(run.next()!, FailureClass.TRANSIENT);
  expect(run.next()).toBeUndefined();
  run.nowMs += MINUTE_MS;
  for (let n = 0; n < 3; n++) run.removeObjects();
  expect(run.state.compaction.tombstones.presentCount).toBe(0);
});

it("lets other work pass a job that keeps losing its lease, and blames no block", () => {
  const run = new Run();
  run.add(4, 2);
  const { job } = run.next()!;
  for (let n = 0; n < 5; n++) {
    run.nowMs += MINUTE_MS;
    run.add(4, 2, { tenant: "globex" });
    run.complete(run.next()!);
    expect(run.next()?.job).toBe(job);
  }
  run.complete(run.next()!);
  expect(new Set(run.levels)).toEqual(new Set([3]));
});

it("merges the neighbors of an unreadable block, and the block itself after the fault", () => {
  const run = new Run();
  run.add(4, 2);
  const faults = [{ block: [...run.state.index.blockRefs()][1]!.id }];
  for (let n = 0; n < 6; n++) {
    const claim = run.next()!;
    const isAffected = run.state.compaction.jobs.get(claim.job)!.blocks.includes(faults[0]!.block);
    if (isAffected) run.fail(claim, FailureClass.TRANSIENT, faults);
    else run.complete(claim);
    run.nowMs += MINUTE_MS;
  }
  expect(run.levels.sort((a, b) => a - b)).toEqual([2, 3]);
  run.complete(run.next()!);
  expect(run.levels).toEqual([3, 3]);
});

it("gives failed jobs a small share of a worker that always has other work", () => {
  const run = new Run();
  run.add(12, 2);
  for (let n = 0; n < 3; n++) run.fail(run.next()!, FailureClass.TRANSIENT);
  const retried: number[] = [];
  for (let n = 0; n < 70; n++) {
    run.nowMs += MINUTE_MS;
    run.add(4, 2, { tenant: "globex" });
    const claim = run.next()!;
    if (run.state.compaction.jobs.get(claim.job)!.backoff) {
      retried.push(claim.job);
      run.fail(claim, FailureClass.TRANSIENT);
    } else run.complete(claim);
  }
  expect([retried.length, new Set(retried).size]).toEqual([3, 3]);
});
