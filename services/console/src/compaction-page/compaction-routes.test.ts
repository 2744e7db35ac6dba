import { create } from "@bufbuild/protobuf";
import { createClient } from "@connectrpc/connect";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "@jest/globals";
import { UnavailableError } from "@hearth/errors";
import {
  CompactionAdminService,
  GetBlocksResponseSchema,
  GetCompactionReportResponseSchema,
  IndexService,
  ReleaseBlocksResponseSchema,
} from "@hearth/proto/hearth/metastore/v1";
import { implement, inProcessTransport } from "@hearth/rpc";
import { identifyCaller } from "@hearth/server";
import { fastify, type FastifyInstance } from "fastify";

import { registerCompactionRoutes } from "./compaction-routes.ts";

const JSON_TYPE = { accept: "application/json" };
const FORM_TYPE = { "content-type": "application/x-www-form-urlencoded" };

describe("the routes of the compaction page", () => {
  let released: string[][];
  let givenUp: string[][];
  /** If set, the fake metastore fails its admin calls with this error. */
  let failure: Error | undefined;
  let quarantined: { block: { block: string } }[];
  let app: FastifyInstance;

  beforeAll(async () => {
    const service = implement(CompactionAdminService, {
      getCompactionReport: async () => {
        if (failure) throw failure;
        return create(GetCompactionReportResponseSchema, { jobCount: 3, quarantined });
      },
      releaseBlocks: async ({ blocks, discard }) => {
        if (failure) throw failure;
        (discard ? givenUp : released).push(blocks);
        return create(ReleaseBlocksResponseSchema, { releasedCount: 2 });
      },
    });
    app = fastify();
    app.addHook("onRequest", async ({ raw }) => void identifyCaller(raw, { multitenancyEnabled: false }));
    const index = implement(IndexService, {
      getBlocks: async ({ ids }) =>
        create(GetBlocksResponseSchema, {
          blocks: ids.map((id) => ({ id, stringTable: ["acme"], datasets: [{}] })),
        }),
    });
    const transport = inProcessTransport([service, index], []);
    await registerCompactionRoutes(app, {
      admin: createClient(CompactionAdminService, transport),
      index: createClient(IndexService, transport),
    });
  });
  afterAll(() => app.close());
  beforeEach(() => {
    released = [];
    givenUp = [];
    quarantined = [];
    failure = undefined;
  });

  function post(payload: string, headers: Record<string, string> = {}) {
    return app.inject({ method: "POST", url: "/compaction", headers: { ...FORM_TYPE, ...headers }, payload });
  }

  it("return the report as HTML or JSON", async () => {
    const page = await app.inject("/compaction");
    expect(page.headers["content-type"]).toBe("text/html; charset=utf-8");
    expect(page.headers["content-security-policy"]).toContain("default-src 'none'");
    expect(page.body).toContain("3 jobs");
    const json = await app.inject({ url: "/compaction", headers: JSON_TYPE });
    expect(json.json()).toEqual({ jobCount: 3 });
  });

  it("show whose data a quarantined block holds", async () => {
    quarantined = [{ block: { block: "one" } }];
    expect((await app.inject("/compaction")).body).toContain("<td>acme: acme</td>");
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

  it("give up a named block, and release none in the same request", async () => {
    expect((await post("give-up=one&release=all", JSON_TYPE)).statusCode).toBe(200);
    expect({ givenUp, released }).toEqual({ givenUp: [["one"]], released: [] });
  });

  it("reject an empty form, since an empty list would release all blocks", async () => {
    const response = await post("", JSON_TYPE);
    expect(response.statusCode).toBe(400);
    expect(response.json()).toMatchObject({
      message: "no block named: set release to a block id or all, or give-up to a block id",
    });
    expect(released).toEqual([]);
  });

  it.each(["GET", "POST"] as const)("report why the metastore failed: %s", async (method) => {
    failure = new UnavailableError("no leader now");
    const response = method === "GET" ? await app.inject("/compaction") : await post("release=one");
    expect(response.statusCode).toBe(503);
    expect(response.body).toContain("no leader now");
  });
});
