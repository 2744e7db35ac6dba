import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "@jest/globals";
import { DataLossError, UnavailableError } from "@hearth/errors";
import { verifyBlock } from "./index.ts";
import { blockId, never, readerOf } from "../test/support/merge-fixture.ts";
import { readBlockMeta } from "../test/support/read-block-meta.ts";

const folder = join(import.meta.dirname, "..", "test", "golden");

describe.each(readdirSync(folder))("verifying %s", (file) => {
  const bytes = new Uint8Array(readFileSync(join(folder, file)));
  const meta = readBlockMeta(bytes);
  const verify = (object: Uint8Array, block = meta) => verifyBlock(readerOf(object), block, never);
  const flipped = (at: number) => bytes.with(at, bytes.at(at)! ^ 1);

  it("passes if it is intact", async () => {
    expect(await verify(bytes)).toEqual({ meta, corrupt: [] });
  });

  it("names the dataset if a bit is flipped at either end of any section", async () => {
    for (const dataset of meta.datasets)
      for (const { offset, sizeBytes } of dataset.sections.filter((section) => section.sizeBytes > 0))
        for (const at of [offset, offset + sizeBytes - 1])
          expect((await verify(flipped(at))).corrupt).toEqual([dataset]);
  });

  it("fails if its trailer or metadata is corrupt, or if it is truncated or another block", async () => {
    const flips = Array.from({ length: 40 }, (_, back) => flipped(-1 - back));
    for (const object of [...flips, bytes.slice(0, -1), new Uint8Array(bytes.length)])
      await expect(verify(object)).rejects.toThrow(DataLossError);
    await expect(verify(bytes, { ...meta, id: blockId(999) })).rejects.toThrow("another block");
  });

  it("does not take a failed read for corruption", async () => {
    const reader = { read: () => Promise.reject(new UnavailableError("no response")) };
    await expect(verifyBlock(reader, meta, never)).rejects.toThrow(UnavailableError);
  });
});
