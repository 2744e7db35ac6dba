import { create } from "@bufbuild/protobuf";
import { BlockMetaSchema } from "@hearth/proto/hearth/block/v1";
import { GetBlocksResponseSchema } from "@hearth/proto/hearth/metastore/v1";
import { noopLogger } from "@hearth/telemetry";
import { ManualClock } from "@hearth/testing";
import { expect, it } from "@jest/globals";

import { CorruptBlocks } from "./corrupt-blocks.ts";

it("lists no corrupt blocks of a deleted tenant", async () => {
  const metadata = { getBlocks: async () => create(GetBlocksResponseSchema) };
  const blocks = new CorruptBlocks({
    metadata,
    openBucket: () => Promise.reject(new Error("no bucket")),
    clock: new ManualClock(),
    logger: noopLogger,
  });
  for (const id of ["acme", "other"]) {
    const meta = create(BlockMetaSchema, { id, stringTable: ["", id], datasets: [{ tenant: 1 }] });
    await blocks.note({ meta, isMissing: true, reason: "" }, new AbortController().signal);
  }
  blocks.forget("acme");
  expect(blocks.list().map(({ meta }) => meta.id)).toEqual(["other"]);
});
