import { describe, expect, it } from "@jest/globals";
import {
  blockMetaFromWire,
  PackedBlockList,
  readPackedBlocks,
  blockMetaToWire,
  type BlockMeta,
} from "@hearth/block";
import { atOnce, seededRandom } from "@hearth/runtime";
import { blocksResponse, WireBlocks } from "./blocks-response.ts";
import { queryMetadata, type LabelPredicate } from "../state/metadata-query.ts";
import { MetastoreState } from "../state/metastore-state.ts";
import { block, START_MS, ulidAt, CPU, dataset, labelsOf, MEMORY } from "../../test/support/blocks.ts";
import { deletionRequest, noDeletions } from "../../test/support/deletions.ts";
import { withoutLabels } from "../leader/job-broker.ts";
import { applyDecisions, dropsOf, nowAt } from "../../test/support/planned-commands.ts";
import { BlockIndex } from "../block-index/block-index.ts";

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

const id = ulidAt(START_MS, seededRandom(1));
const stored = block(id, {
  datasets: [
    dataset({ service: "shop", labelSets: [labelsOf("shop", CPU), labelsOf("shop", MEMORY)] }),
    dataset({ service: "cart", offset: 400, labelSets: [labelsOf("cart", CPU)] }),
  ],
});
const all: LabelPredicate[] = [];
const shop = [{ name: "service_name", matches: (value: string) => value === "shop" }];
const cpu = [{ name: "__profile_type__", matches: (value: string) => value === CPU }];

function matching(index: BlockIndex, predicates: readonly LabelPredicate[]) {
  return atOnce(
    queryMetadata(index, noDeletions(), { tenants: ["acme"], startMs: 0, endMs: Infinity, predicates }),
  );
}

function indexOf(blocks: readonly BlockMeta[]): BlockIndex {
  const index = new BlockIndex();
  for (const each of blocks) index.add(each, START_MS);
  return index;
}

describe("WireBlocks", () => {
  it("reuses the message of a block, unless other datasets are requested", () => {
    const index = indexOf([stored]);
    const wire = new WireBlocks(2 ** 20);
    for (const predicates of [all, shop, cpu]) {
      const [match] = matching(index, predicates);
      const message = wire.of(match!);
      expect(message).toEqual(blockMetaToWire(match!.read()));
      expect(wire.of(matching(index, predicates)[0]!)).toBe(message);
    }
    expect(wire.of(matching(index, cpu)[0]!)).toBe(wire.of(matching(index, all)[0]!));
  });

  it("does not confuse a block of a restored index with the one that had its row before", () => {
    const wire = new WireBlocks(2 ** 20);
    const other = block(ulidAt(START_MS, seededRandom(2)), { datasets: stored.datasets });
    expect(wire.of(matching(indexOf([stored]), all)[0]!).id).toBe(stored.id);
    expect(wire.of(matching(indexOf([other]), all)[0]!).id).toBe(other.id);
  });
});
