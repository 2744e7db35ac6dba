import { stepFor } from "@hearth/analysis";
import type { Comparison } from "@hearth/findings";
import { describe, expect, it } from "@jest/globals";
import { languageOf } from "@hearth/labels/sender-labels";
import { compareNames, summarizePrefixes } from "@hearth/reports/text/names";
import {
  formatBytes,
  formatChange,
  formatEstimate,
  formatCount,
  formatNumber,
  formatSigned,
  plural,
} from "@hearth/reports/text/numbers";
import { CPU_TYPE_ID, fallbackType, profileType } from "@hearth/reports/text/profile-types";
import { scalingOf } from "@hearth/reports/text/comparison";

import { linePath } from "./chart/paths.ts";
import { blankPartialEnds, dropIncompleteSteps, limitVersions, stack } from "./chart/series.ts";
import { blend } from "./flame/colors.ts";

const CPU = profileType(CPU_TYPE_ID);
const NODE_CPU_ID = "process_cpu:cpu:nanoseconds:wall:nanoseconds";
const HEAP_ID = "memory:inuse_space:bytes:space:bytes";

it.each([
  [formatNumber(9.996), "10.0"],
  [formatNumber(-0.0042), "−0.0042"],
  [formatBytes(999_600), "1.00 MB"],
  [formatCount(12), "12"],
  [formatChange(-0.456), "−46%"],
  [formatChange(Infinity), "new"],
  [formatEstimate(9.99), "+999%"],
  [formatEstimate(9.999), "+10×"],
  [formatEstimate(2534.7), "+2,500×"],
  [CPU.formatLevel(2e9), "2.00 cores"],
  [profileType(HEAP_ID).formatLevel(7e7), "70.0 MB"],
  [profileType("memory:alloc_space:bytes::").formatLevel(7e7), "70.0 MB/s"],
])("formats %s", (text, want) => {
  expect(text.replace("\u2009", " ")).toBe(want);
});

describe("charts", () => {
  const grid = { startMs: 0, stepMs: 10, stepCount: 3 };

  it.each([
    [3, 15, 120],
    [3, 300, 300],
    [8, 120, 360],
    [0.25, 10.02, 10],
    [720, 15, 28_800],
    [2160, 15, 86_400],
  ])("%d h of profiles every %d s have steps of %d s", (hours, intervalSeconds, want) => {
    expect(stepFor(hours * 3_600_000, intervalSeconds * 1000)).toBe(want * 1000);
  });

  it("stacks versions in order, and leaves gaps open", () => {
    const overall = [3, NaN, 5];
    const parts = [
      { name: "2.10", levels: [NaN, NaN, 4] },
      { name: "2.9", levels: [3, NaN, 1] },
    ];
    const layers = stack({ grid, overall, series: limitVersions(parts, overall, false) });
    expect(layers.map(({ levels }) => levels)).toEqual([[3, NaN, 1], overall]);
    expect(linePath(overall, 10).match(/M/gu)).toHaveLength(2);
  });

  it.each([8, 9, 30])("gives the newest of %d versions colors that differ from their neighbors'", (count) => {
    // Each version runs for one step. Like commit hashes, the names do not tell the order.
    const overall = Array.from({ length: count }, () => 1);
    const parts = overall.map((_, index) => ({
      name: `v${count - index}`,
      levels: overall.map((level, step) => (step === index ? level : NaN)),
    }));
    const colored = limitVersions(parts.toReversed(), overall, false).filter(({ name }) => name !== "Others");
    expect(colored.map(({ name }) => name)).toEqual(parts.slice(-24).map(({ name }) => name));
    expect(new Set(colored.slice(-8).map(({ color }) => color)).size).toBe(8);
  });

  it("hides the incomplete step, unless it has the only profiles", () => {
    expect(dropIncompleteSteps({ grid, series: [], overall: [4, 4, 1] }, 29).grid.stepCount).toBe(2);
    expect(dropIncompleteSteps({ grid, series: [], overall: [NaN, NaN, 1] }, 29).grid.stepCount).toBe(3);
  });

  it.each([
    ["blanks a low step in which the profiles end", [4, 4, 1, NaN], [4, 4, NaN, NaN]],
    ["blanks a low step in which they begin", [NaN, 1, 4, 4], [NaN, NaN, 4, 4]],
    ["keeps a drop if the profiles go on", [4, 4, 1], [4, 4, 1]],
    ["keeps a peak just before the end", [4, 4, 9, NaN], [4, 4, 9, NaN]],
    ["keeps the only step with profiles", [NaN, NaN, 1, NaN], [NaN, NaN, 1, NaN]],
  ])("%s", (_, levels, want) => {
    const chart = blankPartialEnds({ grid, series: [{ name: "a", color: "", levels }], overall: levels });
    expect([chart.overall, chart.series[0]!.levels]).toEqual([want, want]);
  });
});

describe("the amounts in a comparison", () => {
  // B does twice the work of A, and needs three times the CPU time.
  const side = { matched: 0, coveredMs: 1000 };
  const comparison = {
    a: { ...side, total: 1e9, level: 1e9 },
    b: { ...side, total: 3e9, level: 3e9 },
    scales: { work: 1 / 2, rate: 1, share: 1 / 3 },
  } as Comparison;

  it.each([
    ["work", "1.50", "All  A 1.00 cores, B 1.50 cores for the same work"],
    ["rate", "3.00", "All  A 1.00 cores, B 3.00 cores"],
    ["share", "100%", "All  100% of each side"],
  ] as const)("agree with the root of the graph when B is scaled by %s", (normalization, amount, root) => {
    const { scale, format, rootLabel } = scalingOf(comparison, { type: CPU, normalization });
    expect([format(comparison.b.total * scale), rootLabel]).toEqual([amount, root]);
  });

  it("have no sign if they round to zero", () => {
    expect([formatChange(-0.0001), formatChange(-0.001)]).toEqual(["0.0%", "−0.1%"]);
    expect([1e-5, -1e-5, 1e-3].map((value) => formatSigned(value, formatNumber))).toEqual([
      "0",
      "0",
      "+0.0010",
    ]);
  });
});

it.each([
  [["github.com/acme/orders/internal/", "main."], "acme/orders/internal/, main."],
  [["com.acme.", "./lib/", "/app/"], "com.acme., ./lib/ and 1 more"],
  [["acme.dev/"], "acme.dev/"],
])("shortens the prefixes %j to %j", (prefixes, want) => {
  expect(summarizePrefixes(prefixes)).toBe(want);
});

it("sorts names without regard to case, and numbers by value", () => {
  const sorted = ["2.9.1", "2.10.0", "Api", "cart", "cart-2", "cart-10"];
  expect(sorted.toReversed().toSorted(compareNames)).toEqual(sorted);
});

it.each([
  { name: "CPU time has another ID", wanted: "", available: [NODE_CPU_ID, HEAP_ID], want: NODE_CPU_ID },
  { name: "the link names the other ID", wanted: CPU_TYPE_ID, available: [NODE_CPU_ID], want: NODE_CPU_ID },
  { name: "the link has no type, and there is no CPU time", wanted: "", available: [HEAP_ID], want: HEAP_ID },
  { name: "the type has profiles", wanted: "", available: [NODE_CPU_ID, CPU_TYPE_ID], want: undefined },
  { name: "the chosen type has no equivalent", wanted: HEAP_ID, available: [CPU_TYPE_ID], want: undefined },
])("the profile type becomes $want if $name", ({ wanted, available, want }) => {
  expect(fallbackType(wanted, available)).toBe(want);
});

it.each([
  [{ pyroscope_spy: "gospy" }, "Go"],
  [{ "otel.scope.name": "com.grafana.pyroscope/nodejs" }, "Node.js"],
  [{ otel_scope_name: "com.grafana.pyroscope/python" }, "Python"],
  [{ "otel.scope.name": "go.opentelemetry.io/ebpf-profiler" }, ""],
])("the labels %j stand for the language %j", (labels: Record<string, string>, want) => {
  expect(languageOf((name) => labels[name])).toBe(want);
});

it("separates thousands", () => {
  expect([999, 1000, 1_234_567].map((count) => plural(count, "row"))).toEqual([
    "999 rows",
    "1,000 rows",
    "1,234,567 rows",
  ]);
});

it.each([
  { opacity: 1, want: 0xff8000 },
  { opacity: 0.25, want: 0x408096 },
  { opacity: 0, want: 0x0080c8 },
])("a color with opacity $opacity is mixed with its background channel by channel", ({ opacity, want }) => {
  expect(blend(0xff8000, 0x0080c8, opacity)).toBe(want);
});
