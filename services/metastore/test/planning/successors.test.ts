import { expect, it } from "@jest/globals";
import { type BlockMeta, isDerived, maySucceed } from "@hearth/block";
import { seededRandom } from "@hearth/runtime";
import { BlockIndex, PARTITION_MS } from "../../src/block-index/block-index.ts";
import { workOrderOf } from "../../src/leader/job-broker.ts";
import { successorsOf } from "../../src/planning/successors.ts";
import { orderToWire } from "../../src/rpc/compaction-service.ts";
import { block, dataset, START_MS, ulidAt } from "../support/blocks.ts";
import { DeletingState } from "../support/deleting-state.ts";
import { mergedBlocks } from "../support/merged-blocks.ts";
import { dropsOf } from "../support/planned-commands.ts";

const random = seededRandom(4);
const below = (count: number): number => Math.floor(random.next() * count);
const idsOf = (blocks: readonly { id: string }[]): string[] => blocks.map(({ id }) => id).toSorted();

function anyBlock(): BlockMeta {
  const [level, tenant] = [below(8), `tenant-${below(2)}`];
  const id = ulidAt(START_MS + (below(12) * PARTITION_MS) / 3, random);
  return block(id, {
    level,
    tenant: level > 0 ? tenant : "",
    shard: 1 + below(2),
    datasets: [dataset({ tenant })],
  });
}

it("the successors are all merged blocks that may succeed a source, except rollups", () => {
  const blocks = Array.from({ length: 200 }, anyBlock);
  const index = new BlockIndex();
  for (const one of blocks) index.add(one, 0);
  const merged = blocks.filter((one) => one.level > 0 && !isDerived(one));
  for (let n = 0; n < 100; n++) {
    const sources = Array.from({ length: below(5) }, anyBlock);
    const want = merged.filter((one) => sources.some((source) => maySucceed(one, source)));
    expect(idsOf(successorsOf(index, sources))).toEqual(idsOf(want));
  }
});

it.each([
  { cause: "replaced", depends: true },
  { cause: "expired", depends: false },
  { cause: "unwanted", depends: false },
] as const)(
  "the removal of a block that is $cause depends on its successors: $depends",
  ({ cause, depends }) => {
    const source = block(ulidAt(START_MS, random));
    const [output] = mergedBlocks([source], random);
    const run = new DeletingState({ tombstoneDelayMs: 0 });
    run.register(source, output!);
    run.record(dropsOf([source], cause));
    const successors = depends
      ? [{ block: output!.id, tenant: "acme", shard: 1, level: 1, sizeBytes: 10_000n }]
      : [];
    expect(orderToWire(workOrderOf(run.poll(), run.state, 1)).deletions).toMatchObject([{ successors }]);
  },
);
