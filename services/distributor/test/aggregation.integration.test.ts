/**
 * Tests that profiles from frequently pushed series are aggregated before they are stored, and that
 * the pushes are acknowledged only after the aggregate is stored.
 */
import { create } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";
import { CanceledError, Code, UnavailableError } from "@hearth/errors";
import { exactToBigInt } from "@hearth/columns";
import { PushResponseSchema } from "@hearth/proto/hearth/segmentwriter/v1";
import type { PprofSketch } from "@hearth/testing";

import type { PushedProfile } from "../src/prepare/pprof/prepare-input.ts";
import type { PushOutcomes } from "../src/push/push-outcome.ts";
import {
  NOW_NANOS,
  pushedCpu,
  pushedNameless,
  signal,
  testBench,
  type Setup,
  type TestBench,
} from "./support/fakes.ts";

const PERIOD_MS = 15_000;
/** Start of an aggregation window. */
const WINDOW_NANOS = NOW_NANOS - (NOW_NANOS % (BigInt(PERIOD_MS) * 1_000_000n));

const benchOf = (setup: Setup = {}): TestBench =>
  testBench({
    ...setup,
    limits: { aggregationWindowMs: PERIOD_MS, aggregationPeriodMs: PERIOD_MS, ...setup.limits },
  });

/** Creates a service's `n`-th profile, which has a single sample with the value 10^n. */
const nth = (n: number, service = "api", sketch: Partial<PprofSketch> = {}): PushedProfile =>
  pushedCpu(service, {
    timeNanos: WINDOW_NANOS + BigInt(n),
    durationNanos: 1_000_000_000n,
    samples: [{ stack: ["work", "main"], values: [10 ** n] }],
    ...sketch,
  });

/** Pushes a single profile. `isDone` returns whether the client has received the response. */
function push(
  bench: TestBench,
  profile: PushedProfile,
  client = signal,
): { done: Promise<PushOutcomes>; isDone(): boolean } {
  let isDone = false;
  const done = bench.distributor.push("acme", [profile], client).finally(() => (isDone = true));
  done.catch(() => undefined);
  return { done, isDone: () => isDone };
}

/** Lets all pending promises settle, except those that are waiting on the clock. */
async function turns(): Promise<void> {
  for (let i = 0; i < 200; i++) await Promise.resolve();
}

const totals = (bench: TestBench): bigint[] =>
  bench.writer.columns.flatMap(({ rows }) =>
    Array.from({ length: rows.count }, (_, row) => exactToBigInt(rows.total, row)),
  );

describe("profiles of one series", () => {
  it("are stored alone at first, then aggregated until the period is over", async () => {
    const bench = benchOf();
    await push(bench, nth(0)).done;
    const waiting = [nth(1), nth(2)].map((profile) => push(bench, profile));
    await turns();
    expect(totals(bench)).toEqual([1n]);
    expect(bench.clock.sleepersMs).toEqual([PERIOD_MS]);
    bench.clock.jump(PERIOD_MS);
    expect(await Promise.all(waiting.map(({ done }) => done))).toEqual([[undefined], [undefined]]);
    expect(totals(bench)).toEqual([1n, 110n]);
    const merged = bench.writer.columns[1]!;
    expect([...merged.rows.durationNanos]).toEqual([2e9]);
    expect(merged.rows.timeRestNanos[0]).toBe(1);
  });

  it("are not acknowledged before their sum is stored", async () => {
    const bench = benchOf();
    await push(bench, nth(0)).done;
    const stored = Promise.withResolvers<void>();
    bench.writer.handler = () => stored.promise.then(() => create(PushResponseSchema));
    const waiting = push(bench, nth(1));
    await turns();
    bench.clock.jump(PERIOD_MS);
    await turns();
    expect(bench.writer.requests).toHaveLength(2);
    expect(waiting.isDone()).toBe(false);
    stored.resolve();
    expect(await waiting.done).toEqual([undefined]);
  });

  it.each([
    { name: "arrive rarely", second: nth(1), waitMs: PERIOD_MS + 1 },
    {
      name: "belong to another window",
      second: nth(1, "api", { timeNanos: WINDOW_NANOS - 1n }),
      waitMs: 0,
    },
    { name: "belong to another service", second: nth(1, "db"), waitMs: 0 },
    {
      name: "have other labels",
      second: { ...nth(1), labels: [...nth(1).labels, { name: "pod", value: "b" }] },
      waitMs: 0,
    },
  ])("are not aggregated if they $name", async ({ second, waitMs }) => {
    const bench = benchOf();
    await push(bench, nth(0)).done;
    bench.clock.jump(waitMs);
    expect(await push(bench, second).done).toEqual([undefined]);
    expect(bench.writer.requests).toHaveLength(2);
  });

  it("are aggregated across sessions", async () => {
    const bench = benchOf({ limits: { maxSessionsPerSeries: 1000 } });
    const withSession = (n: number): PushedProfile => ({
      ...nth(n),
      labels: [...nth(n).labels, { name: "__session_id__", value: `0${n}00000000000000` }],
    });
    await push(bench, withSession(0)).done;
    const waiting = [1, 2].map((n) => push(bench, withSession(n)).done);
    await turns();
    bench.clock.jump(PERIOD_MS);
    await Promise.all(waiting);
    expect(totals(bench)).toEqual([1n, 110n]);
    expect(bench.writer.columns[1]!.series[0]!.labels.map(({ name }) => name)).not.toContain(
      "__session_id__",
    );
  });

  it("are all stored, whatever their timing", async () => {
    const anyArrival = fc.record({
      service: fc.constantFrom("api", "db"),
      value: fc.bigInt({ min: 1n, max: 2n ** 50n }),
      waitMs: fc.constantFrom(0, 0, 0, 5000, PERIOD_MS, PERIOD_MS + 1),
    });
    await fc.assert(
      fc.asyncProperty(fc.array(anyArrival, { maxLength: 20 }), async (arrivals) => {
        const bench = benchOf({ limits: { rejectNewerThanMs: 0, rejectOlderThanMs: 0 } });
        const pushes = [];
        for (const [n, { service, value, waitMs }] of arrivals.entries()) {
          bench.clock.jump(waitMs);
          const samples = [{ stack: ["work"], values: [value] }];
          pushes.push(
            push(bench, nth(n % 10, service, { samples, timeNanos: WINDOW_NANOS + BigInt(n) })).done,
          );
          await turns();
        }
        bench.clock.jump(PERIOD_MS);
        expect((await Promise.all(pushes)).flat()).toEqual(arrivals.map(() => undefined));
        const pushed = arrivals.reduce((sum, { value }) => sum + value, 0n);
        expect(totals(bench).reduce((sum, total) => sum + total, 0n)).toBe(pushed);
      }),
      { numRuns: 30 },
    );
  });
});

describe("an aggregated profile that is pushed again", () => {
  it("counts once and gets the outcome of its first attempt", async () => {
    const withId = (n: number): PushedProfile => ({ ...nth(n), id: `id-${n}` });
    const bench = benchOf();
    await push(bench, withId(0)).done;
    const client = new AbortController();
    const first = push(bench, withId(1), client.signal);
    await turns();
    client.abort(new CanceledError("client disconnected"));
    const waiting = [withId(1), withId(0)].map((profile) => push(bench, profile).done);
    await turns();
    bench.clock.jump(PERIOD_MS);
    await Promise.all([first.done, ...waiting]);
    expect(await push(bench, withId(1)).done).toEqual([undefined]);
    expect(totals(bench)).toEqual([1n, 10n]);
  });

  it("counts once for each request that is in flight at the same time", async () => {
    const bench = benchOf();
    await push(bench, nth(0)).done;
    const waiting = [nth(1), nth(1)].map((profile) => push(bench, profile).done);
    await turns();
    bench.clock.jump(PERIOD_MS);
    await Promise.all(waiting);
    expect(totals(bench)).toEqual([1n, 20n]);
  });

  it("is stored anew after the first attempt failed", async () => {
    const bench = benchOf();
    await push(bench, nth(0)).done;
    const failing = push(bench, nth(1)).done;
    await turns();
    bench.writer.fail(new UnavailableError("no"));
    bench.clock.jump(PERIOD_MS);
    expect(await failing).toMatchObject([{ code: Code.Unavailable }]);
    bench.writer.handler = () => create(PushResponseSchema);
    const again = push(bench, nth(1)).done;
    await turns();
    bench.clock.jump(PERIOD_MS);
    expect(await again).toEqual([undefined]);
  });

  it("is sent by itself again if the first attempt was, so that storage recognizes it", async () => {
    const bench = benchOf();
    bench.writer.fail(new UnavailableError("no"));
    expect(await push(bench, nth(0)).done).toMatchObject([{ code: Code.Unavailable }]);
    bench.writer.handler = () => create(PushResponseSchema);
    expect(await push(bench, nth(0)).done).toEqual([undefined]);
    const [first, second] = bench.writer.columns;
    expect(second!.rows.profileId).toEqual(first!.rows.profileId);
  });
});

describe("aggregation", () => {
  it("returns client errors immediately", async () => {
    const bench = benchOf();
    await push(bench, nth(0)).done;
    const bad = { ...nth(1), labels: pushedNameless("api").labels };
    expect(await push(bench, bad).done).toMatchObject([{ code: Code.InvalidArgument }]);
  });

  it("reports a failure to all clients, the log and the counter", async () => {
    const bench = benchOf();
    await push(bench, nth(0)).done;
    const waiting = [nth(1), nth(2)].map((profile) => push(bench, profile).done);
    await turns();
    bench.writer.fail(new UnavailableError("no"));
    bench.clock.jump(PERIOD_MS);
    expect((await Promise.all(waiting)).flat()).toMatchObject([
      { code: Code.Unavailable },
      { code: Code.Unavailable },
    ]);
    expect(bench.events).toMatchObject([
      {
        level: "error",
        message: "aggregated profiles were not stored",
        fields: { profiles: 2, acknowledged: false },
      },
    ]);
    expect(await bench.metric('distributor_background_failures_total{tenant="acme"}')).toBe(2);
  });

  it("gives writers their full time, however long the period", async () => {
    const bench = benchOf({ limits: { segmentWriterTimeoutMs: 5000 } });
    await push(bench, nth(0)).done;
    const waiting = push(bench, nth(1));
    await turns();
    bench.clock.jump(PERIOD_MS);
    expect(await waiting.done).toEqual([undefined]);
    expect(totals(bench)).toEqual([1n, 10n]);
  });

  it("continues when a client disconnects", async () => {
    const bench = benchOf();
    await push(bench, nth(0)).done;
    const client = new AbortController();
    const waiting = [push(bench, nth(1), client.signal).done, push(bench, nth(2)).done];
    await turns();
    client.abort(new CanceledError("client disconnected"));
    bench.clock.jump(PERIOD_MS);
    expect(await Promise.all(waiting)).toEqual([[undefined], [undefined]]);
    expect(totals(bench)).toEqual([1n, 110n]);
  });

  it("ends immediately when the process stops", async () => {
    const bench = benchOf();
    await push(bench, nth(0)).done;
    const waiting = push(bench, nth(1)).done;
    await turns();
    await bench.aggregator[Symbol.asyncDispose]();
    expect(await waiting).toEqual([undefined]);
    expect(totals(bench)).toEqual([1n, 10n]);
  });

  it("acknowledges immediately with asynchronous ingest, and logs and counts losses", async () => {
    const bench = benchOf({ limits: { asyncIngest: true } });
    await push(bench, nth(0)).done;
    expect(await push(bench, nth(1)).done).toEqual([undefined]);
    expect(totals(bench)).toEqual([1n]);
    bench.writer.fail(new UnavailableError("no"));
    bench.clock.jump(PERIOD_MS);
    await bench.aggregator[Symbol.asyncDispose]();
    expect(bench.events).toMatchObject([
      {
        level: "error",
        message: "aggregated profiles were not stored",
        fields: { acknowledged: true },
      },
    ]);
    expect(await bench.metric('distributor_background_failures_total{tenant="acme"}')).toBe(1);
  });
});
