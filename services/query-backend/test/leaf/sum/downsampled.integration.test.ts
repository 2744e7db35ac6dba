import { describe, expect, it } from "@jest/globals";
import { DOWNSAMPLED_KINDS, type DownsampledKind } from "@hearth/block";
import { DAY_MS } from "@hearth/runtime/time-units";
import { costlyRuns, type RowSketch } from "@hearth/testing";
import fc from "fast-check";
import {
  mergedOnce,
  mergedTo,
  PPROF,
  runQueries,
  segment,
  type StoredBlock,
  TREE,
} from "../../support/query-blocks.ts";
import { contentOf } from "../../support/read-reports.ts";
import type { LeafQuery } from "../../../src/leaf/leaf-request.ts";
import { queryOf } from "../../support/leaf-requests.ts";

/** Midnight UTC at the start of the day that the test data covers. */
const START = 19_676 * DAY_MS;
const LEVEL = 3;

const SPAN = { spanIds: [Uint8Array.of(7, 0, 0, 0, 0, 0, 0, 0)] };

const anyRow: fc.Arbitrary<RowSketch> = fc.record({
  labels: fc.record({
    __profile_type__: fc.constantFrom("cpu", "wall"),
    pod: fc.constantFrom("a", "b"),
    service_name: fc.constantFrom("shop", "till"),
  }),
  // Put many of the timestamps in the first hour, so that some profiles fall into the same interval
  // and get summed.
  timeMs: fc.oneof(fc.integer({ min: 0, max: 3_600_000 }), fc.nat(DAY_MS - 1)).map((ms) => START + ms),
  id: fc.nat(255),
  samples: fc.uniqueArray(
    fc.tuple(
      fc.constantFrom("main", "main;work", "main;work+inlined"),
      fc.oneof(fc.bigInt({ min: 1n, max: 9n }), fc.bigInt({ min: 2n ** 51n, max: 2n ** 55n })),
      fc.constantFrom(0, 7),
    ),
    { selector: ([stack, , span]) => `${stack}@${span}`, minLength: 1 },
  ),
});
const anyDay = fc.tuple(
  fc.array(anyRow, { minLength: 1, maxLength: 20 }),
  fc.array(anyRow, { minLength: 1, maxLength: 20 }),
);

interface Day {
  readonly sources: readonly StoredBlock[];
  readonly summed: readonly StoredBlock[];
}

/**
 * Builds two source blocks with one row in common, and compacts the blocks into `kind`. Returns
 * both the source blocks and the compacted blocks.
 */
async function summedDay(
  [first, second]: readonly (readonly RowSketch[])[],
  kind: DownsampledKind,
): Promise<Day> {
  const parts = [first!, [...second!, first![0]!]];
  const merged = await Promise.all(parts.map((rows, number) => mergedTo(LEVEL, [segment(rows, number)])));
  const sources = merged.flat();
  return { sources, summed: await mergedOnce(sources, kind.storedLevel) };
}

async function contents(blocks: readonly StoredBlock[], queries: readonly LeafQuery[]): Promise<unknown[]> {
  const { reports } = await runQueries(blocks, { queries, startMs: START, endMs: START + DAY_MS - 1 });
  return reports.map(contentOf);
}

describe.each(DOWNSAMPLED_KINDS)("a block downsampled to $name", (kind) => {
  it("gives the same flame graphs and profiles for a whole day as its sources", async () => {
    await fc.assert(
      fc.asyncProperty(anyDay, async (rows) => {
        const { sources, summed } = await summedDay(rows, kind);
        const want = await contents(sources, [TREE, PPROF]);
        expect(await contents(summed, [TREE, PPROF])).toEqual(want);
      }),
      { numRuns: costlyRuns(8) },
    );
  });

  it("has no spans", async () => {
    const row = { timeMs: START, id: 1, samples: [["main", 5n, 7]] as const };
    const labels = { __profile_type__: "cpu", service_name: "shop" };
    const { sources, summed } = await summedDay([[{ ...row, labels }], [{ ...row, labels, id: 2 }]], kind);
    const queries: LeafQuery[] = [queryOf("tree", { selector: SPAN })];
    expect(await contents(sources, queries)).toEqual([new Map([["main", 10n]])]);
    expect(await contents(summed, queries)).toEqual([new Map()]);
  });

  it("has the time of the latest profile in each bucket", async () => {
    const rows = [1, 2, 3].map((second) => ({
      labels: { __profile_type__: "cpu", service_name: "shop" },
      timeMs: START + second * 1000,
      id: second,
      samples: [["main", BigInt(second)]] as const,
    }));
    const { summed } = await summedDay([rows.slice(0, 2), rows.slice(2)], kind);
    const until = async (endMs: number): Promise<unknown[]> =>
      (await runQueries(summed, { startMs: START, endMs })).reports.map(contentOf);
    expect(await until(START + 2999)).toEqual([new Map()]);
    expect(await until(START + 3000)).toEqual([new Map([["main", 6n]])]);
  });
});
