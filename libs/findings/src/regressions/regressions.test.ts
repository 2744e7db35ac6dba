import type { Aggregate } from "@hearth/analysis";
import { describe, expect, it } from "@jest/globals";

import { compareAggregates, compareProfiles, type Finding, findLastingChange, tooEarly } from "../index.ts";
import { totalOf } from "./row-table.ts";
import { significantZ } from "./shares.ts";
import { AggregateBuilder } from "../../test/aggregate-builder.ts";
import {
  BUCKET_MS,
  type Program,
  rewritten,
  type Run,
  scaled,
  SHOP,
  simulateRun,
} from "../../test/simulated-program.ts";

const CPU = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";
const HEAP = "memory:inuse_space:bytes:space:bytes";
const SEEDS = Array.from({ length: 8 }, (_, seed) => seed);

const NEW_CALL = { ...SHOP, "checkout:11 validate:22 regexp.MustCompile": 30 };
const LABELED = rewritten(SHOP, (stack) => stack.replace(/^(checkout|search)/u, "@/$1 $1"));

interface Scenario {
  readonly a?: Program;
  readonly b: Program;
  readonly run?: Omit<Run, "seed">;
}

function simulate({ a = SHOP, b, run }: Scenario, seed: number) {
  const builder = new AggregateBuilder();
  return {
    tree: builder.tree,
    a: simulateRun(builder, a, { seed: 2 * seed }),
    b: simulateRun(builder, b, { seed: 2 * seed + 1, firstBucket: 6, ...run }),
    isGauge: false,
  };
}

function findingOf(scenario: Scenario, seed = 0): Finding {
  const sides = simulate(scenario, seed);
  const totalChange = totalOf(sides.b) / totalOf(sides.a) - 1;
  return compareAggregates(sides, { profileTypeId: CPU, version: "1.5.0", totalChange });
}

describe("a slower release", () => {
  const regexp = {
    functionName: "main.validate",
    callee: "regexp.MustCompile",
    file: "/app/main.go",
    line: 22,
  };

  it.each([
    { name: "a new call", b: NEW_CALL, change: 0.3, cause: regexp },
    { name: "a new call while the load falls", b: NEW_CALL, run: { load: 0.6 }, change: 0.3, cause: regexp },
    { name: "a new call while the load doubles", b: NEW_CALL, run: { load: 2 }, change: 0.3, cause: regexp },
    { name: "a canary", b: NEW_CALL, run: { firstBucket: 0, instanceCount: 1 }, change: 0.3, cause: regexp },
    {
      name: "a small new call in a large function",
      b: { ...SHOP, "checkout:12 price:32 time.Parse": 10 },
      change: 0.1,
      cause: { functionName: "main.price", callee: "time.Parse", line: 32 },
    },
    {
      name: "a line that does more, after all lines have moved",
      b: rewritten(scaled(SHOP, "checkout:12 price:30", 3), (stack) =>
        stack.replaceAll(/\d+/gu, (n) => `${+n + 4}`),
      ),
      change: 0.28,
      cause: { functionName: "main.price", callee: "", line: 34 },
    },
    {
      name: "a cheap line that grew, next to a costly one that moved to its number",
      a: { ...SHOP, "search:50 rank:60": 30, "search:50 rank:62": 1 },
      b: { ...SHOP, "search:50 rank:60": 0, "search:50 rank:62": 30, "search:50 rank:64": 46 },
      change: 0.39,
      cause: { functionName: "main.rank", line: 64 },
    },
    {
      name: "a library that runs outside the own code",
      b: scaled(SHOP, "github.com/gin-gonic", 5),
      change: 0.24,
      cause: { functionName: "github.com/gin-gonic/gin.route" },
    },
    {
      name: "a function whose endpoint gets less traffic",
      a: LABELED,
      b: scaled(scaled(LABELED, "@/search search:50", 3), "@/search", 0.4),
      change: 0.32,
      cause: { functionName: "main.rank", line: 60 },
    },
    {
      name: "a function that is nearly all of its endpoint",
      a: { ...LABELED, "@/export export:90 zip:95": 20, "@/export export:91": 1.5 },
      b: { ...LABELED, "@/export export:90 zip:95": 60, "@/export export:91": 1.5 },
      change: 0.33,
      cause: { functionName: "main.zip" },
    },
    {
      name: "a shared helper, beside a function that is nearly all of its endpoint",
      a: { ...LABELED, "@/export export:90 zip:95": 20, "@/export export:89 sign:5": 2 },
      b: { ...LABELED, "@/export export:90 zip:95": 18, "@/export export:89 sign:5": 32 },
      change: 0.26,
      cause: { functionName: "main.sign" },
    },
  ])("is traced to $name", ({ change, cause, ...scenario }) => {
    const findings = SEEDS.map((seed) => findingOf(scenario, seed));
    for (const { verdict, causes } of findings) expect([verdict, causes[0]]).toMatchObject(["slower", cause]);
    const covering = findings.filter(
      ({ changeLow, changeHigh }) => changeLow <= change && change <= changeHigh,
    );
    expect(covering.length).toBeGreaterThanOrEqual(SEEDS.length - 1);
  });

  it("names each of two causes, the larger one first", () => {
    const { causes } = findingOf({ b: { ...NEW_CALL, "search:52 render:82 html.Escape": 15 } });
    expect(causes.map(({ functionName }) => functionName)).toEqual(["main.validate", "main.render"]);
  });

  it("is found in a program of two functions, whichever of them changed", () => {
    const a = { parse: 50, print: 50 };
    expect(findingOf({ a, b: { parse: 150, print: 50 } })).toMatchObject({
      verdict: "slower",
      causes: [{ functionName: "main.parse" }],
    });
    expect(findingOf({ a, b: { parse: 15, print: 50 } })).toMatchObject({
      verdict: "faster",
      causes: [{ functionName: "main.parse" }],
    });
  });
});

describe("a rise that no test explains", () => {
  const hot = { ...SHOP, "search:53 trace:90": 400 };
  const busy = scaled(SHOP, "", 5);

  it.each([
    {
      name: "one of eight instances runs new code",
      of: (group: number) => (group ? SHOP : hot),
      want: "changed",
    },
    {
      name: "one of eight instances gets all the work",
      of: (group: number) => (group ? SHOP : busy),
      want: "changed",
    },
    { name: "all instances get more work", of: () => scaled(SHOP, "", 1.5), want: "uniform" },
  ])("is $want if $name", ({ of, want }) => {
    for (const seed of SEEDS) {
      const builder = new AggregateBuilder();
      const a = simulateRun(builder, SHOP, { seed: seed + 100, instanceCount: 8 });
      const b = Array.from({ length: 8 }, (_, group) =>
        simulateRun(builder, of(group), { seed, firstBucket: 6, instanceCount: 8 }).filter(
          ({ instanceGroup }) => instanceGroup === group,
        ),
      ).flat();
      const options = { profileTypeId: CPU, totalChange: totalOf(b) / totalOf(a) - 1 };
      const { verdict, summary } = compareAggregates({ tree: builder.tree, a, b, isGauge: false }, options);
      expect([verdict, summary.includes("evenly")]).toEqual([want, want === "uniform"]);
    }
  });
});

describe("a release that is not slower", () => {
  it.each([
    {
      name: "the same code",
      b: SHOP,
      verdict: "unchanged",
      summary: /^No function clearly changed\. Noise can hide changes of up to \d%/u,
    },
    {
      name: "more load",
      b: SHOP,
      run: { load: 1.5 },
      verdict: "uniform",
      summary: /^CPU rose by \d+%, evenly/u,
    },
    { name: "less load", b: SHOP, run: { load: 0.5 }, verdict: "uniform", summary: /less traffic/u },
    {
      name: "a canary with one of three instances",
      b: SHOP,
      run: { firstBucket: 0, instanceCount: 1 },
      verdict: "unchanged",
      summary: /^No function/u,
    },
    {
      name: "a busier collector",
      b: scaled(SHOP, "runtime.", 1.3),
      verdict: "unchanged",
      summary: /^No function/u,
    },
    {
      name: "a removed call",
      a: NEW_CALL,
      b: SHOP,
      verdict: "faster",
      summary:
        /^1\.5\.0 needs about 2\d% less CPU for the same work \(likely \d+–\d+%\)\. Most of it is in `main\.validate`/u,
    },
    {
      name: "a renamed function",
      b: rewritten(SHOP, (stack) => stack.replace("rank", "score")),
      verdict: "unchanged",
      summary: /^Cost moved between functions/u,
    },
    {
      name: "an extracted function",
      b: rewritten(SHOP, (stack) => stack.replace("price:34", "price:34 order:36")),
      verdict: "unchanged",
      summary: /^Cost moved between functions/u,
    },
    {
      name: "an inlined function",
      b: rewritten(SHOP, (stack) => stack.replace(" receipt:40", "")),
      verdict: "unchanged",
      summary: /^Cost moved between functions/u,
    },
    {
      name: "a busier endpoint without a label",
      a: scaled(SHOP, "search", 0.4),
      b: scaled(SHOP, "search", 2),
      verdict: "changed",
      summary: /^Everything under `main\.search` grew together/u,
    },
    {
      name: "a busier endpoint with a label",
      a: scaled(LABELED, "@/search", 0.4),
      b: scaled(LABELED, "@/search", 2),
      verdict: "changed",
      summary: /^Everything under `\/search` grew together/u,
    },
    {
      name: "a busier endpoint that is a single function",
      a: { ...LABELED, "@/export export:90": 8 },
      b: { ...LABELED, "@/export export:90": 48 },
      verdict: "changed",
      summary: /`\/export`/u,
    },
    {
      name: "a new endpoint",
      a: LABELED,
      b: { ...LABELED, "@/export export:90": 40 },
      verdict: "changed",
      summary: /`\/export`/u,
    },
    {
      name: "a rewrite",
      b: rewritten(SHOP, (stack) => stack.replaceAll(/(\w+):/gu, "$1V2:")),
      verdict: "unclear",
      summary: /^Cannot tell: too much changed/u,
    },
  ])("is recognized as $name", ({ verdict, summary, ...scenario }) => {
    for (const seed of SEEDS)
      expect(findingOf(scenario, seed)).toMatchObject({ verdict, summary: expect.stringMatching(summary) });
  });

  it("is rarely blamed when every function varies by 10% between runs", () => {
    const verdicts = Array.from(
      { length: 100 },
      (_, seed) => findingOf({ b: SHOP, run: { runNoise: 0.13 } }, seed).verdict,
    );
    expect(verdicts.filter((verdict) => verdict === "slower").length).toBeLessThanOrEqual(2);
  });

  it("is not blamed for one odd instance", () => {
    const sides = simulate({ b: SHOP }, 0);
    const builder = new AggregateBuilder();
    const a = simulateRun(builder, SHOP, { seed: 1, instanceCount: 4 });
    const odd = simulateRun(builder, scaled(SHOP, "checkout:11", 10), {
      seed: 2,
      firstBucket: 6,
      instanceCount: 1,
    });
    const usual = simulateRun(builder, SHOP, { seed: 3, firstBucket: 6, instanceCount: 3 });
    const b = [...usual, ...odd.map((aggregate) => ({ ...aggregate, instanceGroup: 3 }))];
    const options = { profileTypeId: CPU, totalChange: 0 };
    expect(compareAggregates({ ...sides, tree: builder.tree, a, b }, options).verdict).toBe("unchanged");
  });

  it("is not blamed on a handful of samples", () => {
    const builder = new AggregateBuilder();
    const aggregateOf = (counts: number[]): Aggregate =>
      builder.aggregate(
        counts.map((count, i) => [[[`main.f${i}`, "", 0]], count * 1e7] as const),
        {},
      );
    const [a, b] = [[aggregateOf([1, 1, 1, 2, 3])], [aggregateOf([1, 1, 1, 2, 8])]];
    const finding = compareAggregates(
      { tree: builder.tree, a, b, isGauge: false },
      { profileTypeId: CPU, totalChange: 0 },
    );
    expect(finding.verdict).toBe("unchanged");
  });

  it("cannot be evaluated without data", () => {
    const sides = { ...simulate({ b: SHOP }, 0), b: [] };
    expect(compareAggregates(sides, { profileTypeId: CPU, totalChange: 0 }).verdict).toBe("unclear");
    expect(tooEarly({ measuredMs: 270_000 })).toMatchObject({
      verdict: "too_early",
      summary: "Too early to tell: 4 of 10 minutes.",
    });
  });
});

describe("the rows of a comparison", () => {
  function comparisonOf(scenario: Scenario, seed: number) {
    const { a, b, ...rest } = simulate(scenario, seed);
    const coverage = { profileCount: 12, coveredMs: 6 * BUCKET_MS };
    return compareProfiles(
      { ...rest, a: { aggregates: a, ...coverage }, b: { aggregates: b, ...coverage } },
      { profileTypeId: CPU, version: "1.5.0" },
    );
  }

  it.each(SEEDS)("agree with the finding, and mark only the changed path (seed %d)", (seed) => {
    const scenario = { b: NEW_CALL, run: { load: 0.5 } };
    const { finding, sameWorkChange, loadChange, calls, functions } = comparisonOf(scenario, seed);
    const { headline, detail } = findingOf(scenario, seed);
    expect(finding).toMatchObject({
      headline,
      detail,
      explanation: { line: { functionName: "main.validate" } },
    });
    expect(sameWorkChange).toBe(finding!.change);
    expect(Math.abs(loadChange + 0.5)).toBeLessThan(0.06);
    expect(calls.filter(({ isSignificant }) => isSignificant)).toMatchObject([
      { callee: "regexp.MustCompile" },
    ]);
    expect(functions.flatMap(({ name, isSignificant }) => (isSignificant ? name : [])).sort()).toEqual([
      "main.checkout",
      "main.validate",
      "regexp.MustCompile",
    ]);
    for (const row of [...calls, ...functions]) {
      expect(row.sameWorkChangeLow).toBeLessThanOrEqual(row.sameWorkChange + 1e-9);
      expect(row.sameWorkChangeHigh).toBeGreaterThan(row.sameWorkChange);
    }
  });

  it.each([
    {
      name: "eight pods beside eight",
      instanceCount: 8,
      firstBucket: 0,
      factor: 1.5,
      want: ["main.validate"],
    },
    { name: "equal pods", instanceCount: 8, firstBucket: 0, factor: 1, want: [] },
    { name: "two pods beside two", instanceCount: 2, firstBucket: 0, factor: 1.5, want: [] },
    { name: "eight pods after eight", instanceCount: 8, firstBucket: 6, factor: 1.5, want: [] },
  ])(
    "mark a small change only if many pods show it side by side: $name",
    ({ instanceCount, firstBucket, factor, want }) => {
      const builder = new AggregateBuilder();
      const sideOf = (program: Program, run: Run) => ({
        aggregates: simulateRun(builder, program, { ...run, instanceCount, runNoise: 0.01 }),
        profileCount: 6 * instanceCount,
        coveredMs: 6 * BUCKET_MS,
      });
      const a = sideOf(SHOP, { seed: 1 });
      const b = sideOf(scaled(SHOP, "checkout:11", factor), { seed: 2, firstBucket });
      const { functions } = compareProfiles(
        { tree: builder.tree, isGauge: false, a, b },
        { profileTypeId: CPU, version: "1.5.0" },
      );
      const marked = functions.filter(({ name, isSignificant }) => isSignificant && name !== "main.checkout");
      expect(marked.map(({ name }) => name)).toEqual(want);
    },
  );

  it("don't count a runtime that ignores the load as a change", () => {
    const { calls } = comparisonOf({ b: scaled(SHOP, "runtime.", 0.8), run: { load: 0.3 } }, 0);
    expect(calls.find(({ callee }) => callee === "runtime.gcBgMarkWorker")?.sameWorkChange).toBe(0);
  });
});

describe("without a version label", () => {
  function changeOf(program: (age: number) => Program, seed: number) {
    const builder = new AggregateBuilder();
    const aggregates = simulateRun(builder, program, { seed, bucketCount: 16 });
    return findLastingChange({ tree: builder.tree, aggregates }, { profileTypeId: CPU, isGauge: false });
  }

  it.each([3, 8, 13])("a change in bucket %d is found and dated", (at) => {
    for (const seed of SEEDS) {
      const change = changeOf((age) => (age < at ? SHOP : scaled(NEW_CALL, "", 0.7)), seed);
      expect(change?.finding).toMatchObject({
        verdict: "slower",
        causes: [{ functionName: "main.validate" }],
      });
      expect(Math.abs(change!.timeMs - at * BUCKET_MS)).toBeLessThanOrEqual(BUCKET_MS / 2);
    }
  });

  it.each([
    { name: "a steady service", program: () => SHOP },
    { name: "a change in load", program: (age: number) => scaled(SHOP, "", age < 8 ? 1 : 2) },
    { name: "a short burst", program: (age: number) => (age === 14 ? NEW_CALL : SHOP) },
  ])("$name has no lasting change", ({ program }) => {
    for (const seed of SEEDS) expect(changeOf(program, seed)).toBeUndefined();
  });
});

describe("leaks", () => {
  const STEADY = { "start:5 load:6": 60, "serve:10 parse:20": 30, "serve:11 remember:30": 10 };
  const leaking = (age: number): Program => ({ ...STEADY, "serve:11 remember:31": 2 * age });

  function heapFinding(a: (age: number) => Program, b: (age: number) => Program, seed: number): Finding {
    const builder = new AggregateBuilder();
    const sides = {
      a: simulateRun(builder, a, { seed: 2 * seed, bucketCount: 24 }),
      b: simulateRun(builder, b, { seed: 2 * seed + 1, bucketCount: 24, firstBucket: 24 }),
    };
    const options = { profileTypeId: HEAP, version: "1.5.0", totalChange: 0 };
    return compareAggregates({ ...sides, tree: builder.tree, isGauge: true }, options);
  }

  it.each([
    { name: "steady growth", b: leaking },
    {
      name: "growth that inlining moves to the caller",
      b: (age: number) => ({ ...leaking(Math.min(age, 16)), "serve:11": 2 * Math.max(0, age - 16) }),
    },
    {
      name: "growth beside a larger step",
      b: (age: number) => ({ ...leaking(age), "start:5 load:7": 100 }),
    },
  ])("$name is a leak", ({ b }) => {
    for (const seed of SEEDS) {
      expect(heapFinding(() => STEADY, b, seed)).toMatchObject({
        verdict: "leak",
        summary: expect.stringMatching(
          /^Memory held by `main\.remember` has kept growing since 1\.5\.0\. .* about [1-9]/u,
        ),
        causes: [{ functionName: "main.remember", line: 31 }],
      });
    }
  });

  it.each([
    { name: "a steady heap", a: () => STEADY, b: () => STEADY },
    { name: "a cache that fills", a: () => STEADY, b: (age: number) => leaking(5 * Math.min(age, 8)) },
    { name: "garbage between collections", a: () => STEADY, b: (age: number) => leaking(10 * (age % 5)) },
    { name: "a leak that the old version had too", a: leaking, b: leaking },
  ])("$name is not blamed on the release", ({ a, b }) => {
    for (const seed of SEEDS) expect(heapFinding(a, b, seed).verdict).toBe("unchanged");
  });

  it("are found without a version label", () => {
    const builder = new AggregateBuilder();
    const aggregates = simulateRun(builder, (age) => leaking(2 * Math.max(0, age - 16)), {
      seed: 1,
      bucketCount: 32,
    });
    expect(
      findLastingChange({ tree: builder.tree, aggregates }, { profileTypeId: HEAP, isGauge: true }),
    ).toMatchObject({
      timeMs: 16 * BUCKET_MS,
      finding: { verdict: "leak", causes: [{ functionName: "main.remember" }] },
    });
  });
});

it.each([
  [1, 2.3263],
  [10, 3.0902],
  [100, 3.719],
  [10_000, 4.7534],
])("requires the normal quantile of 1%% among %d tests", (testCount, z) => {
  expect(Math.abs(significantZ(testCount) - z)).toBeLessThan(0.0005);
});
