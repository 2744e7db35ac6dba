import { afterEach, describe, expect, it } from "@jest/globals";
import type { DatasetMeta } from "@hearth/block";
import { atOnce, scaleLimits, seededRandom } from "@hearth/runtime";
import { BlockIndex, PARTITION_MS } from "./block-index.ts";
import { indexUsage } from "./tenant-usage.ts";
import { queryLabels, queryMetadata } from "../state/metadata-query.ts";
import { block, CPU, dataset, labelsOf, MEMORY, START_MS, ulidAt } from "../../test/support/blocks.ts";
import { noDeletions } from "../../test/support/deletions.ts";

const random = seededRandom(1);
const EVERYTHING = { tenants: ["acme"], startMs: 0, endMs: Infinity, predicates: [] };

const withTypes = (service: string, types: readonly string[]): DatasetMeta =>
  dataset({ service, labelSets: types.map((type) => labelsOf(service, type)) });
const manyTypes = (count: number): string[] => Array.from({ length: count }, (_, n) => `x:t${n}:n:a:b`);

function add(index: BlockIndex, datasets: readonly DatasetMeta[], timeMs = START_MS): BlockIndex {
  index.add(block(ulidAt(timeMs, random), { datasets }), timeMs);
  return index;
}

function usageOf(index: BlockIndex, fields: Partial<Parameters<typeof indexUsage>[1]> = {}) {
  return atOnce(
    indexUsage(index, { tenant: "acme", quotaBytes: 2 ** 20, names: [], nowMs: START_MS, ...fields }),
  );
}

describe("a tenant's part of the index", () => {
  it("grows with new names, but not with further blocks, partitions or other tenants", () => {
    const index = add(new BlockIndex(), [withTypes("shop", [CPU])]);
    const { usedBytes } = usageOf(index);
    add(index, [withTypes("shop", [CPU]), { ...withTypes("cart", [CPU]), tenant: "other" }]);
    add(index, [withTypes("shop", [CPU])], START_MS + PARTITION_MS);
    expect(usageOf(index).usedBytes).toBe(usedBytes);
    add(index, [withTypes("shop", [CPU, MEMORY])]);
    expect(usageOf(index).usedBytes).toBeGreaterThan(usedBytes + 1000);
  });

  it("knows the services and types of the last day", () => {
    const index = add(new BlockIndex(), [withTypes("shop", [CPU]), withTypes("cart", [MEMORY])]);
    const names = [
      { serviceName: "shop", profileTypes: [CPU] },
      { serviceName: "shop", profileTypes: [CPU, MEMORY] },
      { serviceName: "mail", profileTypes: [CPU] },
    ];
    const after = (count: number) => usageOf(index, { names, nowMs: START_MS + count * PARTITION_MS });
    expect(after(4).states).toEqual(["known", "new", "new"]);
    expect(after(5)).toEqual({ usedBytes: 0, states: ["new", "new", "new"] });
  });

  it("singles out a service that keeps combining its types anew, far beyond the quota", () => {
    const types = manyTypes(100);
    const index = add(new BlockIndex(), [withTypes("shop", [CPU])]);
    for (const left of types)
      add(index, [
        withTypes(
          "mixer",
          types.filter((type) => type !== left),
        ),
      ]);
    const names = [
      { serviceName: "shop", profileTypes: [CPU] },
      { serviceName: "mixer", profileTypes: types },
    ];
    expect(usageOf(index, { names }).states).toEqual(["known", "known"]);
    expect(usageOf(index, { names, quotaBytes: 150_000 }).states).toEqual(["known", "overgrown"]);
  });
});

describe("what is made from the index", () => {
  afterEach(() => scaleLimits(Infinity));

  it("is rejected if it is a list that is too large for the memory limit", () => {
    const services = Array.from({ length: 20 }, (_, n) => withTypes(String(n).padEnd(2000), manyTypes(400)));
    const index = add(new BlockIndex(), services);
    const list = (...labelNames: string[]) =>
      atOnce(queryLabels(index, noDeletions(), { ...EVERYTHING, labelNames })).labelSets.length;
    expect(list("service_name", "__profile_type__")).toBe(8000);
    scaleLimits(256 * 2 ** 20);
    expect(() => list("service_name", "__profile_type__")).toThrow("-memory-limit");
    expect(list("service_name")).toBe(20);
  });

  it("is rejected if it is the metadata of too many datasets", () => {
    const index = add(new BlockIndex(), [withTypes("shop", [CPU]), withTypes("cart", [CPU])]);
    const find = (maxMemoryBytes: number) =>
      atOnce(queryMetadata(index, noDeletions(), { ...EVERYTHING, maxMemoryBytes }));
    expect(find(3000)).toHaveLength(1);
    expect(() => find(2000)).toThrow("-query-frontend.max-metadata-size");
  });
});
