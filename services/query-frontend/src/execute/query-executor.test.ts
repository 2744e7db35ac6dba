import { create } from "@bufbuild/protobuf";
import { blockMetaFromWire, packBlockMeta } from "@hearth/block";
import {
  CanceledError,
  Code,
  DeadlineExceededError,
  type DomainError,
  NotFoundError,
  ResourceExhaustedError,
  UnavailableError,
} from "@hearth/errors";
import { SectionCodec } from "@hearth/proto/hearth/block/v1";
import { QueryMetadataResponseSchema } from "@hearth/proto/hearth/metastore/v1";
import { AllowedOmissions } from "@hearth/proto/hearth/query/v1";
import { MIXED_INDEXES } from "@hearth/tenant-store/debug-files";
import { describe, expect, it } from "@jest/globals";

import { blockMeta, callOf, END_MS, START_MS, type TestFrontend, testFrontend } from "../../test/fakes.ts";
import { ClientQuery } from "../client-query.ts";
import { LABEL_SECTIONS, SAMPLE_SECTIONS } from "../plan/planned-blocks.ts";
import { TIMEOUT_MESSAGE } from "../query-errors.ts";
import type { Query } from "./backend-calls.ts";
import { RunningQueries } from "./query-executor.ts";

const scope = {
  tenants: ["acme", "umbrella"],
  range: { startMs: START_MS, endMs: END_MS },
  matchers: [{ name: "a", value: "b" }],
  sections: LABEL_SECTIONS,
};
const query: Query = { case: "labelNames", value: {} };

function run({ frontend }: TestFrontend, signal = new AbortController().signal) {
  return frontend.executor.run(scope, query, callOf({ signal }));
}

describe("QueryExecutor.run", () => {
  it("counts the metadata of a query until it ends", async () => {
    const test = testFrontend({}, { maxMetadataBytes: 3000 });
    test.metastore.memoryBytes = 2000n;
    const call = { ...callOf(), tenants: scope.tenants };
    await test.frontend.executor.withPlans([scope], call, () =>
      expect(run(test)).rejects.toThrow("-query-frontend.max-metadata-size"),
    );
    await run(test);
  });

  it("queries the metastore, then a backend for each leaf, with the same scope", async () => {
    const test = testFrontend({}, { leafBytes: 1 });
    const [first, second] = [blockMeta({ id: "A", shard: 1 }), blockMeta({ id: "B", shard: 2 })];
    test.metastore.blocks = [[first, second]];
    test.backend.handler = ({ blocks = [] }) => ({
      case: "labelNames",
      value: { names: [blocks[0]?.id ?? ""] },
    });
    const reports = await run(test);
    const common = {
      tenants: scope.tenants,
      startTimeMs: BigInt(START_MS),
      endTimeMs: BigInt(END_MS),
      matchers: scope.matchers,
    };
    const allowedOmissions = AllowedOmissions.CORRUPT;
    expect(test.metastore.queries).toEqual([{ ...common, maxMemoryBytes: 2n ** 31n }]);
    const maxResponseBytes = 2n ** 26n;
    const symbolizedTenants = scope.tenants.map((tenant) => ({ tenant, maxLocations: 1_000_000 }));
    expect(test.backend.requests).toEqual([
      {
        ...common,
        queries: [{ query }],
        blocks: [first],
        wholeEndMs: true,
        allowedOmissions,
        maxResponseBytes,
        symbolizedTenants,
      },
      {
        ...common,
        queries: [{ query }],
        blocks: [second],
        wholeEndMs: true,
        allowedOmissions,
        maxResponseBytes,
        symbolizedTenants,
      },
    ]);
    expect(reports.map(({ report }) => report.value)).toMatchObject([{ names: ["A"] }, { names: ["B"] }]);
  });

  it("splits overlapping blocks of a shard by time, and skips parts outside the range", async () => {
    // Each block is 50 bytes, so a leaf has room for two blocks.
    const test = testFrontend({}, { leafBytes: 110 });
    const cuts = [-3_000, -2_000, -1_000, 1_000].map((ms) => START_MS + ms);
    const blocks = cuts.map((cutMs, n) =>
      blockMeta({
        id: `B${n}`,
        level: 3,
        minTimeMs: BigInt(cutMs),
        maxTimeMs: BigInt(cuts[n + 1] ?? END_MS),
      }),
    );
    test.metastore.blocks = [blocks];
    test.backend.handler = () => ({ case: "tree", value: { tree: new Uint8Array() } });
    const trees: Query = { case: "tree", value: {} };
    const sections = SAMPLE_SECTIONS;
    await test.frontend.executor.run({ ...scope, sections }, trees, callOf());
    const requested = test.backend.requests.map(
      ({ startTimeMs, endTimeMs, wholeEndMs, blocks: read = [] }) => ({
        from: Number(startTimeMs),
        to: Number(endTimeMs),
        wholeEndMs,
        read: read.map(({ id }) => id),
      }),
    );
    expect(requested).toEqual([
      { from: START_MS, to: START_MS + 999, wholeEndMs: true, read: ["B1", "B2"] },
      { from: START_MS + 1_000, to: END_MS, wholeEndMs: true, read: ["B2", "B3"] },
    ]);
  });

  it.each([
    { ids: ["X", "X"], noted: "X" },
    { ids: ["", ""], noted: "" },
    { ids: ["X", ""], noted: MIXED_INDEXES },
    { ids: ["", "X"], noted: MIXED_INDEXES },
    { ids: ["X", "Y"], noted: MIXED_INDEXES },
  ])("notes the index $noted if two leaves named their frames with $ids", async ({ ids, noted }) => {
    const test = testFrontend({}, { leafBytes: 1 });
    test.metastore.blocks = [[blockMeta({ id: "A", shard: 1 }), blockMeta({ id: "B", shard: 2 })]];
    test.backend.indexes = ids.map((id) => ({ "acme/b1": id }));
    const usedIndexes = new Map<string, string>();
    await test.frontend.executor.run(scope, query, { ...callOf(), usedIndexes });
    expect(Object.fromEntries(usedIndexes)).toEqual({ "acme/b1": noted });
  });

  it("starts again if a later read names frames differently than part of an earlier one", async () => {
    const test = testFrontend({}, { leafBytes: 1 });
    test.metastore.blocks = [[blockMeta({ id: "A", shard: 1 }), blockMeta({ id: "B", shard: 2 })]];
    test.backend.indexes = ["X", "", "", ""].map((id) => ({ "acme/b1": id }));
    await test.frontend.executor.withPlans([scope], callOf(), async ([plan]) => {
      await plan!.read(query);
      await plan!.read(query);
    });
    expect(test.metastore.queries).toHaveLength(2);
  });

  it("calls no backend if no block matches", async () => {
    const test = testFrontend();
    test.metastore.blocks = [[]];
    expect(await run(test)).toEqual([]);
    expect(test.backend.requests).toEqual([]);
  });

  it("plans only the sections that the query reads", async () => {
    const { frontend } = testFrontend();
    const sizeOf = async (sections = scope.sections): Promise<number> =>
      (await frontend.executor.plan({ ...scope, sections }, callOf())).readBytes;
    expect([await sizeOf(), await sizeOf(SAMPLE_SECTIONS)]).toEqual([10, 50]);
  });

  it("plans again if an object has vanished, and discards the first attempt", async () => {
    const test = testFrontend();
    const [old, compacted] = [blockMeta({ id: "OLD" }), blockMeta({ id: "NEW" })];
    test.metastore.blocks = [[old], [compacted]];
    test.backend.handler = ({ blocks = [] }) => {
      if (blocks[0]?.id === "OLD") throw new NotFoundError("block not found: block=OLD");
      return { case: "labelNames", value: { names: ["a"] } };
    };
    expect(await run(test)).toHaveLength(1);
    expect(test.metastore.queries).toHaveLength(2);
  });

  it("omits a missing object only if fresh metadata still names it", async () => {
    const test = testFrontend();
    test.backend.handler = ({ allowedOmissions }) => {
      if (allowedOmissions !== AllowedOmissions.CORRUPT_OR_MISSING) throw new NotFoundError("no such object");
      return { case: "labelNames", value: { names: ["a"] } };
    };
    expect(await run(test)).toHaveLength(1);
    expect(test.metastore.queries).toHaveLength(2);
  });

  it("warns the caller and records each omitted block once for the operator", async () => {
    const test = testFrontend();
    test.backend.omissions = [{ block: 0, dataset: 0, isMissing: true, reason: "no such object" }];
    const [first, second] = [callOf(), callOf()];
    await test.frontend.executor.run(scope, query, first);
    await test.frontend.executor.run(scope, query, second);
    const [block] = test.metastore.blocks[0]!;
    expect(first.warnings.header).toContain(`${block!.id} (missing`);
    expect(second.warnings.header).toBe(first.warnings.header);
    expect(test.corruptBlocks.list()).toMatchObject([{ meta: { id: block!.id }, isMissing: true }]);
    const { body } = await test.metrics.expose();
    expect(body).toContain("pyroscope_query_frontend_incomplete_queries_total 2");
  });

  it.each<{ name: string; failure: DomainError; code: Code; message: string }>([
    {
      name: "unavailable stays unavailable",
      failure: new UnavailableError("no backend"),
      code: Code.Unavailable,
      message: "no backend",
    },
    {
      name: "exhausted stays exhausted",
      failure: new ResourceExhaustedError("too many reads"),
      code: Code.ResourceExhausted,
      message: "too many reads",
    },
    {
      name: "a cancellation has the message that clients recognize",
      failure: new CanceledError("gone"),
      code: Code.Canceled,
      message: "the request was cancelled by the client",
    },
    {
      name: "a timeout has the message that clients recognize",
      failure: new DeadlineExceededError("late"),
      code: Code.DeadlineExceeded,
      message: "request timed out, decrease the duration",
    },
  ])("$name", async ({ failure, code, message }) => {
    const test = testFrontend();
    test.backend.handler = () => {
      throw failure;
    };
    await expect(run(test)).rejects.toMatchObject({ code, message: expect.stringContaining(message) });
    test.metastore.failure = failure;
    await expect(run(test)).rejects.toMatchObject({ code });
  });

  it("cancels the other reads if one fails", async () => {
    const test = testFrontend({}, { leafBytes: 1 });
    test.metastore.blocks = [[blockMeta({ id: "A", shard: 1 }), blockMeta({ id: "B", shard: 2 })]];
    const stopped: string[] = [];
    test.backend.handler = ({ blocks = [] }, signal) => {
      if (blocks[0]?.id === "B") throw new UnavailableError("no backend");
      return new Promise((_, reject) => {
        signal.addEventListener("abort", () => {
          stopped.push("A");
          reject(signal.reason as Error);
        });
      });
    };
    await expect(run(test)).rejects.toMatchObject({ code: Code.Unavailable });
    expect(stopped).toEqual(["A"]);
  });

  it("cancels its reads when the caller disconnects", async () => {
    const test = testFrontend();
    const caller = new AbortController();
    test.backend.handler = (_, signal) => {
      caller.abort(new CanceledError("gone"));
      throw signal.reason;
    };
    await expect(run(test, caller.signal)).rejects.toMatchObject({ code: Code.Canceled });
  });

  it("times out, whatever its reads throw", async () => {
    const test = testFrontend({}, { queryTimeoutMs: 1 });
    test.backend.handler = (_, signal) =>
      new Promise((_resolve, reject) => {
        signal.addEventListener("abort", () => reject(new Error("socket hang up")));
      });
    const [outcome] = await Promise.allSettled([run(test), test.clock.advance(1)]);
    expect(outcome).toMatchObject({
      status: "rejected",
      reason: {
        code: Code.DeadlineExceeded,
        message: expect.stringContaining("request timed out"),
      },
    });
  });

  describe("over 60 hours, with a leaf for each", () => {
    const HOUR_MS = 3_600_000;

    /** Runs the query with a backend that takes `leafMs` for one leaf after the other. */
    async function runSlowly(leafMs: number, { exact = false, allowEstimates = true } = {}) {
      const test = testFrontend(
        { allowEstimates },
        { leafBytes: 1, maxConcurrentReads: 1, exactTimeoutMs: 45_000 },
      );
      const clientQuery = new ClientQuery(new Headers({ "X-Hearth-Exact": `${exact}` }), test.clock);
      const startMs = END_MS + 1 - 60 * HOUR_MS;
      test.metastore.blocks = [
        Array.from({ length: 60 }, (_, hour) =>
          blockMeta({
            id: `B${hour}`,
            minTimeMs: BigInt(startMs + hour * HOUR_MS),
            maxTimeMs: BigInt(startMs + (hour + 1) * HOUR_MS - 1),
          }),
        ),
      ];
      test.backend.handler = async ({ blocks = [] }, signal) => {
        await test.clock.sleep(leafMs, signal);
        return { case: "labelNames", value: { names: [blocks[0]!.id!] } };
      };
      const outcome = test.frontend.executor
        .run({ ...scope, range: { startMs, endMs: END_MS } }, query, callOf({ clientQuery }))
        .catch((error: unknown) => error)
        .then((result) => ({ result, endMs: test.clock.monotonicMs() }));
      await test.clock.advance(45_000);
      return outcome;
    }

    it("returns the reports in the order of the plan", async () => {
      expect((await runSlowly(400)).result).toMatchObject(
        Array.from({ length: 60 }, (_, hour) => ({ report: { value: { names: [`B${hour}`] } } })),
      );
    });

    it.each([
      { how: {}, seconds: 30, setting: "-query-backend.client-timeout" },
      { how: { exact: true }, seconds: 45, setting: "-query-frontend.exact-timeout" },
      { how: { allowEstimates: false }, seconds: 45, setting: "-query-frontend.exact-timeout" },
    ])("stops at its time limit, and names it: $how", async ({ how, seconds, setting }) => {
      expect(await runSlowly(4000, how)).toMatchObject({
        endMs: 1000 * seconds,
        result: {
          code: Code.DeadlineExceeded,
          message: `${TIMEOUT_MESSAGE}. The query needs more time, and the limit is ${seconds}s (${setting})`,
          rejection: { reason: "query_too_slow" },
        },
      });
    });
  });

  it("does not blame its limit for the caller's deadline", async () => {
    const test = testFrontend();
    const caller = new AbortController();
    test.backend.handler = (_, signal) => {
      caller.abort(new DeadlineExceededError("late"));
      throw signal.reason;
    };
    await expect(run(test, caller.signal)).rejects.toMatchObject({ message: TIMEOUT_MESSAGE });
  });

  it("runs no more concurrent reads than allowed", async () => {
    const test = testFrontend({}, { leafBytes: 1, maxConcurrentReads: 2 });
    test.metastore.blocks = [Array.from({ length: 6 }, (_, i) => blockMeta({ id: `B${i}`, shard: i + 1 }))];
    let running = 0;
    let most = 0;
    test.backend.handler = async () => {
      most = Math.max(most, ++running);
      await Promise.resolve();
      running--;
      return { case: "labelNames", value: {} };
    };
    expect(await run(test)).toHaveLength(6);
    expect(most).toBe(2);
  });

  it("refuses to read more than allowed", async () => {
    const test = testFrontend({}, { maxReadBytes: 9 });
    await expect(run(test)).rejects.toMatchObject({ code: Code.ResourceExhausted });
  });

  it("rejects partial results that are many times as large as a response may be", async () => {
    const test = testFrontend({}, { maxResponseBytes: 1024 });
    test.backend.handler = () => ({ case: "tree", value: { tree: new Uint8Array(9 * 1024) } });
    await expect(run(test)).rejects.toThrow("-query-frontend.max-response-size");
    expect(test.backend.requests).toMatchObject([{ maxResponseBytes: 1024n }]);
  });

  it("counts partial results against the budget of all queries, while the query runs", async () => {
    const test = testFrontend({}, { maxPartialResultsBytes: 1024 });
    let sizeBytes = 1000;
    test.backend.handler = () => ({ case: "tree", value: { tree: new Uint8Array(sizeBytes) } });
    await run(test);
    await run(test);
    sizeBytes = 2000;
    await expect(run(test)).rejects.toThrow("-query-frontend.max-partial-results-size");
  });

  it("gives no metric label to a tenant without data", async () => {
    const test = testFrontend();
    test.metastore.blocks = [[]];
    await run(test);
    expect((await test.metrics.expose()).body).not.toContain("tenant=");
  });

  it("counts fetched bytes by tenant", async () => {
    const test = testFrontend();
    const meta = blockMeta({ formatVersion: 6, stringTable: [""] });
    for (const section of meta.datasets[0]!.sections) section.codec = SectionCodec.NONE;
    const packedBlocks = packBlockMeta(blockMetaFromWire(meta));
    test.metastore.queryMetadata = async () => create(QueryMetadataResponseSchema, { packedBlocks });
    await run(test);
    const { body } = await test.metrics.expose();
    expect(body).toContain(
      'pyroscope_query_frontend_fetched_bytes_total{tenant="<several>",kind="object_storage"} 10',
    );
    expect(body).toContain(`{tenant="<several>",kind="metastore"} ${packedBlocks.length}`);
    expect(body).toContain("pyroscope_query_frontend_estimation_accuracy_ratio_sum 1");
  });
});

describe("RunningQueries", () => {
  it("rejects queries of a tenant above the limit, and accepts those of others", async () => {
    const running = new RunningQueries(2);
    const { promise, resolve } = Promise.withResolvers<string>();
    const waiting = [["a"], ["a", "b"]].map((tenants) => running.run({ tenants }, () => promise));
    await expect(running.run({ tenants: ["a"] }, async () => "no")).rejects.toThrow("limit=2");
    await expect(running.run({ tenants: ["b"] }, async () => "other")).resolves.toBe("other");
    resolve("done");
    await expect(Promise.all(waiting)).resolves.toEqual(["done", "done"]);
    await expect(running.run({ tenants: ["a"] }, async () => "again")).resolves.toBe("again");
  });

  it("no longer counts a query that has failed", async () => {
    const running = new RunningQueries(1);
    const failing = () => running.run({ tenants: ["a"] }, () => Promise.reject(new Error("broken")));
    await expect(failing()).rejects.toThrow("broken");
    await expect(failing()).rejects.toThrow("broken");
  });
});
