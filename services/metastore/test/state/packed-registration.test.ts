import { describe, expect, it } from "@jest/globals";
import { fromBinary, toBinary } from "@bufbuild/protobuf";
import { type BlockMeta, openBlockMeta, packBlockMeta } from "@hearth/block";
import { CommandSchema } from "@hearth/proto/hearth/metastore/v1";
import { seededRandom } from "@hearth/runtime";
import { checkBlocks } from "../../src/leader/proposals/block-registry.ts";
import { encodeRegistration, SCALE_VERSION, type ValidBlock } from "../../src/state/command-codec.ts";
import { MetastoreState } from "../../src/state/metastore-state.ts";
import { block, dataset, START_MS, ulidAt } from "../support/blocks.ts";
import { hashOfState } from "../support/hash-of-state.ts";
import { population } from "../support/registering-state.ts";

const random = seededRandom(1);
const id = ulidAt(START_MS, random);

function command(blocks: readonly ValidBlock[], version = SCALE_VERSION): Uint8Array {
  return encodeRegistration(
    { blocks, forgottenCount: 0 },
    { version, stampNanos: 1n, requestId: new Uint8Array() },
  );
}

function withDamagedPayload(meta: BlockMeta): Uint8Array {
  const packed = packBlockMeta(meta);
  openBlockMeta(packed).datasets[0]!.payload.fill(0xff);
  return packed;
}

describe("a packed registration", () => {
  it("gives the same state as a registration of the version before", () => {
    const origin = { sources: [], outputCount: 0, deletionsApplied: 5 };
    const metas = [...population(20, random).map(({ meta }) => meta), block(id, { origin })];
    const [before, packed] = [SCALE_VERSION - 1, SCALE_VERSION].map((version) => {
      const state = new MetastoreState();
      for (const meta of metas) state.apply(command([{ block: meta }], version));
      return { count: state.index.blockCount, hash: hashOfState(state.capture()) };
    });
    expect(packed).toEqual({ ...before, count: metas.length });
  });

  it("gives the same result when it is repeated, although no result is remembered", () => {
    const blocks = [{ block: block(id) }, { block: block(ulidAt(START_MS, random), { shard: 0 }) }];
    const envelope = { version: SCALE_VERSION, stampNanos: 1n, requestId: new Uint8Array(16) };
    const repeated = encodeRegistration({ blocks, forgottenCount: 0 }, envelope);
    const state = new MetastoreState();
    const first = state.apply(repeated);
    expect(first).toMatchObject({ refusals: [{ reason: "the shard is out of range" }] });
    expect(state.apply(repeated)).toEqual(first);
    expect(state.capture().results).toEqual([]);
  });

  it("is ignored in a command of the version before, as older nodes ignore it", () => {
    const older = {
      ...fromBinary(CommandSchema, command([{ block: block(id) }])),
      version: SCALE_VERSION - 1,
    };
    const state = new MetastoreState();
    state.apply(toBinary(CommandSchema, older));
    expect(state.index.blockCount).toBe(0);
  });

  it.each([
    ["a time that is no number", { minTimeMs: Number.NaN }, "dataset 0: the time range is invalid"],
    ["a fractional offset", { offset: 0.5 }, "dataset 0: the bytes are not within the block"],
    ["an invalid tenant", { tenant: "a/b" }, "dataset 0: the tenant is invalid"],
    ["a label without a name", { labelSets: [[{ name: "", value: "" }]] }, "the metadata is damaged"],
  ])("is refused by the leader and by the state machine for %s", (_, fields, reason) => {
    const meta = { ...block(id), datasets: [dataset(fields)] };
    const refusals = [{ block: id, reason }];
    expect(checkBlocks({ blocks: [], packedBlocks: [packBlockMeta(meta)] })).toEqual({ valid: [], refusals });
    expect(new MetastoreState().apply(command([{ block: meta }]))).toEqual({
      type: "blocks-added",
      refusals,
    });
  });

  it("is refused by the leader if a payload is damaged", () => {
    const { refusals } = checkBlocks({ blocks: [], packedBlocks: [withDamagedPayload(block(id))] });
    expect(refusals).toEqual([{ block: id, reason: "the metadata is damaged" }]);
  });

  it("yields a dataset without sections or rows if a damaged payload gets into the log", () => {
    const state = new MetastoreState();
    state.apply(command([{ block: block(id), packed: withDamagedPayload(block(id)) }]));
    expect(state.index.get(id)?.datasets).toMatchObject([{ service: "shop", sections: [] }]);
    expect(state.index.summary(id)?.datasets).toEqual([{ tenant: "acme", profileCount: 0 }]);
    expect(state.compaction.giveUp([id], START_MS)).toBe(1);
  });
});
