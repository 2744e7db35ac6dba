import { compileDeletion, type DataDeletion, type DeletionInForce } from "@hearth/block/deletions";
import { Code, UnavailableError } from "@hearth/errors";
import { MemoryObjectStore } from "@hearth/object-store/testing";
import { AsyncQueryStatus, AsyncQueryType, ProfileFormat } from "@hearth/proto/querier/v1";
import { seededRandom, untilAborted } from "@hearth/runtime";
import { MINUTE_MS } from "@hearth/runtime/time-units";
import { noopLogger } from "@hearth/telemetry";
import { removeOutdatedQueries } from "@hearth/tenant-store";
import { ManualClock, settled } from "@hearth/testing";
import { beforeEach, describe, expect, it, jest } from "@jest/globals";

import { AsyncQueries } from "../src/async/async-queries.ts";
import { encodedColumns, treeReport } from "./responses.ts";
import { callOf, END_MS, querierClient, START_MS, testFrontend } from "./fakes.ts";

const { IN_PROGRESS, SUCCESS, FAILURE } = AsyncQueryStatus;
const query = {
  start: BigInt(START_MS),
  end: BigInt(END_MS),
  profileTypeID: "a:b:c:d:e",
  labelSelector: "{}",
};
const async = { type: AsyncQueryType.FORCE };
const random = seededRandom(1);
let clock: ManualClock;
let bucket: MemoryObjectStore;
let deletions: DeletionInForce[];

beforeEach(() => {
  deletions = [];
  clock = new ManualClock();
  bucket = new MemoryObjectStore({ clock });
});

/**
 * Starts a frontend. A slow frontend never finishes a query. A frozen frontend also stops sending
 * heartbeats.
 */
function start(state: "healthy" | "slow" | "frozen" = "healthy") {
  const test = testFrontend({ maxAsyncQueryConcurrency: 2 });
  test.backend.handler = ({ queries }, signal) => {
    if (state !== "healthy") return untilAborted(new Promise<never>(() => {}), signal);
    if (queries?.[0]?.query?.case === "tree") return treeReport("main;x 5");
    return { case: "pprof", value: { columns: encodedColumns("main;x 5") } };
  };
  const own = state === "frozen" ? Object.assign(new ManualClock(), { nowMs: () => clock.nowMs() }) : clock;
  const queries = new AsyncQueries(test.frontend, {
    clock: own,
    random,
    logger: noopLogger,
    openBucket: async () => bucket,
    tenantDeletions: {
      lastNumber: async () => deletions.length,
      async *after(number) {
        yield* deletions.slice(number);
      },
    },
  });
  queries.start();
  const select = async (request: object, tenants = ["acme"]) => {
    const response = await querierClient(test, tenants, queries).selectMergeStacktraces(request);
    await settled();
    return response;
  };
  const submit = async (changes = {}, tenants?: string[]) =>
    (await select({ ...query, async, ...changes }, tenants)).async!.requestId;
  const poll = (requestId: string, tenants?: string[]) => select({ async: { requestId } }, tenants);
  return {
    ...test,
    queries,
    select,
    submit,
    poll,
    status: async (id: string) => (await poll(id)).async?.status,
  };
}

const objects = () => Array.fromAsync(bucket.list("", {}, callOf().signal));

describe("an asynchronous query", () => {
  it("names its ignored fields again with the result", async () => {
    const [first, second] = [start(), start()];
    const requestId = await first.submit({ stackTraceSelector: { goPgo: {} } });
    const onHeader = jest.fn((header: Headers) => header.get("x-hearth-warning"));
    await querierClient(second, ["acme"], second.queries).selectMergeStacktraces(
      { async: { requestId } },
      { onHeader },
    );
    expect(onHeader).toHaveReturnedWith(expect.stringContaining("stack_trace_selector.go_pgo"));
  });

  it.each(["FLAMEGRAPH", "TREE", "DOT", "PPROF"] as const)(
    "returns the usual %s from any frontend",
    async (name) => {
      const [first, second] = [start(), start()];
      const format = ProfileFormat[name];
      const requestId = await first.submit({ format });
      // A DOT graph is drawn on a worker thread.
      while ((await second.status(requestId)) === IN_PROGRESS) await settled();
      const { async: state, ...result } = await second.poll(requestId);
      expect(state).toMatchObject({ requestId, status: SUCCESS });
      expect(result).toEqual(await first.select({ ...query, format }));
      expect(second.backend.requests).toEqual([]);
    },
  );

  it("has the time limit of exact queries", async () => {
    const frontend = start("slow");
    const id = await frontend.submit();
    for (let minute = 0; minute < 60; minute++) await frontend.clock.advance(MINUTE_MS);
    expect((await frontend.poll(id)).async?.errorMessage).toContain("-query-frontend.exact-timeout");
  });

  it("keeps its warnings and errors", async () => {
    const frontend = start();
    frontend.metastore.incompleteness = { message: "some profiles may be missing" };
    expect((await frontend.queries.poll(await frontend.submit(), callOf()))?.warning).toMatch(
      /may be missing/u,
    );
    frontend.metastore.failure = new UnavailableError("no leader");
    const { async: state } = await frontend.poll(await frontend.submit());
    expect(state).toMatchObject({ status: FAILURE, errorMessage: expect.stringContaining("no leader") });
  });

  it("is loaded by only two polls at a time, which does not hold up other tenants", async () => {
    const { submit, poll } = start();
    const [id, otherId] = [await submit(), await submit({}, ["other"])];
    const gate = Promise.withResolvers<void>();
    const get = bucket.get.bind(bucket);
    const loads = jest.spyOn(bucket, "get").mockImplementation(async (key, signal) => {
      if (key.endsWith(`${id}.result`)) await gate.promise;
      return get(key, signal);
    });
    const polls = Promise.all(Array.from({ length: 20 }, () => poll(id)));
    expect((await poll(otherId, ["other"])).async?.status).toBe(SUCCESS);
    expect(loads.mock.calls.filter(([key]) => key.endsWith(".result"))).toHaveLength(3);
    gate.resolve();
    expect(await polls).toHaveLength(20);
  });

  const service = (value: string) => [{ name: "service_name", operator: "=", value } as const];
  it.each<{ name: string; deletion: Partial<DataDeletion>; isKept: boolean }>([
    { name: "one of its tenants", deletion: { endMs: END_MS + 1 }, isKept: false },
    { name: "its service", deletion: { matchers: service("shop") }, isKept: false },
    {
      name: "a label that it may have",
      deletion: { matchers: [{ name: "pod", operator: "=", value: "a" }] },
      isKept: false,
    },
    { name: "another service", deletion: { matchers: service("till") }, isKept: true },
    { name: "another time", deletion: { endMs: 1000 }, isKept: true },
    { name: "another tenant", deletion: { tenant: "other" }, isKept: true },
  ])("outlives the deletion of $name: $isKept", async ({ deletion, isKept }) => {
    const { submit, poll } = start();
    const tenants = ["acme", "zeta"];
    const ask = () => submit({ labelSelector: '{service_name="shop"}' }, tenants);
    const exists = (id: string) =>
      poll(id, tenants).then(
        () => true,
        () => false,
      );
    const before = await ask();
    const all = { number: 1, tenant: "zeta", matchers: [], startMs: 0, endMs: END_MS, requestedMs: END_MS };
    deletions.push(compileDeletion({ ...all, ...deletion }));
    const after = await ask();
    expect([await exists(before), await exists(after)]).toEqual([isKept, true]);
    await removeOutdatedQueries(bucket, () => deletions, callOf().signal);
    const stored = JSON.stringify(await objects());
    expect([stored.includes(before), stored.includes(after)]).toEqual([isKept, true]);
  });

  it("is invisible to other tenants", async () => {
    const id = await start().submit({}, ["acme", "zeta"]);
    await expect(start().poll(id, ["acme"])).rejects.toMatchObject({ code: Code.NotFound });
  });

  it("is rejected at once if it is invalid or the feature is off", async () => {
    await expect(start().submit({ labelSelector: "{" })).rejects.toMatchObject({
      code: Code.InvalidArgument,
    });
    await expect(start().poll("../x")).rejects.toMatchObject({ code: Code.InvalidArgument });
    const disabled = querierClient(testFrontend()).selectMergeStacktraces({ ...query, async });
    await expect(disabled).rejects.toMatchObject({ code: Code.FailedPrecondition });
    expect(await objects()).toEqual([]);
  });

  it("counts against the tenant's limit on all frontends", async () => {
    const busy = start("slow");
    const burst = await Promise.allSettled([busy.submit(), busy.submit(), busy.submit()]);
    expect(burst.map(({ status }) => status)).toEqual(["fulfilled", "fulfilled", "rejected"]);
    await expect(start().submit()).rejects.toMatchObject({ code: Code.ResourceExhausted });
    await expect(start().submit({}, ["zeta"])).resolves.toHaveLength(36);
  });

  it("stays with a slow frontend until that frontend shuts down", async () => {
    const [slow, other] = [start("slow"), start()];
    const id = await slow.submit();
    await clock.advance(2 * MINUTE_MS);
    expect([await other.status(id), await other.status(id)]).toEqual([IN_PROGRESS, IN_PROGRESS]);
    await slow.queries[Symbol.asyncDispose]();
    expect([await other.status(id), await other.status(id)]).toEqual([IN_PROGRESS, SUCCESS]);
  });

  it("moves to exactly one other frontend after a crash", async () => {
    const id = await start("frozen").submit();
    await clock.advance(MINUTE_MS);
    const others = [start(), start()];
    await Promise.all(others.map(({ poll }) => poll(id)));
    expect(others.flatMap(({ backend }) => backend.requests)).toHaveLength(1);
    expect(await start().status(id)).toBe(SUCCESS);
  });

  it("fails after three crashes", async () => {
    const id = await start("frozen").submit();
    for (const want of [IN_PROGRESS, IN_PROGRESS, FAILURE]) {
      await clock.advance(MINUTE_MS);
      expect(await start("frozen").status(id)).toBe(want);
    }
  });

  it("expires even if its frontend is gone, and then causes no more requests", async () => {
    const other = start();
    await clock.advance(MINUTE_MS);
    const id = await start("frozen").submit();
    await clock.advance(30 * MINUTE_MS);
    await expect(other.poll(id)).rejects.toMatchObject({ code: Code.NotFound });
    await clock.advance(5 * MINUTE_MS);
    expect(await objects()).toEqual([]);
    const list = jest.spyOn(bucket, "list");
    await clock.advance(60 * MINUTE_MS);
    expect(list).not.toHaveBeenCalled();
  });

  it("makes room for a hundred newer ones", async () => {
    const frontend = start();
    const ids: string[] = [];
    while (ids.length <= 100) {
      ids.push(await frontend.submit());
      await clock.advance(1);
    }
    await expect(frontend.poll(ids[0]!)).rejects.toMatchObject({ code: Code.NotFound });
    expect(await frontend.status(ids[1]!)).toBe(SUCCESS);
  });
});

it("a tenant cannot exceed its number of running queries by inventing lists of tenants", async () => {
  const { submit, queries } = start("slow");
  await using _ = queries;
  await submit({}, ["a", "acme"]);
  await submit({}, ["acme", "b"]);
  await expect(submit({}, ["acme", "c"])).rejects.toThrow("max_async_query_concurrency");
  await expect(submit({}, ["neighbor"])).resolves.toBeDefined();
});
