import { describe, expect, it } from "@jest/globals";
import { type BlockMeta, BlockWriter, MemoryPartSink, SEGMENT } from "@hearth/block";
import { compileDeletion, type CompiledDeletion, type DataDeletion } from "@hearth/block/deletions";
import { exactToBigInt } from "@hearth/columns";
import { decodeProfileColumns, ProfileMerger } from "@hearth/profile";
import type { Report } from "@hearth/proto/hearth/query/v1";
import { systemClock, TimeSlicer } from "@hearth/runtime";
import { stringAt } from "@hearth/symbols";
import { buildProfileColumns, type RowSketch, sketchRows } from "@hearth/testing";
import { decodeTree } from "@hearth/tree";
import fc from "fast-check";
import { executeLeaf, type LeafDeps } from "../../execute-leaf.ts";
import type { LeafQuery } from "../leaf-request.ts";
import { KnownFaults } from "../fetch/known-faults.ts";
import { SectionCache } from "../fetch/section-cache.ts";
import { SharedTables } from "../stacks/shared-tables.ts";
import { queryOf, requestOf } from "../../../test/support/leaf-requests.ts";
import { contentOf } from "../../../test/support/read-reports.ts";

const never = new AbortController().signal;
const START = 1_700_000_000_000;

const anyRow: fc.Arbitrary<RowSketch> = fc.record({
  labels: fc.record({ pod: fc.constantFrom("a", "b", "c"), service_name: fc.constant("shop") }),
  timeMs: fc.integer({ min: START, max: START + 9 }),
  timeRestNanos: fc.constantFrom(0, 1),
  id: fc.nat(3),
  samples: fc.uniqueArray(
    fc.tuple(fc.constantFrom("main", "main;work", "idle"), fc.bigInt({ min: 1n, max: 99n })),
    {
      selector: ([stack]) => stack,
      minLength: 1,
    },
  ),
});
const anyRows = fc.uniqueArray(anyRow, {
  selector: ({ labels, timeMs, timeRestNanos, id }) => JSON.stringify([labels, timeMs, timeRestNanos, id]),
  minLength: 1,
  maxLength: 8,
});
const anyDeletion: fc.Arbitrary<DataDeletion> = fc.record({
  number: fc.nat(9),
  tenant: fc.constantFrom("acme", "acme", "other"),
  matchers: fc.constantFrom<DataDeletion["matchers"]>(
    [],
    [{ name: "pod", operator: "=", value: "a" }],
    [{ name: "pod", operator: "=~", value: "a|b" }],
    [{ name: "service_name", operator: "!=", value: "shop" }],
  ),
  startMs: fc.integer({ min: START - 1, max: START + 10 }),
  endMs: fc.integer({ min: START - 1, max: START + 11 }),
});

const QUERIES: readonly LeafQuery[] = [
  queryOf("labelNames"),
  queryOf("labelValues", { name: "pod" }),
  queryOf("series", { labelNames: ["pod"] }),
  queryOf("tree"),
  queryOf("pprof"),
  queryOf("timeSeries", { originMs: BigInt(START - 1), stepMs: 3n, groupBy: ["pod"], exemplars: true }),
];

interface Stored {
  readonly meta: BlockMeta;
  readonly bytes: Uint8Array;
}

function blockOf(rows: readonly RowSketch[]): Stored {
  const merger = new ProfileMerger();
  merger.add(buildProfileColumns(rows));
  const sink = new MemoryPartSink();
  const writer = new BlockWriter({ tenant: "", shard: 1, kind: SEGMENT, createdBy: "test" }, sink);
  writer.addDataset("acme", "shop", merger.build());
  return { meta: writer.finish("block"), bytes: sink.build() };
}

async function runQueries(
  { meta, bytes }: Stored,
  queries: readonly LeafQuery[],
  deletions: readonly CompiledDeletion[],
  startMs = START,
): Promise<readonly Report[]> {
  const deps: LeafDeps = {
    cache: new SectionCache(1 << 20),
    faults: new KnownFaults(systemClock),
    tables: new SharedTables(),
    slicer: new TimeSlicer(systemClock),
    openBlock: () => ({ read: async (offset, length) => bytes.slice(offset, offset + length) }),
  };
  const request = { startMs, endMs: START + 9, queries, blocks: [meta] };
  const { reports } = await executeLeaf(
    requestOf({ ...request, deletions: new Map([[0, deletions]]) }),
    deps,
    never,
  );
  return reports;
}

/** A naive reference implementation that returns whether any of the deletions covers the row. */
function isDeleted({ labels, timeMs }: RowSketch, deletions: readonly DataDeletion[]): boolean {
  return deletions.some(
    ({ tenant, matchers, startMs, endMs }) =>
      tenant === "acme" &&
      timeMs >= startMs &&
      timeMs < endMs &&
      matchers.every(({ name, operator, value }) => {
        const have = (labels as Record<string, string>)[name] ?? "";
        const isMatch = operator === "=~" ? new RegExp(`^(?:${value})$`, "u").test(have) : have === value;
        return operator === "!=" ? !isMatch : isMatch;
      }),
  );
}

/**
 * A placeholder row. To get the expected result for "no data", we build a block from this row and
 * then delete everything in that block.
 */
const NOTHING = fc.sample(anyRow, { numRuns: 1, seed: 1 })[0]!;

describe("a leaf with deletions", () => {
  it.each(QUERIES.map((query) => ({ query })))(
    "gives the same result for $query.case as if the deleted rows had never been stored",
    async ({ query }) => {
      await fc.assert(
        fc.asyncProperty(anyRows, fc.array(anyDeletion, { maxLength: 3 }), async (rows, deletions) => {
          const left = rows.filter((row) => !isDeleted(row, deletions));
          const got = await runQueries(blockOf(rows), [query], deletions.map(compileDeletion));
          // If every row was deleted, take the expected result from a placeholder block that has no
          // visible series.
          const want =
            left.length > 0
              ? await runQueries(blockOf(left), [query], [])
              : await runQueries(blockOf([NOTHING]), [query], [compileDeletion(everything)]);
          expect(normal(got[0]!)).toEqual(normal(want[0]!));
        }),
        { numRuns: 30 },
      );
    },
  );

  it("gives the same results for all queries together as for each alone", async () => {
    const rows = fc.sample(anyRows, { numRuns: 1, seed: 5 })[0]!;
    const deletions = [
      compileDeletion({ ...everything, matchers: [{ name: "pod", operator: "=", value: "a" }] }),
    ];
    const together = await runQueries(blockOf(rows), QUERIES, deletions);
    const alone = await Promise.all(QUERIES.map((query) => runQueries(blockOf(rows), [query], deletions)));
    expect(together.map(normal)).toEqual(alone.map(([report]) => normal(report!)));
  });

  it("hides a series if all its rows are deleted, even outside the queried range", async () => {
    const at = (pod: string, timeMs: number): RowSketch => ({
      labels: { pod, service_name: "shop" },
      timeMs,
      id: 1,
      samples: [["main", 1n]],
    });
    const rows = [at("a", START), at("a", START + 9), at("b", START + 9)];
    const query = queryOf("labelValues", { name: "pod" });
    const cut = compileDeletion({ ...everything, endMs: START + 5 });
    const of = async (deletion: CompiledDeletion): Promise<unknown> =>
      (await runQueries(blockOf(rows), [query], [deletion]))[0]!.report.value;
    expect(await of(cut)).toMatchObject({ values: ["a", "b"] });
    expect(await of({ ...cut, endMs: START + 10, matchers: compileDeletion(podA).matchers })).toMatchObject({
      values: ["b"],
    });
  });
});

const everything: DataDeletion = { number: 1, tenant: "acme", matchers: [], startMs: 0, endMs: 2 ** 50 };
const podA: DataDeletion = { ...everything, matchers: [{ name: "pod", operator: "=", value: "a" }] };

/** Normalizes a report so that comparisons ignore the order of its entries. */
function normal(report: Report): unknown {
  const { case: kind, value } = report.report;
  switch (kind) {
    case "labelNames":
      return value.names.toSorted();
    case "labelValues":
      return value.values.toSorted();
    case "tree":
      return selfByPath(value.tree);
    case "pprof":
      return value.columns.length === 0 ? undefined : samplesOf(value.columns);
    default:
      return contentOf(report);
  }
}

function selfByPath(bytes: Uint8Array): Map<string, bigint> {
  const tree = decodeTree(bytes);
  const paths: string[] = [""];
  const sums = new Map<string, bigint>();
  for (let node = 1; node < tree.parent.length; node++) {
    paths.push(`${paths[tree.parent[node]!]!};${stringAt(tree.names, tree.name[node]!)}`);
    if (exactToBigInt(tree.self, node) > 0n) sums.set(paths[node]!, exactToBigInt(tree.self, node));
  }
  return sums;
}

function samplesOf(bytes: Uint8Array): string[] {
  const rows = sketchRows(decodeProfileColumns(bytes));
  return rows.flatMap(({ samples }) => samples.map(([stack, value]) => `${stack}=${value}`)).sort();
}
