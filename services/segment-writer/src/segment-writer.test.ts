import { describe, expect, it } from "@jest/globals";
import {
  CanceledError,
  Code,
  InternalError,
  MemoryLimitError,
  ResourceExhaustedError,
  UnavailableError,
} from "@hearth/errors";
import { base32Value } from "@hearth/runtime";

import { BAD_COLUMNS, batch } from "../test/support/fakes.ts";
import { settled } from "@hearth/testing";
import { makeHarness, readBucket } from "../test/support/writer-harness.ts";

const { signal } = new AbortController();

/** Creates a push with one batch. */
function push(text: string, { tenant = "acme", shard = 1 } = {}) {
  return { tenant, shard, batches: [batch("api", text)] };
}

/** Returns the error that the promise rejects with, or undefined if the promise resolves. */
function failureOf(promise: Promise<unknown>): Promise<unknown> {
  return promise.then(
    () => undefined,
    (error: unknown) => error,
  );
}

describe("SegmentWriter", () => {
  it("fails only the largest tenant if a segment is too much for its thread", async () => {
    const full = new MemoryLimitError({ usedBytes: 2, limitBytes: 1 }, "too_large");
    const failures = [full];
    const { writer, clock, bucket } = makeHarness({ buildPlan: () => failures.pop() ?? 0 });
    const pushes = [push("a very large profile", { tenant: "red" }), push("small")];
    const outcomes = Promise.allSettled(pushes.map((each) => writer.push(each, signal)));
    await clock.advance(1000);
    expect(await outcomes).toMatchObject([{ reason: full }, { value: [] }]);
    expect((await readBucket(bucket)).segments).toMatchObject([{ batches: ["acme/api/small"] }]);
  });

  it("numbers the segments of each shard consecutively", async () => {
    const { writer, clock, bucket } = makeHarness();
    for (const shard of [1, 2, 1, 2, 1])
      await Promise.all([writer.push(push("p", { shard }), signal), clock.advance(1000)]);
    const own = (await readBucket(bucket)).segments.filter(({ shard }) => shard === 1);
    const numbers = own.map(({ id }) => base32Value(id.slice(-8)));
    expect(numbers.map((number) => number - numbers[0]!)).toEqual([0, 1, 2]);
  });

  it("responds to a push on an idle system after the linger, once it is stored and registered", async () => {
    const { writer, clock, bucket, index } = makeHarness();
    let respondedAtMs = 0;
    const result = writer.push(push("p1"), signal).then((failures) => {
      respondedAtMs = clock.monotonicMs();
      return failures;
    });
    await clock.advance(9);
    expect(index.calls).toEqual([]);
    await clock.advance(1);
    expect(await result).toEqual([]);
    expect(respondedAtMs).toBe(10);
    const { segments } = await readBucket(bucket);
    expect(segments).toMatchObject([{ shard: 1, batches: ["acme/api/p1"] }]);
    expect([...index.registered]).toEqual(segments.map(({ id }) => id));
  });

  it.each([
    { uploadsPerHour: 14_400, shards: 1, perSecond: 4, longestMs: 250 },
    { uploadsPerHour: 28_800, shards: 2, perSecond: 8, longestMs: 500 },
    { uploadsPerHour: 14_400, shards: 2, perSecond: 4, longestMs: 500 },
    { uploadsPerHour: 14_400, shards: 3, perSecond: 6, longestMs: 500 },
    { uploadsPerHour: 3600, shards: 1, perSecond: 2, longestMs: 500 },
    { uploadsPerHour: 0, shards: 1, perSecond: 2, longestMs: 500 },
  ])(
    "writes $perSecond segments per second for $shards busy shards and $uploadsPerHour uploads per hour",
    async ({ uploadsPerHour, shards, perSecond, longestMs }) => {
      const { writer, clock, builder } = makeHarness({ settings: { uploadsPerHour } });
      const waitsMs: Promise<number>[] = [];
      const pushFor = async (durationMs: number): Promise<void> => {
        for (let step = 0; step < durationMs / 25; step++) {
          const startMs = clock.monotonicMs();
          const result = writer.push(push(`p${startMs}`, { shard: 1 + (step % shards) }), signal);
          waitsMs.push(result.then(() => clock.monotonicMs() - startMs));
          await clock.advance(25);
        }
      };
      await pushFor(2000);
      const before = builder.inputs.length;
      await pushFor(4000);
      expect(builder.inputs.length - before).toBe(4 * perSecond);
      await clock.advance(500);
      expect(Math.max(...(await Promise.all(waitsMs)))).toBeLessThanOrEqual(longestMs);
    },
  );

  it.each([
    { name: "lone pushes are stored at once", gapMs: 2000, segments: 30, longestMs: 10 },
    { name: "a trickle stays within the budget", gapMs: 500, segments: 60, longestMs: 1000 },
    { name: "a light load shares segments", gapMs: 200, segments: 60, longestMs: 1000 },
    { name: "a heavy load keeps to the segment duration", gapMs: 40, segments: 120, longestMs: 500 },
    { name: "a local disk's budget delays nothing", gapMs: 500, segments: 120, longestMs: 10, isLocal: true },
  ])("in a minute, $name", async ({ gapMs, segments, longestMs, isLocal }) => {
    const { writer, clock, builder } = makeHarness({ settings: isLocal ? { uploadsPerHour: 14_400 } : {} });
    const waitsMs: Promise<number>[] = [];
    let before = 0;
    for (let atMs = 0; atMs < 72_000; atMs += gapMs) {
      if (atMs === 12_000) before = builder.inputs.length;
      const startMs = clock.monotonicMs();
      waitsMs.push(writer.push(push(`p${atMs}`), signal).then(() => clock.monotonicMs() - startMs));
      await clock.advance(gapMs);
    }
    expect(builder.inputs.length - before).toBe(segments);
    await clock.advance(1500);
    // The last segment is lighter than the others.
    expect(Math.max(...(await Promise.all(waitsMs)).slice(0, -20))).toBeLessThanOrEqual(longestMs);
  });

  it("responds to a few pushes in a row after the linger, and then says when it will flush next", async () => {
    const { writer, clock } = makeHarness();
    const gapsMs = [];
    for (let i = 0; i < 4; i++) {
      gapsMs.push(writer.untilFlushMs());
      await Promise.all([writer.push(push(`p${i}`), signal), clock.advance(10)]);
    }
    expect([...gapsMs, writer.untilFlushMs()]).toEqual([0, 0, 0, 0, 490]);
  });

  it("flushes early again soon after a peak of full segments", async () => {
    const { writer, clock } = makeHarness({ settings: { maxSegmentBytes: 2000, uploadsPerHour: 7200 } });
    const peak = Array.from({ length: 100 }, (_, i) => writer.push(push("x".repeat(2000) + i), signal));
    await Promise.all([...peak, clock.advance(8000)]);
    await Promise.all([writer.push(push("p"), signal), clock.advance(10)]);
    expect(writer.untilFlushMs()).toBe(0);
  });

  it("stores 200 concurrent pushes in one object", async () => {
    const { writer, clock, bucket } = makeHarness();
    const results = Array.from({ length: 200 }, (_, i) =>
      writer.push(push(`p${i}`, { tenant: `t${i % 7}` }), signal),
    );
    await clock.advance(10);
    await Promise.all(results);
    expect((await readBucket(bucket)).segments).toHaveLength(1);
  });

  it("registers segments of several shards with few proposals", async () => {
    const { writer, clock, bucket, index } = makeHarness({ indexFault: () => ({ delayMs: 5 }) });
    const results = [1, 2, 3, 4].map((shard) => writer.push(push("p", { shard }), signal));
    await clock.advance(20);
    await Promise.all(results);
    expect((await readBucket(bucket)).segments.map(({ shard }) => shard)).toEqual([1, 2, 3, 4]);
    expect(index.calls.map(({ packedBlocks }) => packedBlocks.length)).toEqual([1, 3]);
  });

  it("flushes a full segment immediately", async () => {
    const { writer, clock, builder } = makeHarness({ settings: { maxSegmentBytes: 2000 } });
    const results = Array.from({ length: 9 }, (_, i) => writer.push(push("x".repeat(500) + i), signal));
    await clock.advance(0);
    expect(builder.inputs.map(({ datasets }) => datasets[0]?.batches.length)).toEqual([3, 3, 3]);
    await Promise.all(results);
  });

  it("keeps small pushes out of the segment of a push that fills it", async () => {
    const { writer, clock, builder } = makeHarness({ settings: { maxSegmentBytes: 2000 } });
    const large = push("x".repeat(2000), { tenant: "large" });
    const pushes = [push("p1"), large, push("p2")];
    const results = pushes.map((each) => writer.push(each, signal));
    await clock.advance(500);
    await Promise.all(results);
    const tenants = builder.inputs.map(({ datasets }) => datasets.map(({ tenant }) => tenant));
    expect(tenants).toEqual([["acme"], ["large"], ["acme"]]);
  });

  it("lets the next segment grow while one is being built", async () => {
    const { writer, clock, builder } = makeHarness({ buildPlan: () => 1200 });
    const results: Promise<unknown>[] = [];
    for (let ms = 0; ms < 2000; ms += 100) {
      results.push(writer.push(push(`p${ms}`), signal));
      await clock.advance(100);
    }
    await clock.advance(5000);
    await Promise.all(results);
    expect(builder.inputs.map(({ datasets }) => datasets[0]?.batches.length)).toEqual([1, 12, 7]);
  });

  it("limits the number of segments that are built at the same time", async () => {
    const { writer, clock, builder } = makeHarness({
      settings: { flushConcurrency: 2 },
      buildPlan: () => 100,
    });
    const results = [1, 2, 3, 4, 5].map((shard) => writer.push(push("p", { shard }), signal));
    await clock.advance(10);
    expect(builder.inputs).toHaveLength(2);
    await clock.advance(100);
    expect(builder.inputs).toHaveLength(4);
    await clock.advance(200);
    await Promise.all(results);
  });

  it("fails the batches of a dataset that cannot be decoded, and stores all others", async () => {
    const { writer, clock, bucket } = makeHarness();
    const good = writer.push(push("p1", { tenant: "other" }), signal);
    const mixed = writer.push(
      { tenant: "acme", shard: 1, batches: [batch("web", "p2"), batch("api", BAD_COLUMNS)] },
      signal,
    );
    await clock.advance(10);
    expect(await good).toEqual([]);
    expect(await mixed).toEqual([{ batch: 1, code: Code.InvalidArgument, message: "columns are cut short" }]);
    const { segments } = await readBucket(bucket);
    expect(segments.flatMap(({ batches }) => batches)).toEqual(["other/api/p1", "acme/web/p2"]);
  });

  it("stores nothing if no batch can be decoded", async () => {
    const { writer, clock, bucket, index } = makeHarness();
    const bad = writer.push(push(BAD_COLUMNS), signal);
    await clock.advance(10);
    expect(await bad).toMatchObject([{ batch: 0 }]);
    expect(await readBucket(bucket)).toMatchObject({ segments: [] });
    expect(index.calls).toEqual([]);
  });

  it("lets all callers retry if their segment could not be stored", async () => {
    const error = new UnavailableError("down");
    const { writer, clock, index } = makeHarness({ storeFault: () => ({ error }) });
    const results = ["p1", "p2"].map((text) => writer.push(push(text), signal));
    const rejections = Promise.allSettled(results);
    await clock.advance(3000);
    for (const result of await rejections) {
      expect(result).toMatchObject({ status: "rejected", reason: { code: Code.Unavailable } });
    }
    expect(index.calls).toEqual([]);
    expect(writer.inFlightBytes).toBe(0);
  });

  it.each([
    { name: "hides the details of unexpected errors", plan: new Error("secret path"), want: InternalError },
    { name: "terminates a hanging build and lets callers retry", plan: Infinity, want: UnavailableError },
  ])("$name", async ({ plan, want }) => {
    const { writer, clock } = makeHarness({ buildPlan: () => plan });
    const result = writer.push(push("p1"), signal);
    const failure = failureOf(result);
    await clock.advance(40_000);
    expect(await failure).toBeInstanceOf(want);
  });

  it("writes a dead letter and acknowledges the push if the metastore is unavailable", async () => {
    const { writer, clock, bucket, index } = makeHarness({
      indexFault: () => ({ error: new UnavailableError("no leader") }),
    });
    const result = writer.push(push("p1"), signal);
    await clock.advance(2010);
    expect(await result).toEqual([]);
    const { segments, deadLetters } = await readBucket(bucket);
    expect([...deadLetters]).toEqual(segments.map(({ id }) => id));
    expect(index.registered.size).toBe(0);
  });

  it("fails the pushes if dead letters are disabled or cannot be written", async () => {
    const indexFault = () => ({ error: new UnavailableError("no leader") });
    const off = makeHarness({ indexFault, settings: { metadataDlqEnabled: false } });
    const failing = makeHarness({
      indexFault,
      storeFault: ({ key }) => (key.startsWith("dlq/") ? { error: new UnavailableError("down") } : {}),
    });
    for (const { writer, clock } of [off, failing]) {
      const failure = failureOf(writer.push(push("p1"), signal));
      await clock.advance(5000);
      expect(await failure).toBeInstanceOf(UnavailableError);
    }
  });

  it("neither acknowledges nor writes a dead letter for a block that the metastore rejects", async () => {
    const { writer, clock, bucket } = makeHarness({ indexFault: () => ({ rejection: "unknown format" }) });
    const failure = failureOf(writer.push(push("p1"), signal));
    await clock.advance(10);
    expect(await failure).toMatchObject({ code: Code.Unavailable });
    expect((await readBucket(bucket)).deadLetters.size).toBe(0);
  });

  it("rejects pushes above the memory limit, and accepts them again once there is room", async () => {
    const { writer, clock } = makeHarness({ settings: { maxInFlightBytes: 3000 } });
    const text = "x".repeat(1000);
    const results = [1, 2].map(() => writer.push(push(text), signal));
    const rejected = writer.push(push(text), signal);
    await expect(rejected).rejects.toThrow(ResourceExhaustedError);
    await expect(rejected).rejects.toThrow(/in_flight_bytes=2512 push_bytes=1256 limit_bytes=3000/u);
    await expect(rejected).rejects.toMatchObject({ retryAfterMs: 500 });
    await clock.advance(10);
    await Promise.all(results);
    expect(writer.inFlightBytes).toBe(0);
    const again = writer.push(push(text), signal);
    await clock.advance(500);
    expect(await again).toEqual([]);
  });

  it("stores the push of a caller that disconnects", async () => {
    const { writer, clock, bucket } = makeHarness();
    const caller = new AbortController();
    const reason = new CanceledError("caller disconnected");
    const failure = failureOf(writer.push(push("p1"), caller.signal));
    caller.abort(reason);
    expect(await failure).toBe(reason);
    await expect(writer.push(push("p2"), caller.signal)).rejects.toBe(reason);
    await clock.advance(10);
    const { segments } = await readBucket(bucket);
    expect(segments.flatMap(({ batches }) => batches)).toEqual(["acme/api/p1"]);
  });

  it("stores and acknowledges all accepted pushes when it is closed, and rejects new ones", async () => {
    const { writer, clock, bucket } = makeHarness({ storeFault: () => ({ delayMs: 100 }) });
    const results = [1, 2].map((shard) => writer.push(push("p", { shard }), signal));
    const closed = writer[Symbol.asyncDispose]();
    await expect(writer.push(push("late"), signal)).rejects.toThrow(UnavailableError);
    await clock.advance(99);
    expect((await readBucket(bucket)).segments).toEqual([]);
    await clock.advance(1);
    await closed;
    expect(await Promise.all(results)).toEqual([[], []]);
    await writer[Symbol.asyncDispose]();
    await settled();
    expect(clock.sleeperCount).toBe(0);
  });

  it("exports the metrics that dashboards use", async () => {
    const { writer, clock, registry } = makeHarness();
    const result = writer.push(push("p1"), signal);
    await clock.advance(10);
    await result;
    const { body } = await registry.expose();
    for (const line of [
      'segment_writer_segment_ingest_bytes_count{shard="1",tenant="acme"} 1',
      'segment_writer_segment_size_bytes_count{shard="1"} 1',
      'segment_writer_upload_duration_seconds_count{status="success"} 1',
      'segment_writer_store_metadata_duration_seconds_count{status="success"} 1',
      'segment_ingester_wait_duration_seconds_count{tenant="acme"} 1',
      'segment_flush_heads_duration_seconds_count{shard="1"} 1',
      'segment_flush_segment_duration_seconds_count{shard="1"} 1',
      "segment_writer_in_flight_bytes 0",
    ]) {
      expect(body).toContain(`pyroscope_${line}`);
    }
  });
});
