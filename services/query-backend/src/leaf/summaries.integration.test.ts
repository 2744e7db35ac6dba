import { describe, expect, it } from "@jest/globals";
import { BlockWriter, MemoryPartSink, type SectionKind } from "@hearth/block";
import { compileDeletion } from "@hearth/block/deletions";
import { DataLossError } from "@hearth/errors";
import { ProfileMerger } from "@hearth/profile";
import { buildProfileColumns, type RowSketch } from "@hearth/testing";
import fc from "fast-check";
import {
  ALL,
  runQueries,
  damaged,
  mergedTo,
  PPROF,
  segment,
  type StoredBlock,
  TREE,
} from "../../test/support/query-blocks.ts";
import {
  START,
  anyDeletions,
  anyHistory,
  anyLayout,
  anyMatchers,
  anyQueries,
  anyRange,
  labelIs,
} from "../../test/support/histories.ts";
import { contentOf } from "../../test/support/read-reports.ts";
import type { LeafQuery, LeafRequest } from "./leaf-request.ts";

async function blocksOf(
  history: readonly { row: RowSketch; segments: readonly number[] }[],
  layout: readonly { level: number; segments: number[] }[],
): Promise<StoredBlock[]> {
  const merged = layout.map(({ level, segments }) => {
    const own = segments.flatMap((number) => {
      const rows = history.filter((each) => each.segments.includes(number)).map(({ row }) => row);
      return rows.length > 0 ? [segment(rows, number)] : [];
    });
    return mergedTo(level, own);
  });
  return (await Promise.all(merged)).flat();
}

describe("summaries", () => {
  it("do not change results, whatever was merged, repeated or queried", async () => {
    const seen = { used: 0, unused: 0 };
    const anyScenario = fc.record({
      matchers: anyMatchers,
      range: anyRange,
      queries: anyQueries,
      deletions: anyDeletions,
    });
    const property = fc.asyncProperty(
      anyHistory,
      anyLayout,
      anyScenario,
      async (history, layout, scenario) => {
        const blocks = await blocksOf(history, layout);
        const compiled = scenario.deletions.map(compileDeletion);
        const request = {
          matchers: scenario.matchers,
          queries: scenario.queries,
          deletions: new Map(blocks.map((_, position) => [position, compiled])),
          ...scenario.range,
        };
        const [with_, without] = [
          await runQueries(blocks, request),
          await runQueries(blocks, request, { hidden: true }),
        ];
        expect(with_.reports.map(contentOf)).toEqual(without.reports.map(contentOf));
        expect(with_.usage.profileCount).toBe(without.usage.profileCount);
        seen[with_.usage.sampleCount === without.usage.sampleCount ? "unused" : "used"]++;
      },
    );
    // Few scenarios can use summaries, so 60 random ones sometimes include too few of them.
    for (let round = 0; round < 5 && seen.used <= 4; round++) await fc.assert(property, { numRuns: 60 });
    expect(Math.min(seen.used, seen.unused)).toBeGreaterThan(4);
  }, 120_000);

  const row = (id: number, fields: Partial<RowSketch> = {}): RowSketch => ({
    labels: { service_name: "shop", __profile_type__: "cpu", pod: id % 2 === 0 ? "a" : "b" },
    timeMs: START + id,
    id,
    samples: [
      ["main", 1n],
      ["main;work", 5n],
    ],
    ...fields,
  });
  const cpu = [labelIs("__profile_type__", "cpu")];
  const one = (): StoredBlock =>
    summed(
      [1, 2, 3, 4].map((id) => row(id)),
      1,
    );

  it("replace rows, samples and symbols for a flame graph", async () => {
    const block = damaged(one(), ["profiles", "samples", "symbols"]);
    const notStripped = { name: "__sampled__", matches: (value: string) => value !== "true" };
    const { usage, requestCount } = await runQueries([block], { matchers: [...cpu, notStripped] });
    expect({ requestCount, profileCount: usage.profileCount }).toEqual({ requestCount: 1, profileCount: 4 });
  });

  it.each([
    { filter: { withFunctions: ["work"] }, stack: "main;work", value: 20n },
    { filter: { withoutFunctions: ["work"] }, stack: "main", value: 4n },
    { filter: { callSite: ["main", "work"] }, stack: "main;work", value: 20n },
  ])("are filtered by $filter", async ({ filter, stack, value }) => {
    const queries: LeafQuery[] = [{ type: "tree", selector: { ...ALL, ...filter } }];
    const filtered = await runQueries([damaged(one(), ["profiles", "samples"])], { queries });
    const alone = await runQueries([segment([row(1, { samples: [[stack, value]] })], 1)], {});
    expect(filtered.reports.map(contentOf)).toEqual(alone.reports.map(contentOf));
  });

  it.each<{ name: string; request: Partial<LeafRequest> }>([
    { name: "a range that starts later than the block", request: { startMs: START + 2 } },
    { name: "a range that ends in the block's last millisecond", request: { endMs: START + 4 } },
    {
      name: "a matcher that some series of the type do not satisfy",
      request: { matchers: [labelIs("pod", "a")] },
    },
    {
      name: "spans",
      request: { queries: [{ type: "tree", selector: { ...ALL, spanIds: [new Uint8Array(8).fill(1)] } }] },
    },
    {
      name: "traces",
      request: { queries: [{ type: "pprof", selector: { ...ALL, traceIds: [new Uint8Array(16).fill(1)] } }] },
    },
    {
      name: "profiles",
      request: {
        queries: [{ type: "tree", selector: { ...ALL, profileIds: [new Uint8Array(16).fill(1)] } }],
      },
    },
    { name: "a pprof profile, which has lines", request: { queries: [PPROF] } },
    {
      name: "a second query that needs rows",
      request: {
        queries: [
          TREE,
          {
            type: "timeSeries",
            originMs: START,
            stepMs: 10,
            groupBy: [],
            callSite: [],
            exemplars: false,
            maxSeries: 0,
          },
        ],
      },
    },
  ])("are not used for $name", async ({ request }) => {
    const { read } = await runQueries([one()], request);
    expect([...read]).toEqual(expect.arrayContaining(["profiles", "samples"]));
    await expect(runQueries([damaged(one(), ["samples"])], request)).rejects.toThrow(DataLossError);
  });

  it.each([
    { name: "of a matching series", pod: "a", isRead: true },
    { name: "of a series that does not match", pod: "c", isRead: false },
  ])("are replaced by rows after a deletion $name: $isRead", async ({ pod, isRead }) => {
    const deletion = compileDeletion({
      number: 1,
      tenant: "acme",
      matchers: [{ name: "pod", operator: "=", value: pod }],
      startMs: START,
      endMs: START + 3,
    });
    const { read, usage } = await runQueries([one()], {
      matchers: cpu,
      deletions: new Map([[0, [deletion]]]),
    });
    expect(read.has("samples")).toBe(isRead);
    expect(usage.profileCount).toBe(isRead ? 3 : 4);
  });

  it("are used if only series of another type do not match", async () => {
    const other = row(5, { labels: { service_name: "shop", __profile_type__: "wall", pod: "a" } });
    const block = summed([...[1, 2, 3, 4].map((id) => row(id)), other], 1);
    const { read } = await runQueries([block], { matchers: cpu });
    expect([...read]).not.toContain("samples");
    // The type `wall` has no summary, so a query for both types reads samples.
    expect([...(await runQueries([block], {})).read]).toContain("samples");
  });

  it("count a profile once if it was pushed again into the next block", async () => {
    const blocks = [
      summed(
        [1, 2, 3].map((id) => row(id)),
        1,
      ),
      summed(
        [3, 4, 5].map((id) => row(id)),
        2,
      ),
    ];
    const { reports, usage } = await runQueries(blocks, { matchers: cpu });
    expect(contentOf(reports[0]!)).toEqual(
      new Map([
        ["main", 5n],
        ["main;work", 25n],
      ]),
    );
    expect(usage.profileCount).toBe(5);
  });

  it("are used if overlapping blocks have different profiles", async () => {
    const blocks = [
      summed(
        [1, 2, 4].map((id) => row(id)),
        1,
      ),
      summed(
        [3, 5, 6].map((id) => row(id)),
        2,
      ),
    ];
    const { read } = await runQueries(blocks, { matchers: cpu });
    expect([...read]).not.toContain("samples");
  });

  describe("of datasets with more profiles than they mark", () => {
    const COUNT = 9_000;
    const LATE = 200;
    const first = summed(
      Array.from({ length: COUNT }, (_, i) => row(i % 256, { timeMs: START + i })),
      1,
    );

    it.each<{ name: string; firstMs: number; stepMs: number; unread?: SectionKind[] }>([
      { name: "need no rows if other blocks overlap only the marked end", firstMs: COUNT - LATE, stepMs: 1 },
      { name: "need the rows if other blocks overlap more than that", firstMs: 10, stepMs: 44, unread: [] },
    ])("$name", async ({ firstMs, stepMs, unread = ["profiles" as const] }) => {
      const late = Array.from({ length: LATE }, (_, i) => row(i, { timeMs: START + firstMs + i * stepMs }));
      const blocks = [damaged(first, ["samples", ...unread]), summed(late, 2, { firstIdByte: 1 })];
      const { usage } = await runQueries(blocks, { matchers: cpu });
      expect(usage.profileCount).toBe(COUNT + LATE);
    });

    it("are used if the overlapping block is of another shard and has other series", async () => {
      const labels = { ...row(0).labels, pod: "other" };
      const others = Array.from({ length: LATE }, (_, i) => row(i, { labels, timeMs: START + i * 44 }));
      const { read } = await runQueries([first, summed(others, 2, { shard: 2 })], { matchers: cpu });
      expect(read.has("samples")).toBe(false);
    });

    it.each([1, 2])("count a profile once that was repeated in shard %i", async (shard) => {
      const late = Array.from({ length: LATE }, (_, i) => row(i, { timeMs: START + COUNT + i - 1 }));
      const again = row((COUNT - 1) % 256, { timeMs: START + COUNT - 1 });
      const { usage } = await runQueries([first, summed([again, ...late.slice(1)], 2, { shard })], {
        matchers: cpu,
      });
      expect(usage.profileCount).toBe(COUNT + LATE - 1);
    });
  });

  it.each(["summary", "sums"])("are not needed: if %s is damaged, the rows are read", async (damagedKind) => {
    const { meta, bytes } = one();
    const { offset } = meta.datasets[0]!.sections.find(({ kind }) => kind === damagedKind)!;
    const damaged = bytes.slice();
    damaged[offset + 5]! ^= 1;
    const [answer, whole] = await Promise.all([
      runQueries([{ meta, bytes: damaged }], {}),
      runQueries([one()], {}),
    ]);
    expect(answer.reports.map(contentOf)).toEqual(whole.reports.map(contentOf));
  });
});

/**
 * Builds a level 2 block that contains a single dataset with summaries.
 *
 * @param options.firstIdByte - the first byte of every profile ID in the block.
 */
function summed(
  rows: readonly RowSketch[],
  number: number,
  { firstIdByte = 0, shard = 1 }: { firstIdByte?: number; shard?: number } = {},
): StoredBlock {
  const columns = buildProfileColumns(rows);
  for (let i = 0; i < rows.length; i++) columns.rows.profileId[i * 16] = firstIdByte;
  const merger = new ProfileMerger();
  merger.add(columns);
  const sink = new MemoryPartSink();
  const identity = { tenant: "acme", shard, level: 2, createdBy: "" };
  const writer = new BlockWriter(identity, sink);
  writer.addDataset("acme", "shop", merger.build());
  return { meta: writer.finish(`block-${number}`), bytes: sink.build() };
}

describe("sums beyond the largest signed 64-bit integer", () => {
  const huge = [1, 2, 3, 4, 5].map((id) => segment([rowOf(id)], id));
  function rowOf(id: number): RowSketch {
    const labels = { service_name: "shop", __profile_type__: "cpu" };
    return {
      labels,
      timeMs: 1_700_000_000_000 + id,
      id,
      samples: [
        ["main;work", 2n ** 62n],
        ["idle", 3n],
      ],
    };
  }

  it.each([0, 1, 2, 3])("are clamped at level %i, while other sums stay exact", async (level) => {
    const { reports } = await runQueries(await mergedTo(level, huge), { queries: [TREE, PPROF] });
    const [tree, pprof] = reports.map(contentOf);
    const stacks = new Map([
      ["main;work", 2n ** 63n - 1n],
      ["idle", 15n],
    ]);
    expect(tree).toEqual(stacks);
    expect(pprof).toEqual({ total: 2n ** 63n - 1n, stacks });
  });
});
