import { CanceledError, Code, RejectedError, UnavailableError } from "@hearth/errors";
import { describe, expect, it } from "@jest/globals";

import type { PushedProfile } from "../prepare/pprof/prepare-input.ts";
import { prepareProfiles } from "../prepare/prepare-profiles.ts";
import {
  NOW_MS,
  pushedCpu,
  pushedNameless,
  signal,
  testBench,
  type Setup,
  type TestBench,
} from "../../test/support/fakes.ts";

const FLUSH_AT_MS = 200;

function groupingBench(setup: Setup = {}): TestBench {
  return testBench({
    ...setup,
    settings: { maxGroupWaitMs: 250 },
    untilFlushMs: (clock) => Math.max(0, FLUSH_AT_MS - clock.monotonicMs()),
  });
}

/** Returns the code of each profile's error, or the code of the error for the whole push. */
function push(bench: TestBench, profiles: readonly PushedProfile[], client = signal): Promise<unknown> {
  const codeOf = (error: unknown): unknown => (error as { code?: Code } | undefined)?.code;
  return bench.distributor.push("acme", profiles, client).then((outcomes) => outcomes.map(codeOf), codeOf);
}

/** Sends the pushes a millisecond apart, and returns their results after the flush. */
function pushAll(bench: TestBench, pushes: readonly (readonly PushedProfile[])[]): Promise<unknown[]> {
  const results = pushes.map((profiles) => {
    bench.clock.jump(1);
    return push(bench, profiles);
  });
  bench.clock.jump(FLUSH_AT_MS);
  return Promise.all(results);
}

describe("pushes that share a group", () => {
  it("reach the writer in one request, and each profile keeps its own outcome", async () => {
    const bench = groupingBench();
    bench.writer.rejectBatches([{ batch: 2, code: Code.Unavailable, message: "not now" }]);
    const pushes = [
      [pushedCpu("a"), pushedNameless("x")],
      [pushedCpu("b"), pushedCpu("c")],
      [pushedCpu("d")],
    ];
    expect(await pushAll(bench, pushes)).toEqual([
      [undefined, Code.InvalidArgument],
      [undefined, Code.Unavailable],
      [undefined],
    ]);
    expect(bench.writer.requests).toHaveLength(1);
    expect(bench.writer.services).toEqual(["a", "b", "c", "d"]);
  });

  it("keep their own time of arrival", async () => {
    const bench = groupingBench();
    await pushAll(bench, [[pushedCpu("a", { timeNanos: 0n })], [pushedCpu("b", { timeNanos: 0n })]]);
    expect(bench.writer.columns.map(({ rows }) => rows.timeMs[0]! - NOW_MS)).toEqual([1, 2]);
  });

  it("count as different profiles if they are identical", async () => {
    const bench = groupingBench();
    await pushAll(bench, [[pushedCpu("a")], [pushedCpu("a")]]);
    expect(new Set(bench.writer.columns.map(({ rows }) => rows.profileId.join())).size).toBe(2);
  });

  it("are charged against the rate one by one", async () => {
    const ingestionBurstSizeMb = pushedCpu("a").body.length / 2 ** 20;
    const bench = groupingBench({
      limits: { ingestionBurstSizeMb, ingestionRateMb: 1e-6 },
    });
    const results = await pushAll(bench, [[pushedCpu("a")], [pushedCpu("b")]]);
    expect(results).toEqual([[undefined], Code.ResourceExhausted]);
    expect(bench.writer.services).toEqual(["a"]);
  });

  it.each([
    {
      name: "do not suffer if one of them fails the task",
      error: new RejectedError({ reason: "malformed_profile", problem: "expands too much" }),
      want: [[undefined], Code.InvalidArgument, [undefined]],
    },
    {
      name: "are all told to retry if the thread fails",
      error: new UnavailableError("worker thread failed"),
      want: [Code.Unavailable, Code.Unavailable, Code.Unavailable],
    },
  ])("$name", async ({ error, want }) => {
    const bench = groupingBench({
      preparer: {
        async prepareProfiles(task) {
          if (task.inputs.some(({ id }) => id === "bad")) throw error;
          return prepareProfiles(task);
        },
      },
    });
    const pushes = [[pushedCpu("a")], [{ ...pushedCpu("b"), id: "bad" }], [pushedCpu("c")]];
    expect(await pushAll(bench, pushes)).toEqual(want);
  });

  it("are stored if the client of another one leaves", async () => {
    const bench = groupingBench();
    const client = new AbortController();
    const gone = push(bench, [pushedCpu("a")], client.signal);
    client.abort(new CanceledError("the client disconnected"));
    expect(await pushAll(bench, [[pushedCpu("b")]])).toEqual([[undefined]]);
    expect(await gone).toBe(Code.Canceled);
    expect(bench.writer.services).toEqual(["b"]);
  });

  it("give up their task only when all clients have left", async () => {
    const started = Promise.withResolvers<AbortSignal>();
    const bench = groupingBench({
      preparer: {
        prepareProfiles(_, task) {
          started.resolve(task);
          return new Promise(() => undefined);
        },
      },
    });
    const clients = [new AbortController(), new AbortController()];
    const results = clients.map((client) => push(bench, [pushedCpu("a")], client.signal));
    bench.clock.jump(FLUSH_AT_MS);
    const task = await started.promise;
    const areAborted = clients.map((client) => {
      client.abort(new CanceledError("the client disconnected"));
      return task.aborted;
    });
    expect(areAborted).toEqual([false, true]);
    expect(await Promise.all(results)).toEqual([Code.Canceled, Code.Canceled]);
  });
});

it("does not hold back a push whose labels alone fill a task", async () => {
  const { labels, body } = pushedCpu("a");
  const profile = { body, labels: [...labels, { name: "long", value: "x".repeat(2 ** 20) }] };
  expect(await push(groupingBench(), [profile])).toEqual([Code.InvalidArgument]);
});

it("does not hold back a tenant with async_ingest", async () => {
  expect(await push(groupingBench({ limits: { asyncIngest: true } }), [pushedCpu("a")])).toEqual([undefined]);
});
