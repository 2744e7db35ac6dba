/** Tests a worker's behaviors one at a time, using a fake bucket and a fake metastore. */
import { once } from "node:events";
import { Worker } from "node:worker_threads";
import { describe, expect, it } from "@jest/globals";
import { MemoryLimitError, UnavailableError } from "@hearth/errors";
import { blockObjectKey, ObjectUnreadableError } from "@hearth/object-store";
import { FailureClass, type PollJobsRequest } from "@hearth/proto/hearth/metastore/v1";
import { settled } from "@hearth/testing";
import { WorkerPool, type WorkerTask } from "@hearth/worker-pool";

import { LEASE_MS, type FakeMetastore } from "../test/support/fake-metastore.ts";
import { rowsOf } from "../test/support/text-blocks.ts";
import { makeHarness } from "../test/support/worker-harness.ts";
import { gate, keysIn, outcomes, reportsOf, storeSegments } from "../test/support/worker-observations.ts";

const { signal } = new AbortController();

/** Lets a real thread run into V8's heap limit. */
async function heapLimitError(): Promise<Error> {
  const options = { eval: true, resourceLimits: { maxOldGenerationSizeMb: 8, maxYoungGenerationSizeMb: 1 } };
  const [error] = await once(new Worker("for (globalThis.a = []; ; ) a = [a];", options), "error");
  return error as Error;
}

describe("the first poll", () => {
  it("comes after the start delay", async () => {
    const harness = makeHarness({ options: { startDelayMs: 10_000 } });
    await storeSegments(harness, 4);
    const worker = harness.startWorker();
    await harness.clock.advance(9_999);
    expect(harness.metastore.requests).toEqual([]);
    await harness.clock.advance(1_001);
    expect(outcomes(harness.metastore)).toContain("compacted");
    await Promise.all([worker[Symbol.asyncDispose](), harness.clock.advance(60_000)]);
  });

  it("does not delay closing", async () => {
    const harness = makeHarness({ options: { startDelayMs: 10_000 } });
    const worker = harness.startWorker();
    await harness.clock.advance(1_000);
    await worker[Symbol.asyncDispose]();
    expect(harness.metastore.requests).toEqual([]);
  });
});

describe("a compaction", () => {
  it("stores and reports one block per tenant, after which the sources are removed", async () => {
    const harness = makeHarness();
    await storeSegments(harness, 4);
    await using _ = harness.runWorker();
    await harness.clock.advance(1000);
    expect(outcomes(harness.metastore)).toEqual(["compacted", "deleted"]);
    expect(
      [...harness.metastore.index.values()].map(({ kind, tenant }) => `${tenant}/${kind.storedLevel}`),
    ).toEqual(["acme/1", "evil/1"]);
    expect(await keysIn(harness)).toEqual([...harness.metastore.index.values()].map(blockObjectKey).sort());
    const [acme] = harness.metastore.index.values();
    expect(rowsOf(await harness.bucket.get(blockObjectKey(acme!), signal))).toEqual([
      "acme/0",
      "acme/1",
      "acme/2",
      "acme/3",
      "acme/same",
    ]);
  });

  it("is counted by tenant, level and outcome", async () => {
    const harness = makeHarness();
    await storeSegments(harness, 4);
    await using _ = harness.runWorker();
    await harness.clock.advance(10_000);
    const { body } = await harness.registry.expose();
    expect(body).toMatch(/jobs_completed_total\{tenant="",level="0",status="success"\} 1/u);
    expect(body).toMatch(/jobs_in_progress\{tenant="",level="0"\} 0/u);
    expect(body).toMatch(/blocks_deleted_total\{status="success"\} 4/u);
    expect(body).toMatch(/duplicate_rows_total\{level="0"\} 6/u);
    expect(body).toMatch(/time_to_compaction_seconds_count\{tenant="",level="0"\} 1/u);
  });

  it("reports missing and corrupt sources, and the others are compacted without them", async () => {
    const harness = makeHarness();
    const [first, second] = await storeSegments(harness, 4);
    await harness.bucket.delete(blockObjectKey(first!.meta), signal);
    await harness.bucket.put(blockObjectKey(second!.meta), new Uint8Array(3), {}, signal);
    await using _ = harness.runWorker();
    await harness.clock.advance(1000);
    expect(outcomes(harness.metastore)).toEqual(["failed", "compacted", "deleted"]);
    const [{ outcome }] = harness.metastore.taken as [FakeMetastore["taken"][number]];
    expect(outcome.value).toMatchObject({
      faults: [
        { block: first!.meta.id, kind: 1 },
        { block: second!.meta.id, kind: 2 },
      ],
    });
  });

  it.each([
    { isMissing: false, failureClass: FailureClass.TRANSIENT, named: 0 },
    { isMissing: true, failureClass: FailureClass.BAD_INPUT, named: 1 },
  ])("does not blame an unreadable source, and goes on (another is missing: $isMissing)", async (want) => {
    const errors = [{ error: new ObjectUnreadableError("a/b", "permission denied") }];
    const harness = makeHarness({ storeFault: ({ name }) => (name === "get" && errors.pop()) || {} });
    const segments = await storeSegments(harness, 4);
    if (want.isMissing) await harness.bucket.delete(blockObjectKey(segments[1]!.meta), signal);
    await using _ = harness.runWorker();
    await harness.clock.advance(1000);
    expect(harness.metastore.taken[0]?.outcome.value).toMatchObject({
      failureClass: want.failureClass,
      faults: [{ block: segments[want.named]!.meta.id }],
    });
    expect(outcomes(harness.metastore)).toEqual(["failed", "compacted", "deleted"]);
  });

  it("fails while the bucket is unreachable, and is taken again after a pause", async () => {
    let isDown = true;
    const storeFault = () => (isDown ? { error: new UnavailableError("no bucket") } : {});
    const harness = makeHarness({ storeFault });
    await storeSegments(harness, 4);
    await using _ = harness.runWorker();
    await harness.clock.advance(4000);
    expect(outcomes(harness.metastore)).toEqual(["failed"]);
    expect(harness.metastore.taken[0]?.outcome.value).toMatchObject({ failureClass: FailureClass.TRANSIENT });
    expect(harness.metastore.requests.at(-1)?.jobCapacity).toBe(0);
    isDown = false;
    await harness.clock.advance(20_000);
    expect(outcomes(harness.metastore)).toEqual(["failed", "compacted", "deleted"]);
  });

  it.each([
    {
      name: "the memory guard",
      cause: async () => new MemoryLimitError({ usedBytes: 2, limitBytes: 1 }, "too_large"),
    },
    { name: "V8's heap limit", cause: heapLimitError },
  ])("is too large if $name ends its thread, and the worker goes on", async ({ cause }) => {
    const error = await cause();
    const pool = new WorkerPool<{ merge: WorkerTask<null, void> }>(
      { entry: new URL(import.meta.url), maxQueued: 1 },
      { maxThreads: 1, call: () => Promise.reject(error) },
    );
    const harness = makeHarness({ pause: () => pool.run("merge", null, [], signal) });
    await storeSegments(harness, 4);
    await using _ = harness.runWorker();
    await harness.clock.advance(1000);
    expect(harness.metastore.taken[0]?.outcome.value).toMatchObject({
      failureClass: FailureClass.TOO_LARGE,
      faults: [],
    });
    expect(harness.metastore.requests.at(-1)?.jobCapacity).toBeGreaterThan(0);
  });

  it("fails when it exceeds the time limit", async () => {
    const { pause } = gate();
    const harness = makeHarness({ pause });
    await storeSegments(harness, 4);
    await using _ = harness.runWorker();
    await harness.clock.advance(600_500);
    expect(harness.metastore.taken[0]?.outcome).toMatchObject({
      case: "failed",
      value: {
        reason: "compaction took too long: limit_ms=600000",
        faults: [],
        failureClass: FailureClass.TOO_LARGE,
      },
    });
    expect(outcomes(harness.metastore)).toEqual(["failed"]);
  });
});

describe("an object removal", () => {
  it("fails when an object cannot be removed, and is assigned again", async () => {
    let failures = 0;
    const storeFault = ({ name }: { name: string }) =>
      name === "delete" && failures++ === 0 ? { error: new Error("not allowed") } : {};
    const harness = makeHarness({ storeFault });
    await storeSegments(harness, 4);
    await using _ = harness.runWorker();
    await harness.clock.advance(1000);
    expect(outcomes(harness.metastore)).toEqual(["compacted", "failed", "deleted"]);
  });

  it("fails when it exceeds the time limit", async () => {
    const harness = makeHarness({
      storeFault: ({ name }) => (name === "delete" ? { delayMs: Infinity } : {}),
    });
    await storeSegments(harness, 4);
    await using _ = harness.runWorker();
    await harness.clock.advance(15_500);
    expect(outcomes(harness.metastore)).toEqual(["compacted", "failed"]);
    expect(harness.metastore.taken[1]?.outcome.value).toMatchObject({
      reason: expect.stringContaining("object removal took too long"),
    });
  });
});

describe("polls", () => {
  it("renew leases while a job runs, and report its end at once", async () => {
    const { pause, open } = gate();
    const harness = makeHarness({ pause });
    await storeSegments(harness, 4);
    await using _ = harness.runWorker();
    await harness.clock.advance(100_000);
    const before = harness.metastore.requests.length;
    expect(before).toBe(21);
    open();
    await harness.clock.advance(101);
    expect(outcomes(harness.metastore)).toEqual(["compacted"]);
    expect(harness.metastore.requests).toHaveLength(before + 1);
  });

  it("repeat a report until a poll that contains it succeeds", async () => {
    let lost = 0;
    const pollFault = ({ reports }: PollJobsRequest) => ({ replyIsLost: reports.length > 0 && lost++ < 2 });
    const harness = makeHarness({ pollFault });
    await storeSegments(harness, 4);
    await using _ = harness.runWorker();
    await harness.clock.advance(10_000);
    expect(reportsOf(harness.metastore).filter((count) => count > 0)).toEqual([1, 1, 1, 1]);
    expect(outcomes(harness.metastore)).toEqual(["compacted", "deleted"]);
  });

  it("log a warning when the report of a compaction is rejected", async () => {
    const { pause, open } = gate();
    const harness = makeHarness({ pause });
    await storeSegments(harness, 4);
    await using _ = harness.runWorker();
    await harness.clock.advance(1000);
    harness.metastore.revokeAll();
    open();
    await harness.clock.advance(1000);
    const rejections = harness.events.filter(
      ({ message }) => message === "the metastore rejected a job report",
    );
    expect(rejections).toMatchObject([
      { level: "warn", fields: { job: 1, token: 1, reason: "no such claim" } },
    ]);
    // The job runs again, and its outputs overwrite the earlier ones.
    expect(outcomes(harness.metastore)).toEqual(["compacted", "deleted"]);
  });

  it("start a job only once when the first response is lost", async () => {
    const { pause, seen } = gate();
    const harness = makeHarness({
      pause,
      pollFault: () => ({ replyIsLost: harness.metastore.requests.length < 3 }),
    });
    await storeSegments(harness, 4);
    await using _ = harness.runWorker();
    await harness.clock.advance(40_000);
    expect(seen).toEqual({ running: 1, stopped: 0 });
  });

  it("time out", async () => {
    const harness = makeHarness({ pollFault: () => ({ delayMs: Infinity }) });
    await using _ = harness.runWorker();
    await harness.clock.advance(30_000);
    expect(harness.metastore.requests.length).toBeGreaterThan(3);
  });
});

describe("a running job", () => {
  it("is stopped, and not reported, when its claim is revoked", async () => {
    const { pause, seen } = gate();
    const harness = makeHarness({ pause });
    await storeSegments(harness, 4);
    await using _ = harness.runWorker();
    await harness.clock.advance(1000);
    harness.metastore.revokeAll();
    harness.metastore.giveAway();
    await harness.clock.advance(5000);
    expect(seen).toEqual({ running: 1, stopped: 1 });
    await harness.clock.advance(LEASE_MS - 1000);
    expect(reportsOf(harness.metastore).every((count) => count === 0)).toBe(true);
  });

  it("is stopped when its lease expires, and run again later", async () => {
    let isDown = false;
    const { pause, seen, open } = gate();
    const harness = makeHarness({
      pause,
      pollFault: () => (isDown ? { error: new UnavailableError("no metastore") } : {}),
    });
    await storeSegments(harness, 4);
    await using _ = harness.runWorker();
    await harness.clock.advance(1000);
    isDown = true;
    await harness.clock.advance(LEASE_MS - 1001);
    expect(seen.stopped).toBe(0);
    await harness.clock.advance(1);
    expect(seen.stopped).toBe(1);
    isDown = false;
    await harness.clock.advance(20_000);
    expect(seen.running).toBe(2);
    open();
    await harness.clock.advance(1000);
    expect(outcomes(harness.metastore)).toEqual(["compacted", "deleted"]);
  });
});

describe("a worker", () => {
  it("tells the metastore how many jobs it takes, and how much memory each may use", async () => {
    const harness = makeHarness({ options: { maxJobs: 5, jobMemoryBytes: 1500 } });
    await using _ = harness.runWorker();
    await harness.clock.advance(1000);
    expect(harness.metastore.requests[0]).toMatchObject({ jobCapacity: 5, jobMemoryBytes: 1500n });
  });

  it("finishes and reports running jobs when it is closed, and takes no more", async () => {
    const { pause, seen, open } = gate();
    const harness = makeHarness({ pause });
    await storeSegments(harness, 16);
    const worker = harness.startWorker();
    await harness.clock.advance(1000);
    const closing = worker[Symbol.asyncDispose]();
    await harness.clock.advance(20_000);
    expect(harness.metastore.requests.at(-1)).toMatchObject({ jobCapacity: 0, held: [{}, {}] });
    open();
    await harness.clock.advance(1000);
    await closing;
    expect(seen).toEqual({ running: 2, stopped: 0 });
    expect(outcomes(harness.metastore)).toEqual(["compacted", "compacted"]);
  });

  it("returns jobs that exceed the drain timeout when it is closed", async () => {
    const { pause, seen } = gate();
    const harness = makeHarness({ pause });
    await storeSegments(harness, 4);
    const worker = harness.startWorker();
    await harness.clock.advance(1000);
    const closing = worker[Symbol.asyncDispose]();
    await harness.clock.advance(30_200);
    await closing;
    expect(seen.stopped).toBe(1);
    expect(outcomes(harness.metastore)).toEqual(["returned"]);
  });

  it("closes even if the metastore is unreachable", async () => {
    let isDown = false;
    const { pause } = gate();
    const harness = makeHarness({
      pause,
      pollFault: () => (isDown ? { error: new UnavailableError("no metastore") } : {}),
    });
    await storeSegments(harness, 4);
    const worker = harness.startWorker();
    await harness.clock.advance(1000);
    isDown = true;
    await Promise.all([worker[Symbol.asyncDispose](), harness.clock.advance(60_000)]);
    expect(harness.clock.sleeperCount).toBe(0);
  });

  it("closes at once when it is idle, and may be closed twice", async () => {
    const harness = makeHarness();
    const worker = harness.startWorker();
    await settled();
    await worker[Symbol.asyncDispose]();
    await worker[Symbol.asyncDispose]();
    expect(harness.problems).toEqual([]);
  });
});
