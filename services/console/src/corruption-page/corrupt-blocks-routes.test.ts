import { create } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";
import { BlockMetaSchema } from "@hearth/proto/hearth/block/v1";
import { identifyCaller } from "@hearth/server";
import { fastify } from "fastify";

import { type CorruptBlock, corruptBlockReport, renderCorruptBlocks } from "./corrupt-blocks-page.ts";
import { registerCorruptBlocksRoute } from "./corrupt-blocks-routes.ts";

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

async function fetchPage(blocks: readonly CorruptBlock[], accept: string) {
  await using app = fastify();
  app.addHook("onRequest", async ({ raw }) => void identifyCaller(raw, { multitenancyEnabled: false }));
  registerCorruptBlocksRoute(app, () => blocks);
  return await app.inject({ url: "/corrupt-blocks", headers: { accept } });
}

describe("the page about corrupt blocks", () => {
  it("has no forms for those who may only look", () => {
    const page = renderCorruptBlocks([corruptBlockReport(corrupt)], { hasForms: false });
    expect([page.includes(id), page.includes("<form")]).toEqual([true, false]);
  });

  it("shows the block, whose data it holds, and how to recover it", async () => {
    const { body } = await fetchPage([corrupt], "text/html");
    for (const fact of [
      id,
      `segments/3/anonymous/${id}/block.bin`,
      "corrupt: block: section is corrupt",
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

  it("says that no blocks are corrupt", async () => {
    expect((await fetchPage([], "text/html")).body).toContain("no corrupt block");
  });

  it("returns the same facts as JSON", async () => {
    const { blocks } = (await fetchPage([corrupt], "application/json")).json<{ blocks: unknown[] }>();
    expect(blocks).toMatchObject([
      {
        block: id,
        problem: "corrupt",
        sizeBytes: 2_048,
        holds: [
          { tenant: "acme", services: ["<till>", "shop"] },
          { tenant: "zoo", services: ["shop"] },
        ],
      },
    ]);
  });
});
