import type { AggregatedProfile, LineTree } from "@hearth/analysis";
import { INSTANCE_GROUP_COUNT } from "@hearth/analysis/aggregate-layout";
import { decodeAggregates } from "@hearth/analysis/queries";
import { MINUTE_MS } from "@hearth/runtime/time-units";
import { costlyRuns, type RowSketch } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";

import { fetchComparison } from "../../../services/query-frontend/src/queries/aggregates/comparison-query.ts";
import { fetchAggregates } from "../../../services/query-frontend/src/queries/aggregates/aggregates-query.ts";
import { decodeComparison } from "../../../services/addons/findings/src/tasks/decode-comparison.ts";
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

async function aggregatesOf({ frontend }: TestFrontend, stepMs: number): Promise<AggregatedProfile> {
  const selection = { ...between(-1, 20), sample: undefined };
  const [aggregates] = await fetchAggregates(frontend, [selection], { stepMs, maxStepMs: stepMs }, callOf());
  return decodeAggregates(aggregates!);
}

function stackOf(tree: LineTree, node: number): string {
  const name = tree.name[node]!;
  const frame = tree.names[name]! + (tree.files[name] ? ` at ${tree.files[name]}:${tree.line[node]}` : "");
  return tree.parent[node] === 0 ? frame : `${stackOf(tree, tree.parent[node]!)};${frame}`;
}

describe("aggregates", () => {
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
        const { tree, aggregates } = await aggregatesOf(await frontendOver(profiles, storage), stepMs);
        const actual = aggregates.flatMap(({ labels, startMs, nodes, values: own }) =>
          Array.from(
            nodes,
            (node, i) => [`${keyOf(labels, startMs)} ${stackOf(tree, node)}`, own[i]!] as const,
          ),
        );
        expect(sums(actual)).toEqual(sums(values));
        expect(
          sums(
            aggregates.map((aggregate) => [
              keyOf(aggregate.labels, aggregate.startMs),
              aggregate.profileCount,
            ]),
          ),
        ).toEqual(sums(counted.values()));
        expect(aggregates).toHaveLength(places.size);
        expect(aggregates.filter(({ startMs }) => startMs % stepMs !== 0)).toEqual([]);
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
    "spread $instances values of $label over the instance groups, whichever backend reads them",
    async ({ label, instances }) => {
      const profiles = Array.from({ length: 2 * instances }, (_, id) => [
        row(id, id / 10, { [label]: `shop-${id % instances}` }),
      ]);
      const countsIn = async (leafBytes: number): Promise<number[][]> => {
        const { aggregates } = await aggregatesOf(
          await frontendOver(profiles, { level: 0, leafBytes }),
          1440 * MINUTE_MS,
        );
        return aggregates.map(({ instanceGroup, profileCount }) => [instanceGroup, profileCount]);
      };
      const counts = await countsIn(2 ** 26);
      expect(await countsIn(1)).toEqual(counts);
      expect(
        counts.filter(([instanceGroup, count]) => instanceGroup! >= INSTANCE_GROUP_COUNT || count! % 2 !== 0),
      ).toEqual([]);
      expect(counts.length).toBeGreaterThanOrEqual(
        instances === 9 ? 4 : Math.min(instances, INSTANCE_GROUP_COUNT),
      );
    },
  );
});

describe("the aggregates of a comparison", () => {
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
      const aggregate = { labels: { route: "/pay" }, profileCount: 1 };
      expect(
        [...a.aggregates, ...b.aggregates].map(({ labels, profileCount }) => ({ labels, profileCount })),
      ).toEqual([aggregate, aggregate, aggregate]);
      expect(b.aggregates.map(({ values }) => values[0])).toEqual([60, 60]);
    },
  );

  const twoPods = [0, 1, 6, 7].map((minute) => [
    row(minute, minute, { pod: `p${minute % 2}`, route: "/pay" }),
  ]);

  /** Pretends that the backends can hold only this many aggregates. */
  async function limitedTo(maxAggregates: number): Promise<TestFrontend> {
    const test = await frontendOver(twoPods, UNCOMPACTED);
    const { handler } = test.backend;
    test.backend.handler = (request, signal) => {
      const query = request.queries?.[0]?.query;
      if (query?.case === "aggregates") query.value.maxAggregates = maxAggregates;
      return handler(request, signal);
    };
    return test;
  }

  it("become coarser instead of failing if there are too many", async () => {
    // One of the two is the weighted sum.
    const { a } = await compare(await limitedTo(2));
    expect(a.aggregates).toMatchObject([{ profileCount: 2, values: Float64Array.of(2) }]);
  });

  it("are rejected if even the coarsest are too many", async () => {
    await expect(compare(await limitedTo(0))).rejects.toThrow("too many stacks or groups");
  });
});
