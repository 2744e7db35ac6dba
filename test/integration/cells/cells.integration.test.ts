import type { CellProfile, LineTree } from "@hearth/analysis";
import { SLOT_COUNT } from "@hearth/analysis/cell-layout";
import { MINUTE_MS } from "@hearth/runtime/time-units";
import { costlyRuns, type RowSketch } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";

import { fetchComparison } from "../../../services/query-frontend/src/queries/cells/comparison-query.ts";
import { fetchCells } from "../../../services/query-frontend/src/queries/cells/cells-query.ts";
import { decodeCells } from "../../../services/query-frontend/src/merge/cells/decode-cells.ts";
import { decodeComparison } from "../../../services/query-frontend/src/merge/cells/decode-comparison.ts";
import { callOf, START_MS, type TestFrontend } from "../../../services/query-frontend/test/fakes.ts";
import { anySamples, CPU, frontendOver, STORAGES, sums, UNCOMPACTED } from "./stored-profiles.ts";

const STACKS = [
  "main at a.go:1;work at a.go:7",
  "main at a.go:2;work at a.go:7+inlined at b.go:3",
  "main at a.go:2;work at other.go:7",
  "main at a.go:1;0x1f",
];
const between = (from: number, to: number) => ({
  range: { startMs: START_MS + from * MINUTE_MS, endMs: START_MS + to * MINUTE_MS - 1 },
  matchers: [],
});

function row(id: number, minute: number, labels: Record<string, string>): RowSketch {
  const all = { __profile_type__: CPU, service_name: "shop", ...labels };
  return { id, timeMs: START_MS + minute * MINUTE_MS, labels: sorted(all), samples: [[STACKS[0]!, 1n]] };
}

function sorted(labels: Record<string, string>): Record<string, string> {
  return Object.fromEntries(Object.entries(labels).sort(([a], [b]) => (a < b ? -1 : 1)));
}

async function cellsOf({ frontend }: TestFrontend, stepMs: number): Promise<CellProfile> {
  const selection = { ...between(-1, 20), sample: undefined };
  const [cells] = await fetchCells(frontend, [selection], { stepMs, maxStepMs: stepMs }, callOf());
  return decodeCells(cells!);
}

function stackOf(tree: LineTree, node: number): string {
  const name = tree.name[node]!;
  const frame = tree.names[name]! + (tree.files[name] ? ` at ${tree.files[name]}:${tree.line[node]}` : "");
  return tree.parent[node] === 0 ? frame : `${stackOf(tree, tree.parent[node]!)};${frame}`;
}

describe("cells", () => {
  const anyProfile = fc.record({
    minute: fc.nat(14),
    pod: fc.constantFrom("a", "b"),
    version: fc.constantFrom({}, { version: "1" }, { version: "1" }),
    spans: fc.array(anySamples(STACKS), { minLength: 1, maxLength: 2 }),
  });
  const anyStepMs = fc.constantFrom(5 * MINUTE_MS, 60 * MINUTE_MS);

  it("agree with a slow model, however the profiles are stored", async () => {
    const anyProfiles = fc.array(anyProfile, { minLength: 1, maxLength: 10 });
    const property = fc.asyncProperty(anyProfiles, anyStepMs, async (given, stepMs) => {
      const profiles = given.map(({ minute, pod, version, spans }, id) =>
        spans.map((samples, span) => ({
          ...row(id, minute, { ...version, pod, span_name: `s${span}` }),
          samples,
        })),
      );
      const keyOf = (labels: RowSketch["labels"], timeMs: number): string =>
        `${labels["span_name"]} ${timeMs - (timeMs % stepMs)}`;
      const rows = profiles.flat().map((one) => ({ ...one, key: keyOf(one.labels, one.timeMs) }));
      const values = rows.flatMap(({ key, samples }) =>
        samples.map(
          ([stack, value]) =>
            [`${key} ${stack.replace("+", ";").replace("0x", "app!0x")}`, Number(value)] as const,
        ),
      );
      const counted = new Map(rows.map(({ key, id }) => [`${key} ${id}`, [key, 1] as const]));
      const places = new Set(rows.map(({ key, labels }) => `${key} ${labels["pod"]}`));
      for (const storage of STORAGES) {
        const { tree, cells } = await cellsOf(await frontendOver(profiles, storage), stepMs);
        const actual = cells.flatMap(({ labels, startMs, nodes, values: own }) =>
          Array.from(
            nodes,
            (node, i) => [`${keyOf(labels, startMs)} ${stackOf(tree, node)}`, own[i]!] as const,
          ),
        );
        expect(sums(actual)).toEqual(sums(values));
        expect(sums(cells.map((cell) => [keyOf(cell.labels, cell.startMs), cell.profileCount]))).toEqual(
          sums(counted.values()),
        );
        expect(cells).toHaveLength(places.size);
        expect(cells.filter(({ startMs }) => startMs % stepMs !== 0)).toEqual([]);
      }
    });
    await fc.assert(property, { numRuns: costlyRuns(15) });
  }, 120_000);

  it.each([
    { label: "pod", instances: 2 },
    { label: "service.instance.id", instances: 8 },
    { label: "hostname", instances: 9 },
    { label: "k8s_pod_name", instances: 60 },
  ])(
    "spread $instances values of $label over the slots, whichever backend reads them",
    async ({ label, instances }) => {
      const profiles = Array.from({ length: 2 * instances }, (_, id) => [
        row(id, id / 10, { [label]: `shop-${id % instances}` }),
      ]);
      const countsIn = async (leafBytes: number): Promise<number[][]> => {
        const { cells } = await cellsOf(
          await frontendOver(profiles, { level: 0, leafBytes }),
          1440 * MINUTE_MS,
        );
        return cells.map(({ slot, profileCount }) => [slot, profileCount]);
      };
      const counts = await countsIn(2 ** 26);
      expect(await countsIn(1)).toEqual(counts);
      expect(counts.filter(([slot, count]) => slot! >= SLOT_COUNT || count! % 2 !== 0)).toEqual([]);
      expect(counts.length).toBeGreaterThanOrEqual(instances === 9 ? 4 : Math.min(instances, SLOT_COUNT));
    },
  );
});

describe("the cells of a comparison", () => {
  async function compare({ frontend }: TestFrontend) {
    const query = { profileTypeId: CPU, a: between(-10, 5), b: between(5, 10) };
    return decodeComparison(await fetchComparison(frontend, query, callOf()));
  }

  it.each([2 ** 26, 1])(
    "lose an endpoint label with IDs on both sides, with reads of %d bytes",
    async (leafBytes) => {
      const withIds = (id: number) =>
        Array.from({ length: 60 }, (_, i) =>
          row(id, 5 + id, { route: "/pay", span_name: `GET /pay/${id}/${i}` }),
        );
      const profiles = [[row(0, 0, { route: "/pay", span_name: "GET /pay" })], withIds(1), withIds(2)];
      const { a, b } = await compare(await frontendOver(profiles, { level: 0, leafBytes }));
      const cell = { labels: { route: "/pay" }, profileCount: 1 };
      expect([...a.cells, ...b.cells].map(({ labels, profileCount }) => ({ labels, profileCount }))).toEqual([
        cell,
        cell,
        cell,
      ]);
      expect(b.cells.map(({ values }) => values[0])).toEqual([60, 60]);
    },
  );

  const twoPods = [0, 1, 6, 7].map((minute) => [
    row(minute, minute, { pod: `p${minute % 2}`, route: "/pay" }),
  ]);

  /** Pretends that the backends can hold only this many cells. */
  async function limitedTo(maxCells: number): Promise<TestFrontend> {
    const test = await frontendOver(twoPods, UNCOMPACTED);
    const { handler } = test.backend;
    test.backend.handler = (request, signal) => {
      const query = request.queries?.[0]?.query;
      if (query?.case === "cells") query.value.maxCells = maxCells;
      return handler(request, signal);
    };
    return test;
  }

  it("become coarser instead of failing if there are too many", async () => {
    // One of the two is the weighted sum.
    const { a } = await compare(await limitedTo(2));
    expect(a.cells).toMatchObject([{ profileCount: 2, values: Float64Array.of(2) }]);
  });

  it("are rejected if even the coarsest are too many", async () => {
    await expect(compare(await limitedTo(0))).rejects.toThrow("too many stacks or groups");
  });
});
