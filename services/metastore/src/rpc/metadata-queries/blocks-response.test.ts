import { describe, expect, it } from "@jest/globals";
import { blockMetaFromWire, PackedBlockList, readPackedBlocks } from "@hearth/block";
import { atOnce, seededRandom } from "@hearth/runtime";
import { blocksResponse } from "./blocks-response.ts";
import { WireBlocks } from "./wire-blocks.ts";
import { queryMetadata } from "../../state/metadata-query.ts";
import { MetastoreState } from "../../state/metastore-state.ts";
import { block, START_MS, ulidAt } from "../../../test/support/blocks.ts";
import { deletionRequest } from "../../../test/support/deletions.ts";
import { withoutLabels } from "../../block-index/without-labels.ts";
import { applyDecisions, dropsOf, nowAt } from "../../../test/support/planned-commands.ts";

const random = seededRandom(1);
const EVERYTHING = { tenants: ["acme"], startMs: 0, endMs: Infinity, predicates: [] };

function stateWith(count: number) {
  const state = new MetastoreState();
  const blocks = Array.from({ length: count }, (_, n) => block(ulidAt(START_MS + n, random)));
  for (const one of blocks) state.compaction.addBlock(one, nowAt(START_MS));
  return { state, blocks, start: () => queryMetadata(state.index, state.deletions.scopes, EVERYTHING) };
}

describe("the response to a metadata query", () => {
  it("has the same blocks and deletions whether it is packed or not", () => {
    const { state, blocks, start } = stateWith(2);
    state.deletions.request(deletionRequest({ startMs: START_MS + 500 }), nowAt(START_MS + 2_000));
    const messages = atOnce(blocksResponse(atOnce(start()), new WireBlocks(2 ** 20)));
    const packed = atOnce(blocksResponse(atOnce(start()), new PackedBlockList()));
    expect(messages.blocks.map(blockMetaFromWire)).toEqual(blocks.map(withoutLabels));
    expect([...readPackedBlocks(packed.packedBlocks)]).toEqual(blocks.map(withoutLabels));
    const blockDeletions = [0, 1].map((position) => ({ block: position, deletions: [0] }));
    for (const response of [messages, packed])
      expect(response).toMatchObject({ deletions: [{ tenant: "acme" }], blockDeletions });
  });

  it("shows the state at the start of the query, however it changes between the steps", () => {
    const { state, blocks, start } = stateWith(1_100);
    const [[, partition]] = state.index.partitions() as [[number, unknown]];
    const steps = start();
    steps.next();
    steps.next();
    state.compaction.addBlock(block(ulidAt(START_MS + 2_000, random)), nowAt(START_MS));
    applyDecisions(state, dropsOf(blocks, "unwanted"), nowAt(START_MS));
    state.deletions.request(deletionRequest(), nowAt(START_MS + 2_000));
    expect(state.index.partitions()[0]?.[1] === partition).toBe(false);
    const { packedBlocks, deletions } = atOnce(blocksResponse(atOnce(steps), new PackedBlockList()));
    expect([...readPackedBlocks(packedBlocks)]).toEqual(blocks.map(withoutLabels));
    expect(deletions).toEqual([]);
  });
});
