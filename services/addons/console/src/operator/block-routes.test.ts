import { create } from "@bufbuild/protobuf";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "@jest/globals";
import { UnavailableError } from "@hearth/errors";
import { BlockMetaSchema } from "@hearth/proto/hearth/block/v1";
import {
  CompactionAdminService,
  GetBlocksResponseSchema,
  GetCompactionReportResponseSchema,
  IndexService,
  ReleaseBlocksResponseSchema,
} from "@hearth/proto/hearth/metastore/v1";
import { implement, inProcessTransport } from "@hearth/rpc";
import { identifyCaller, plainErrorHandler } from "@hearth/server";
import { noopLogger } from "@hearth/telemetry";
import { authRejectionError, Caller, type Grant } from "@hearth/tenancy";
import { fastify, type FastifyInstance } from "fastify";

import { compactionRoutes, type CorruptBlock, registerCorruptBlocksRoute } from "./block-routes.ts";

const JSON_TYPE = { accept: "application/json" };
const FORM_TYPE = { "content-type": "application/x-www-form-urlencoded" };

describe("the routes of the compaction page", () => {
  let released: string[][];
  let discarded: string[][];
  /** If set, the fake metastore fails its admin calls with this error. */
  let failure: Error | undefined;
  let quarantined: { block: { block: string } }[];
  let pendingCount: number;
  let grants: Grant[];
  let app: FastifyInstance;

  beforeAll(async () => {
    const service = implement(CompactionAdminService, {
      getCompactionReport: async () => {
        if (failure) throw failure;
        return create(GetCompactionReportResponseSchema, { jobCount: 3, quarantined });
      },
      releaseBlocks: async ({ blocks, discard }) => {
        if (failure) throw failure;
        if (pendingCount-- > 0) return create(ReleaseBlocksResponseSchema, { isPending: true });
        (discard ? discarded : released).push(blocks);
        return create(ReleaseBlocksResponseSchema, { releasedCount: 2 });
      },
    });
    app = fastify().setErrorHandler(plainErrorHandler(noopLogger));
    app.addHook("onRequest", async ({ raw }) => void identifyCaller(raw, { multitenancyEnabled: false }));
    app.decorate("requireRole", (_, role, reach) => {
      const identify = () => ({ type: "user", name: "ann", sentAs: "cookie", grants }) as const;
      const request = { headers: { "x-scope-orgid": "acme" }, remoteAddress: undefined };
      const rejection = new Caller(request, { multitenancyEnabled: true, identify }).rejectionFor(
        role,
        reach,
      );
      if (rejection) throw authRejectionError(rejection);
    });
    const index = implement(IndexService, {
      getBlocks: async ({ ids }) =>
        create(GetBlocksResponseSchema, {
          blocks: ids.map((id) => ({ id, stringTable: ["acme"], datasets: [{}] })),
        }),
    });
    await compactionRoutes(inProcessTransport([service, index], []))(app);
  });
  afterAll(() => app.close());
  beforeEach(() => {
    released = [];
    discarded = [];
    quarantined = [];
    failure = undefined;
    pendingCount = 0;
    grants = [{ tenants: "all", roles: new Set(["operate", "delete"]) }];
  });

  function post(payload: string, headers: Record<string, string> = {}) {
    return app.inject({ method: "POST", url: "/compaction", headers: { ...FORM_TYPE, ...headers }, payload });
  }

  it("return the report as HTML or JSON", async () => {
    const page = await app.inject("/compaction");
    expect(page.headers["content-type"]).toBe("text/html; charset=utf-8");
    expect(page.headers["content-security-policy"]).toContain("default-src 'none'");
    const json = await app.inject({ url: "/compaction", headers: JSON_TYPE });
    expect(json.json()).toEqual({ jobCount: 3 });
  });

  it("show whose data a quarantined block holds", async () => {
    quarantined = [{ block: { block: "one" } }];
    const response = await app.inject({ url: "/compaction?blocks", headers: JSON_TYPE });
    expect(response.json()).toMatchObject({
      blocks: [{ block: "one", holds: [{ tenant: "acme", services: ["acme"] }] }],
    });
  });

  it.each([
    { form: "release=one", want: [["one"]] },
    { form: "release=one&release=two", want: [["one", "two"]] },
    { form: "release=all", want: [[]] },
  ])("release blocks for the form $form", async ({ form, want }) => {
    const response = await post(form);
    expect(response.statusCode).toBe(302);
    expect(response.headers.location).toBe("compaction");
    expect(released).toEqual(want);
    expect((await post(form, JSON_TYPE)).json()).toEqual({ releasedCount: 2 });
  });

  it("discard a named block, and release none in the same request", async () => {
    expect((await post("discard=one&release=all", JSON_TYPE)).statusCode).toBe(200);
    expect({ discarded, released }).toEqual({ discarded: [["one"]], released: [] });
  });

  it("wait until the block to discard has been read", async () => {
    pendingCount = 3;
    expect((await post("discard=one", JSON_TYPE)).json()).toEqual({ releasedCount: 2 });
  });

  it.each([{ tenants: [] }, { tenants: ["acme"] }])(
    "release, but do not discard, for an operator who may delete only in $tenants",
    async ({ tenants }) => {
      grants = [
        { tenants: "all", roles: new Set(["operate"]) },
        { tenants: new Set(tenants), roles: new Set(["delete"]) },
      ];
      const response = await post("discard=one", JSON_TYPE);
      expect([response.statusCode, discarded]).toEqual([403, []]);
      expect(response.body).toContain("does not have the role delete in all tenants");
      expect((await post("release=one", JSON_TYPE)).statusCode).toBe(200);
    },
  );

  it("reject an empty form, since an empty list would release all blocks", async () => {
    const response = await post("", JSON_TYPE);
    expect(response.statusCode).toBe(400);
    expect(response.json()).toMatchObject({
      message: "no block named: set release to a block id or all, or discard to a block id",
    });
    expect(released).toEqual([]);
  });

  it.each(["GET", "POST"] as const)("report why the metastore failed: %s", async (method) => {
    failure = new UnavailableError("no leader now");
    const response =
      method === "GET"
        ? await app.inject({ url: "/compaction", headers: JSON_TYPE })
        : await post("release=one");
    expect(response.statusCode).toBe(503);
    expect(response.body).toContain("no leader now");
  });
});

it("/corrupt-blocks says whose data a block holds, and where its object is", async () => {
  const id = "01J2VJQPYDC160REPAD2VN88XN";
  const corrupt: CorruptBlock = {
    meta: create(BlockMetaSchema, {
      id,
      shard: 3,
      minTimeMs: 1_767_225_600_000n,
      maxTimeMs: 1_767_225_660_000n,
      sizeBytes: 2_048n,
      stringTable: ["", "acme", "shop", "<till>", "zoo"],
      datasets: [
        { tenant: 1, name: 2 },
        { tenant: 1, name: 3 },
        { tenant: 4, name: 2 },
      ],
    }),
    isMissing: false,
    reason: "block: section is corrupt",
    firstMetMs: 1_767_225_700_000,
    lastMetMs: 1_767_225_800_000,
  };

  await using app = fastify();
  registerCorruptBlocksRoute(app, () => [corrupt]);
  expect((await app.inject({ url: "/corrupt-blocks", headers: JSON_TYPE })).json()).toEqual({
    blocks: [
      {
        block: id,
        object: `segments/3/anonymous/${id}/block.bin`,
        problem: "corrupt",
        reason: "block: section is corrupt",
        sizeBytes: 2_048,
        holds: [
          { tenant: "acme", services: ["<till>", "shop"] },
          { tenant: "zoo", services: ["shop"] },
        ],
        fromMs: 1_767_225_600_000,
        untilMs: 1_767_225_660_000,
        firstMetMs: 1_767_225_700_000,
        lastMetMs: 1_767_225_800_000,
      },
    ],
  });
});
