import { describe, expect, it } from "@jest/globals";
import { type BlockMeta, openBlockMeta, packBlockMeta } from "@hearth/block";
import { seededRandom } from "@hearth/runtime";
import { checkBlocks } from "../leader/proposals/block-registry.ts";
import { encodeRegistration, STATE_VERSION } from "./command-codec.ts";
import { MetastoreState } from "./metastore-state.ts";
import { block, dataset, START_MS, ulidAt } from "../../test/support/blocks.ts";
import { applyDecisions, dropsOf } from "../../test/support/planned-commands.ts";

const random = seededRandom(1);
const id = ulidAt(START_MS, random);

function command(...packedBlocks: Uint8Array[]): Uint8Array {
  return encodeRegistration({ packedBlocks, forgottenCount: 0 }, { version: STATE_VERSION, stampNanos: 1n });
}

function withCorruptPayload(meta: BlockMeta): Uint8Array {
  const packed = packBlockMeta(meta);
  openBlockMeta(packed).datasets[0]!.payload.fill(0xff);
  return packed;
}

describe("a packed registration", () => {
  it("gives the same result when it is repeated", () => {
    const blocks = [block(id), block(ulidAt(START_MS, random), { shard: 0 })];
    const repeated = command(...blocks.map(packBlockMeta));
    const state = new MetastoreState();
    const first = state.apply(repeated);
    expect(first).toMatchObject({ rejections: [{ reason: "the shard is out of range" }] });
    expect(state.apply(repeated)).toEqual(first);
  });

  it.each([
    ["a time that is no number", { minTimeMs: Number.NaN }, "dataset 0: the time range is invalid"],
    ["a fractional offset", { offset: 0.5 }, "dataset 0: the bytes are not within the block"],
    ["an invalid tenant", { tenant: "a/b" }, "dataset 0: the tenant is invalid"],
    ["a label without a name", { labelSets: [[{ name: "", value: "" }]] }, "the metadata is corrupt"],
  ])("is rejected by the leader and by the state machine for %s", (_, fields, reason) => {
    const meta = { ...block(id), datasets: [dataset(fields)] };
    const rejections = [{ block: id, reason }];
    expect(checkBlocks([packBlockMeta(meta)])).toEqual({ valid: [], rejections });
    expect(new MetastoreState().apply(command(packBlockMeta(meta)))).toEqual({
      type: "blocks-added",
      rejections,
    });
  });

  it("is rejected by the leader if a payload is corrupt", () => {
    const { rejections } = checkBlocks([withCorruptPayload(block(id))]);
    expect(rejections).toEqual([{ block: id, reason: "the metadata is corrupt" }]);
  });

  it("yields a dataset without sections or rows if a corrupt payload gets into the log", () => {
    const state = new MetastoreState();
    state.apply(command(withCorruptPayload(block(id))));
    expect(state.index.get(id)?.datasets).toMatchObject([{ service: "shop", sections: [] }]);
    expect(state.index.summary(id)?.datasets).toMatchObject([{ tenant: "acme", rowCount: 0 }]);
    expect(applyDecisions(state, dropsOf([{ id }], "unwanted"), state.now).skipped).toEqual([]);
  });
});
