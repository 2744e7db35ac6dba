import { describe, expect, it } from "@jest/globals";
import { compileDeletion } from "@hearth/block/deletions";
import type { RowSketch } from "@hearth/testing";
import fc from "fast-check";
import { anyDeletions, anyHistory, anyMatchers, anyRange, labelIs, START } from "../../support/histories.ts";
import { unmergedSegment, PPROF, runQueries, segment, TREE } from "../../support/query-blocks.ts";
import { contentOf } from "../../support/read-reports.ts";
import type { LeafQuery } from "../../../src/leaf/leaf-request.ts";
import { type Cacheable, SectionCache } from "../../../src/leaf/fetch/section-cache.ts";
import { SharedTables } from "../../../src/leaf/stacks/shared-tables.ts";
import { queryOf } from "../../support/leaf-requests.ts";

const SERIES = { originMs: BigInt(START), stepMs: 10n, groupBy: ["pod"] };
const QUERIES: Record<string, LeafQuery> = {
  "a flame graph": TREE,
  "a profile": PPROF,
  "a flame graph below a call site": queryOf("tree", { selector: { callSite: ["main", "work"] } }),
  "a profile without a function": queryOf("pprof", { selector: { withoutFunctions: ["work"] } }),
  "time series of a call site": queryOf("timeSeries", { ...SERIES, callSite: ["main", "work"] }),
  "the same with other steps and exemplars": queryOf("timeSeries", {
    ...SERIES,
    callSite: ["main", "work"],
    stepMs: 7n,
    exemplars: true,
  }),
  "time series of functions": queryOf("timeSeries", {
    ...SERIES,
    selector: {},
    functions: ["work", "inlined"],
  }),
  "time series of another function": queryOf("timeSeries", { ...SERIES, selector: {}, functions: ["main"] }),
};

/** Keeps no samples, as if a long query had pushed them out. Reading them shows a miss. */
class CacheWithoutSamples extends SectionCache {
  override set(key: string, entry: Cacheable<unknown>): void {
    if (!/samples|batches/u.test(key)) super.set(key, entry);
  }
}

const newCaches = () => ({ cache: new CacheWithoutSamples(2 ** 24), tables: new SharedTables() });

describe("cached results", () => {
  it("do not change results, whatever was duplicated, deleted or queried before", async () => {
    const anyStep = fc.record({
      query: fc.nat(1),
      matchers: fc.oneof({ weight: 3, arbitrary: fc.constant([]) }, anyMatchers),
      range: anyRange,
      deletions: anyDeletions,
      // Other blocks, or another order, change which copy of a profile counts.
      order: fc.shuffledSubarray([0, 1, 2], { minLength: 2 }),
    });
    const anyTwoQueries = fc.shuffledSubarray(Object.values(QUERIES), { minLength: 2, maxLength: 2 });
    let hitCount = 0;
    const property = fc.asyncProperty(
      anyHistory,
      anyTwoQueries,
      fc.array(anyStep, { minLength: 6 }),
      async (history, queries, steps) => {
        // Every block has most of the history, so that it is large and has duplicates.
        const all = [segment, unmergedSegment, segment].map((build, number) =>
          build(
            history.filter((_, i) => i % (3 + 4 * number) > 0).map(({ row }) => row),
            number,
          ),
        );
        const caches = newCaches();
        // The last step is repeated, so that most runs have a hit.
        for (const { query, matchers, range, deletions, order } of [...steps, steps.at(-1)!]) {
          const blocks = order.map((number) => all[number]!);
          const inForce = new Map(blocks.map((_, position) => [position, deletions.map(compileDeletion)]));
          const request = { queries: [queries[query]!], matchers, deletions: inForce, ...range };
          const cached = await runQueries(blocks, request, caches);
          // With a second query, the leaf sums the samples directly and uses no results.
          const plain = await runQueries(blocks, {
            ...request,
            queries: [...request.queries, queryOf("labelNames")],
          });
          expect(contentOf(cached.reports[0]!)).toEqual(contentOf(plain.reports[0]!));
          expect(cached.usage.profileCount).toBe(plain.usage.profileCount);
          if (cached.requestCount === 0 && cached.usage.profileCount > 0) hitCount++;
        }
      },
    );
    // By chance, a whole round may have no hit.
    for (let round = 0; round < 6; round++) {
      await fc.assert(property, { numRuns: 25 });
      if (hitCount > 0) break;
    }
    expect(hitCount).toBeGreaterThan(0);
  }, 120_000);

  const row = (id: number): RowSketch => ({
    labels: { service_name: "shop", pod: id % 2 === 0 ? "a" : "b" },
    timeMs: START + id,
    id,
    samples: [["main;work", 1n]],
  });
  const tenFrom = (first: number) =>
    segment(
      Array.from({ length: 10 }, (_, i) => row(first + i)),
      first,
    );
  const blocks = [0, 10, 20, 30].map(tenFrom);

  it.each(Object.entries(QUERIES))("let a refresh of %s read only its edges", async (_, query) => {
    const caches = newCaches();
    const request = { queries: [query], matchers: [labelIs("pod", "a")] };
    await runQueries(blocks, { ...request, startMs: START + 1, endMs: START + 33 }, caches);
    const refresh = await runQueries(blocks, { ...request, startMs: START + 5, endMs: START + 37 }, caches);
    expect(refresh.requestCount).toBe(2);
  });

  it("count a profile again when the block with its first copy is no longer read", async () => {
    const caches = newCaches();
    const [first, overlapping] = [tenFrom(0), tenFrom(5)];
    const totals = [];
    for (const some of [[first, overlapping], [overlapping], [first, overlapping]])
      totals.push(contentOf((await runQueries(some, {}, caches)).reports[0]!));
    expect(totals).toEqual([15n, 10n, 15n].map((total) => new Map([["main;work", total]])));
  });
});
