import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";

import { blockMeta, callOf, END_MS, START_MS, testFrontend, type TestFrontend } from "../fakes.ts";
import type { LabelQuery } from "../../src/execute/label-cache.ts";
import { LABEL_SECTIONS } from "../../src/plan/planned-blocks.ts";

const NAMES: LabelQuery = { case: "labelNames", value: {} };
const PODS: LabelQuery = { case: "labelValues", value: { name: "pod" } };

/** Maps each block ID to the label names or label values in that block. */
type Contents = Readonly<Record<string, readonly string[]>>;

function report(query: LabelQuery, contents: Contents, ids: readonly string[]) {
  const all = [...new Set(ids.flatMap((id) => contents[id] ?? []))];
  const byBlock = ids.flatMap((id) => {
    const own = contents[id] ?? [];
    return [own.length, ...own.map((string) => all.indexOf(string))];
  });
  return query.case === "labelNames"
    ? ({ case: "labelNames", value: { names: all, byBlock } } as const)
    : ({ case: "labelValues", value: { values: all, byBlock } } as const);
}

/**
 * Makes the fake backend respond to label queries with the data that `contentsOf` returns.
 *
 * @returns a list that records the block IDs in each backend request.
 */
function serve(test: TestFrontend, contentsOf: (query: LabelQuery) => Contents): string[][] {
  const reads: string[][] = [];
  test.backend.handler = ({ blocks = [], queries = [] }) => {
    const query = queries[0]?.query as LabelQuery;
    const ids = blocks.map(({ id = "" }) => id);
    reads.push(ids);
    return report(query, contentsOf(query), ids);
  };
  return reads;
}

function queryLabels(
  test: TestFrontend,
  ids: readonly string[],
  query: LabelQuery,
  value = "a",
): Promise<string[]> {
  test.metastore.blocks = [ids.map((id) => blockMeta({ id }))];
  const matchers = [{ name: "service_name", value }];
  const range = { startMs: START_MS, endMs: END_MS };
  return test.frontend.executor.labels(
    { tenants: ["acme"], range, matchers, sections: LABEL_SECTIONS },
    query,
    callOf(),
  );
}

const anyContents = fc.dictionary(
  fc.constantFrom("A", "B", "C", "D", "E"),
  fc.uniqueArray(fc.constantFrom("u", "v", "w", "x")),
);
const anyQuery = fc.record({
  ids: fc.uniqueArray(fc.constantFrom("A", "B", "C", "D", "E")),
  query: fc.constantFrom(NAMES, PODS),
});

describe("cached labels", () => {
  it("equal those read from all blocks, whatever was queried before", async () => {
    await fc.assert(
      fc.asyncProperty(anyContents, anyContents, fc.array(anyQuery), async (names, pods, queries) => {
        const test = testFrontend({}, { leafBytes: 25 });
        const contentsOf = (query: LabelQuery): Contents => (query.case === "labelNames" ? names : pods);
        serve(test, contentsOf);
        for (const { ids, query } of queries) {
          const want = new Set(ids.flatMap((id) => contentsOf(query)[id] ?? []));
          expect((await queryLabels(test, ids, query)).sort()).toEqual([...want].sort());
        }
      }),
    );
  });

  it("leave only new blocks to be read", async () => {
    const test = testFrontend();
    const reads = serve(test, () => ({ A: ["u"], B: ["v"] }));
    await queryLabels(test, ["A"], NAMES);
    expect((await queryLabels(test, ["A", "B"], NAMES)).sort()).toEqual(["u", "v"]);
    await queryLabels(test, ["A", "B"], NAMES);
    expect(reads).toEqual([["A"], ["B"]]);
  });

  it.each([
    { name: "other matchers", again: { query: PODS, value: "b" } },
    { name: "another label", again: { query: { ...PODS, value: { name: "node" } }, value: "a" } },
    { name: "names instead of values", again: { query: NAMES, value: "a" } },
  ])("are not used for a query with $name", async ({ again }) => {
    const test = testFrontend();
    const reads = serve(test, () => ({ A: ["u"] }));
    await queryLabels(test, ["A"], PODS, "a");
    await queryLabels(test, ["A"], again.query, again.value);
    expect(reads).toEqual([["A"], ["A"]]);
  });

  it("are not used for other datasets of the same block", async () => {
    const test = testFrontend();
    const reads = serve(test, () => ({ A: ["u"] }));
    const whole = blockMeta({ id: "A" });
    await queryLabels(test, ["A"], NAMES);
    test.metastore.blocks = [[{ ...whole, datasets: [{ ...whole.datasets[0]!, offset: 4096n }] }]];
    const range = { startMs: START_MS, endMs: END_MS };
    const matchers = [{ name: "service_name", value: "a" }];
    await test.frontend.executor.labels(
      { tenants: ["other"], range, matchers, sections: LABEL_SECTIONS },
      NAMES,
      callOf(),
    );
    expect(reads).toEqual([["A"], ["A"]]);
  });

  it("do not include blocks that could not be read", async () => {
    const test = testFrontend();
    const reads = serve(test, () => ({ A: ["u"], B: ["v"] }));
    test.backend.omissions = [{ block: 1, dataset: 0, reason: "corrupt" }];
    await queryLabels(test, ["A", "B"], NAMES);
    test.backend.omissions = [];
    expect((await queryLabels(test, ["A", "B"], NAMES)).sort()).toEqual(["u", "v"]);
    expect(reads).toEqual([["A", "B"], ["B"]]);
  });

  it("are not needed for a service whose data cannot be read, since metadata names it", async () => {
    const test = testFrontend();
    serve(test, () => ({}));
    test.backend.omissions = [{ block: 0, dataset: 0, reason: "corrupt" }];
    const { datasets } = blockMeta();
    const named = datasets.map((dataset) => ({ ...dataset, tenant: 1, name: 2 }));
    test.metastore.blocks = [[blockMeta({ stringTable: ["", "acme", "shop"], datasets: named })]];
    const call = callOf();
    const scope = {
      tenants: ["acme"],
      range: { startMs: START_MS, endMs: END_MS },
      sections: LABEL_SECTIONS,
    };
    const services: LabelQuery = { case: "labelValues", value: { name: "service_name" } };
    expect(await test.frontend.executor.labels({ ...scope, matchers: [] }, services, call)).toEqual(["shop"]);
    expect(call.warnings.header).toBeUndefined();
    const ofPod = { ...scope, matchers: [{ name: "pod", value: "a" }] };
    expect(await test.frontend.executor.labels(ofPod, services, call)).toEqual([]);
    expect(call.warnings.header).toContain("incomplete");
  });

  it("are not stored if there are too many, and the result is still correct", async () => {
    const test = testFrontend();
    const many = Array.from({ length: 10_000 }, (_, i) => `pod-${i}`);
    const reads = serve(test, () => ({ A: many }));
    expect(await queryLabels(test, ["A"], PODS)).toEqual(many);
    expect(await queryLabels(test, ["A"], PODS)).toEqual(many);
    expect(reads).toEqual([["A"], ["A"]]);
  });

  it.each([
    { name: "about fewer blocks", byBlock: [1, 0] },
    { name: "about more blocks", byBlock: [1, 0, 0, 0] },
    { name: "with an index that is out of range", byBlock: [1, 7, 0] },
    { name: "that ends early", byBlock: [0, 3, 0] },
  ])("reject a report $name", async ({ byBlock }) => {
    const test = testFrontend();
    test.backend.handler = () => ({ case: "labelNames", value: { names: ["u"], byBlock } });
    await expect(queryLabels(test, ["A", "B"], NAMES)).rejects.toThrow(
      /labels do not match the requested blocks/,
    );
  });
});

describe("the label cache", () => {
  it.each([
    { name: "keeps short values", length: 10, wantReads: 1 },
    { name: "does not keep as many long ones", length: 2000, wantReads: 2 },
  ])("$name", async ({ length, wantReads }) => {
    const test = testFrontend();
    const A = Array.from({ length: 1000 }, (_, n) => String(n).padEnd(length, "x"));
    const reads = serve(test, () => ({ A }));
    for (let round = 0; round < 2; round++) expect(await queryLabels(test, ["A"], PODS)).toHaveLength(1000);
    expect(reads).toHaveLength(wantReads);
  });

  it("counts the matchers of a query towards its budget", async () => {
    const test = testFrontend();
    const reads = serve(test, () => ({ A: ["u"] }));
    const values = Array.from({ length: 20 }, (_, n) => String(n).padEnd(2 ** 20, "x"));
    for (const value of [...values, values[0]]) await queryLabels(test, ["A"], PODS, value);
    expect(reads).toHaveLength(21);
  });
});
