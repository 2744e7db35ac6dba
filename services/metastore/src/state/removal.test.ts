import { describe, expect, it } from "@jest/globals";
import { type BlockMeta, kindOfLevel } from "@hearth/block";
import { compareLabels } from "@hearth/labels";
import { atOnce, seededRandom } from "@hearth/runtime";
import { HOUR_MS } from "@hearth/runtime/time-units";
import { BlockIndex } from "../block-index/block-index.ts";
import { queryLabels, queryMetadata, type MetadataQuery } from "./metadata-query.ts";
import { block, CPU, dataset, labelsOf, MEMORY, START_MS, ulidAt } from "../../test/support/blocks.ts";
import { noDeletions } from "../../test/support/deletions.ts";

const random = seededRandom(11);

function anyBlock(n: number): BlockMeta {
  const tenants = ["acme", "globex"].slice(0, 1 + (n % 2));
  const level = n % 5 === 0 ? 1 : 0;
  const datasets = (level > 0 ? ["acme"] : tenants).map((tenant, at) => {
    const service = `service-${Math.floor(random.next() * 4)}`;
    const minTimeMs = START_MS + Math.floor(random.next() * 20 * HOUR_MS);
    return dataset({
      tenant,
      service,
      minTimeMs,
      maxTimeMs: minTimeMs + 1_000,
      offset: at * 400,
      labelSets: [labelsOf(service, random.next() < 0.5 ? CPU : MEMORY)],
    });
  });
  const createdMs = START_MS + Math.floor(random.next() * 20 * HOUR_MS);
  const shard = 1 + (n % 3);
  return block(ulidAt(createdMs, random), {
    kind: kindOfLevel(level),
    tenant: level > 0 ? "acme" : "",
    shard,
    datasets,
  });
}

/**
 * Runs a range of queries against an index and collects the results, so that two indexes can be
 * compared.
 */
function resultsOf(index: BlockIndex): unknown {
  const ranges = [0, 5, 11].map((hour) => START_MS + hour * HOUR_MS);
  const queries = ranges.flatMap((startMs) =>
    [["acme"], ["globex"], ["acme", "globex"]].map((tenants): MetadataQuery => {
      return { tenants, startMs, endMs: startMs + 6 * HOUR_MS, predicates: [] };
    }),
  );
  return {
    tenants: index.tenants(),
    stats: ["acme", "globex"].map((tenant) => ({ ...index.tenantStats(tenant), lastIngestMs: 0 })),
    count: index.blockCount,
    blocks: queries.map((query) =>
      atOnce(queryMetadata(index, noDeletions(), query)).map((found) => found.read()),
    ),
    labels: queries.map((query) =>
      atOnce(queryLabels(index, noDeletions(), { ...query, labelNames: [] })).labelSets.toSorted(
        compareLabels,
      ),
    ),
  };
}

describe("removing blocks from the index", () => {
  it("leaves no trace of them", () => {
    for (let round = 0; round < 20; round++) {
      const blocks = Array.from({ length: 60 }, (_, n) => anyBlock(n));
      const kept = blocks.filter(() => random.next() < 0.4);
      const index = new BlockIndex();
      const never = new BlockIndex();
      for (const one of blocks) index.add(one, 0);
      for (const one of kept) never.add(one, 0);
      const gone = blocks.filter((one) => !kept.includes(one));
      expect(gone.filter(({ id }) => index.remove(id))).toEqual(gone);
      expect(resultsOf(index)).toEqual(resultsOf(never));
    }
  });

  it("leaves no trace of them even if the partition was rebuilt with new row numbers", () => {
    const blocks = Array.from({ length: 2_500 }, (_, n) => block(ulidAt(START_MS + n, random)));
    const index = new BlockIndex();
    for (const one of blocks) index.add(one, 0);
    const rowCount = (): number => index.partitions()[0]![1].rowCount;
    const before = rowCount();
    for (const { id } of blocks.slice(0, 2_400)) index.remove(id);
    expect(rowCount()).toBeLessThan(before / 2);
    expect(Array.from(index.blockRefs(), ({ id }) => id).toSorted()).toEqual(
      blocks
        .slice(2_400)
        .map(({ id }) => id)
        .toSorted(),
    );
  });

  it("removes a partition with its last block, and finds no removed block", () => {
    const index = new BlockIndex();
    const one = block(ulidAt(START_MS, random));
    index.add(one, 0);
    expect([index.remove(one.id), index.remove(one.id), index.remove("none")]).toEqual([true, false, false]);
    expect(index.partitions()).toEqual([]);
    expect(index.tenants()).toEqual([]);
    expect(index.tenantStats("acme")).toBeUndefined();
  });
});
