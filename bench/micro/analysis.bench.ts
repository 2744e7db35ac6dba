import { analyzeProfile } from "@hearth/analysis";
import { compareProfiles } from "@hearth/findings";
import { stringAt } from "@hearth/symbols";
import { bench, group } from "mitata";
import { report, SCENARIOS, simulate } from "../../libs/findings/test/simulated-service.ts";
import { largeTree } from "./tree.bench.ts";

const LIMITS = { maxNodes: 8192, maxRows: 2000 };

export function register(): void {
  const large = largeTree(1);
  const names = Array.from({ length: large.names.offsets.length - 1 }, (_, i) => stringAt(large.names, i));
  const tree = { ...large, names, self: large.self.low };
  const lines = { ...tree, files: names.map(() => ""), line: new Uint32Array(tree.parent.length) };
  const nodes = tree.parent.map((_, node) => node);
  const sideOf = (values: Float64Array) => ({
    aggregates: [{ labels: {}, instanceGroup: 0, startMs: 0, profileCount: 1, nodes, values }],
    profileCount: 1,
    coveredMs: 1000,
  });
  const [a, b] = [sideOf(tree.self), sideOf(tree.self.map((value, node) => value * (2 + (node % 3))))];
  group("analysis of 300,000 nodes and 20,000 functions", () => {
    bench("totals and a flame graph", () => analyzeProfile(tree, LIMITS));
    bench("search", () => analyzeProfile(tree, { ...LIMITS, omitGraph: true, search: "method12" }));
    bench("callers and callees", () =>
      analyzeProfile(tree, { ...LIMITS, omitGraph: true, functionName: names[1] }));
    bench("comparison", () =>
      compareProfiles({ tree: lines, a, b, isGauge: false }, { ...LIMITS, profileTypeId: "" }));
  });
  const fleet = Array.from({ length: 500 }, (_, i) =>
    simulate({ ...SCENARIOS[i % SCENARIOS.length]![2], name: `service-${i}` }, i),
  ).flat();
  group("changes in six hours", () => {
    bench("500 services", () => report(fleet));
  });
}
