import { fromBinary } from "@bufbuild/protobuf";
import { analyzeProfile } from "@hearth/analysis";
import { drawFlameGraph } from "@hearth/formats/output/flame-graph";
import { FlameGraphSchema } from "@hearth/proto/querier/v1";
import { ResponseLimit } from "@hearth/runtime";
import { encodedTree, type RowSketch } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";

import { START_MS } from "../../services/query-frontend/test/fakes.ts";
import {
  anyCircumstances,
  anyLayout,
  anySelection,
  BLOCK_MS,
  CPU,
  functionTreeOf,
  type Selection,
  selectStacks,
} from "./model.ts";
import { type Circumstances, type Layout, openWorld } from "./world.ts";

type World = ReturnType<typeof openWorld>;

const CALM: Circumstances = { deletions: [], hasDebugFile: false, prefixes: [] };
const ALL: Selection = {
  range: { startMs: START_MS - BLOCK_MS, endMs: START_MS + 9 * BLOCK_MS },
  labels: {},
};
const MAX_NODES = 6;

function requestOf({ range, labels }: Selection) {
  const labelSelector = `{${Object.entries(labels)
    .map(([name, value]) => `${name}="${value}"`)
    .join()}}`;
  return { labelSelector, start: BigInt(range.startMs), end: BigInt(range.endMs) };
}

async function expectExactGraph(
  world: World,
  layout: Layout,
  now: Circumstances,
  selection: Selection,
): Promise<void> {
  const request = requestOf(selection);
  const { flamegraph } = await world.querier.selectMergeStacktraces({
    ...request,
    profileTypeID: CPU,
    end: request.end - 1n,
    maxNodes: BigInt(MAX_NODES),
  });
  const stacks = selectStacks(layout, now, selection).map(
    ({ frames, value }) => `${frames.map(({ name }) => name).join(";")} ${value}`,
  );
  const { bytes } = drawFlameGraph([encodedTree(...stacks)], MAX_NODES, "binary", ResponseLimit.NONE);
  expect(flamegraph).toEqual(fromBinary(FlameGraphSchema, bytes));
}

/** Returns the positions of the blocks with profiles of which anything was read. */
function openedBlocks({ bucket }: World): number[] {
  return bucket.blockIds.flatMap((id, position) =>
    bucket.reads.some((read) => read.id === id) ? position : [],
  );
}

describe("with summaries of days", () => {
  it("flame graphs stay exact, whatever is late, repeated or deleted", async () => {
    let usedCount = 0;
    const anyDays = anyLayout
      .filter(({ days }) => days.length > 0)
      .map((layout) => ({ ...layout, blocks: layout.blocks.map(({ rows }) => ({ rows, level: 3 })) }));
    const property = fc.asyncProperty(
      anyDays,
      anyCircumstances,
      anySelection,
      async (layout, later, selection) => {
        let now = CALM;
        const world = openWorld(layout, () => now);
        await expectExactGraph(world, layout, now, ALL);
        // Without a day, a query for everything opens every block.
        if (openedBlocks(world).length < layout.blocks.filter(({ rows }) => rows.length > 0).length)
          usedCount++;
        now = later;
        for (const asked of [ALL, selection]) await expectExactGraph(world, layout, now, asked);
      },
    );
    const numRuns = Number(process.env["RUNS"] ?? 60);
    await fc.assert(property, { numRuns, endOnFailure: true });
    expect(usedCount).toBeGreaterThan(numRuns / 6);
  });

  /** Six blocks of a minute each make two days, with a version each. */
  const rowsOf = (block: number): RowSketch[] =>
    [0, 1, 2, 3].map((n) => ({
      id: 4 * block + n,
      timeMs: START_MS + block * BLOCK_MS + n * 10_000,
      labels: {
        __profile_type__: CPU,
        pod: n % 2 ? "a" : "b",
        service_name: "shop",
        version: block < 3 ? "v0" : "v1",
      },
      samples: [
        ["main;work", 2n],
        [`main;step${block}`, 3n],
      ],
    }));
  const ROWS = [0, 1, 2, 3, 4, 5].map(rowsOf);
  const layoutWith = (late: readonly RowSketch[] = [], fields: Partial<Layout> = {}): Layout => ({
    blocks: [...ROWS, ...(late.length > 0 ? [late] : [])].map((rows) => ({ level: 3, rows })),
    days: [
      [0, 1, 2],
      [3, 4, 5],
    ],
    backendCount: 1,
    roundNodes: 10_000,
    limits: { tableBytes: 1e9, smallStacks: 0, heldNodes: 1e6, maxNodes: 1e6 },
    ...fields,
  });
  const deleting = (startMs: number): Circumstances => ({
    ...CALM,
    deletions: [
      {
        startMs,
        endMs: startMs + 15_000,
        number: 1,
        tenant: "acme",
        matchers: [{ name: "pod", operator: "=", value: "a" }],
      },
    ],
  });

  it.each<{
    name: string;
    layout?: Layout;
    now?: Circumstances;
    selection?: Partial<Selection>;
    opened: number[];
  }>([
    { name: "whole days", opened: [] },
    { name: "three backends", layout: layoutWith([], { backendCount: 3 }), opened: [] },
    { name: "a filter on the version", selection: { labels: { version: "v1" } }, opened: [] },
    { name: "a filter on a pod", selection: { labels: { pod: "a" } }, opened: [0, 1, 2, 3, 4, 5] },
    {
      name: "a range that cuts a day",
      selection: { range: { ...ALL.range, startMs: START_MS + 1 } },
      opened: [0, 1, 2],
    },
    { name: "a late profile", layout: layoutWith([{ ...rowsOf(1)[0]!, id: 99 }]), opened: [1, 6] },
    { name: "a late copy", layout: layoutWith([ROWS[1]![0]!]), opened: [0, 1, 2, 6] },
    { name: "a deletion", now: deleting(START_MS), opened: [0, 1, 2] },
    { name: "a deletion between two blocks", now: deleting(START_MS + 40_000), opened: [] },
  ])(
    "only the blocks that must be are opened: $name",
    async ({ layout = layoutWith(), now = CALM, selection, opened }) => {
      const world = openWorld(layout, () => now);
      await expectExactGraph(world, layout, now, { ...ALL, ...selection });
      expect(openedBlocks(world)).toEqual(opened);
    },
  );

  it.each(["missing", "series", "summary", "names", "sums"])(
    "a day with a fault is reported, and replaced by its blocks: %s",
    async (fault) => {
      const layout = layoutWith();
      const world = openWorld(layout, () => CALM);
      const { meta, bytes } = (await world.bucket.days)[0]!;
      const section = meta.datasets[0]!.sections.find(({ kind }) => kind === fault);
      if (section) bytes[section.offset]! ^= 1;
      else world.bucket.stored.delete(meta.id);
      await expectExactGraph(world, layout, CALM, ALL);
      expect(world.unreadableSummaries).toEqual([meta.id]);
      expect({ opened: openedBlocks(world), requests: world.requests.length }).toEqual({
        opened: [0, 1, 2],
        requests: 1,
      });
    },
  );

  it.each([
    { maxNodes: 6, opened: [] },
    { maxNodes: 5, opened: [0, 1, 2, 3, 4, 5] },
  ])("an analysis uses days of 6 nodes only if it may hold them: $maxNodes", async ({ maxNodes, opened }) => {
    const layout = layoutWith([], { limits: { ...layoutWith().limits, maxNodes } });
    const world = openWorld(layout, () => CALM);
    // With a filter, even the first round needs every node.
    const filter = { withFunctions: ["main"] };
    const answer = await world.analysis.analyzeProfile({ ...requestOf(ALL), profileTypeId: CPU, filter });
    const { total } = analyzeProfile(functionTreeOf(selectStacks(layout, CALM, ALL)), {});
    expect({ total: answer.total, opened: openedBlocks(world) }).toEqual({ total, opened });
  });
});
