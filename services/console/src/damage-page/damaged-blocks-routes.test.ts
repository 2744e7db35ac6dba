import { create } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";
import { BlockMetaSchema } from "@hearth/proto/hearth/block/v1";
import { identifyCaller } from "@hearth/server";
import { fastify } from "fastify";

import { type DamagedBlock, damageReport, renderDamagedBlocks } from "./damaged-blocks-page.ts";
import { registerDamagedBlocksRoute } from "./damaged-blocks-routes.ts";

const id = "01J2VJQPYDC160REPAD2VN88XN";
const damaged: DamagedBlock = {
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
  reason: "block: section is damaged",
  firstMetMs: 1_767_225_700_000,
  lastMetMs: 1_767_225_800_000,
};

async function fetchPage(blocks: readonly DamagedBlock[], accept: string) {
  await using app = fastify();
  app.addHook("onRequest", async ({ raw }) => void identifyCaller(raw, { multitenancyEnabled: false }));
  registerDamagedBlocksRoute(app, () => blocks);
  return await app.inject({ url: "/damaged-blocks", headers: { accept } });
}

describe("the page about damaged blocks", () => {
  it("has no forms for those who may only look", () => {
    const page = renderDamagedBlocks([damageReport(damaged)], { hasForms: false });
    expect([page.includes(id), page.includes("<form")]).toEqual([true, false]);
  });

  it("shows the block, whose data it holds, and how to recover it", async () => {
    const { body } = await fetchPage([damaged], "text/html");
    for (const fact of [
      id,
      `segments/3/anonymous/${id}/block.bin`,
      "damaged: block: section is damaged",
      "acme: &lt;till&gt;, shop; zoo: shop",
      "2026-01-01 00:00:00",
      "2026-01-01 00:01:00",
      "2.0 kB",
      "Restore the object",
      `<button name="give-up" value="${id}">`,
    ]) {
      expect(body).toContain(fact);
    }
  });

  it("says that no blocks are damaged", async () => {
    expect((await fetchPage([], "text/html")).body).toContain("no damaged block");
  });

  it("returns the same facts as JSON", async () => {
    const { blocks } = (await fetchPage([damaged], "application/json")).json<{ blocks: unknown[] }>();
    expect(blocks).toMatchObject([
      {
        block: id,
        problem: "damaged",
        sizeBytes: 2_048,
        holds: [
          { tenant: "acme", services: ["<till>", "shop"] },
          { tenant: "zoo", services: ["shop"] },
        ],
      },
    ]);
  });
});
