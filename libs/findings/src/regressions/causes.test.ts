import { describe, expect, it } from "@jest/globals";

import { compareAggregates, type Finding, type FindingOptions } from "../index.ts";
import { totalOf } from "./row-table.ts";
import { AggregateBuilder } from "../../test/aggregate-builder.ts";
import { type Program, rewritten, scaled, SHOP, simulateRun } from "../../test/simulated-program.ts";

const CPU = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";
const WALL = "wall:wall:nanoseconds:wall:nanoseconds";
const LOCKS = "mutex:delay:nanoseconds:contentions:count";
const SEEDS = [0, 1, 2, 3];

const ENFORCE = "checkout:14 authorize:90 example.com/acl.Enforce";
const GUARDED: Program = {
  ...SHOP,
  [`${ENFORCE} example.com/acl.parse`]: 12,
  [`${ENFORCE} example.com/acl.Match`]: 1,
};

interface Scenario extends Partial<FindingOptions> {
  readonly a: Program;
  readonly b: Program;
  readonly load?: number;
}

function findingsOf({ a, b, load = 1, ...options }: Scenario): Finding[] {
  return SEEDS.map((seed) => {
    const builder = new AggregateBuilder();
    const sides = {
      a: simulateRun(builder, a, { seed: 2 * seed }),
      b: simulateRun(builder, b, { seed: 2 * seed + 1, firstBucket: 6, load }),
    };
    const totalChange = totalOf(sides.b) / totalOf(sides.a) - 1;
    return compareAggregates(
      { ...sides, tree: builder.tree, isGauge: false },
      { profileTypeId: CPU, totalChange, ...options },
    );
  });
}

function expectAll(scenario: Scenario, want: Record<string, unknown>): void {
  for (const finding of findingsOf(scenario))
    expect({ ...finding, cause: finding.causes[0] }).toMatchObject(want);
}

/** Returns 60 functions of equal cost under one caller. */
function flatCode(caller: string, cost: number): Program {
  return Object.fromEntries(Array.from({ length: 60 }, (_, i) => [`${caller} step${i}:1`, cost / 60]));
}

describe.each([0.5, 1, 2])("at %d times the load", (load) => {
  it("a new call inside a library is the cause, and the own line leads there", () => {
    const b = { ...GUARDED, [`${ENFORCE} example.com/acl.Match regexp.MustCompile`]: 25 };
    const cause = {
      functionName: "example.com/acl.Match",
      callee: "regexp.MustCompile",
      reachedFrom: { functionName: "main.authorize", file: "/app/main.go", line: 90 },
      library: { name: "example.com/acl", oldVersion: "1.0.0", newVersion: "1.0.0" },
    };
    expectAll({ a: GUARDED, b, load }, { verdict: "slower", cause });
  });

  it("a new function is found if its library is entered in two ways", () => {
    const entered = (entry: string): string => `checkout:14 authorize:90 example.com/acl.${entry}`;
    const a = { ...SHOP, [entered("Read")]: 4, [entered("Write")]: 4, "checkout:14 authorize:91": 8 };
    const b = {
      ...a,
      [`${entered("Read")} example.com/acl.copyRules`]: 12,
      [`${entered("Write")} example.com/acl.copyRules`]: 12,
    };
    expectAll({ a, b, load }, { verdict: "slower", cause: { callee: "example.com/acl.copyRules" } });
  });

  it("a new call of the own code remains the cause", () => {
    const b = { ...GUARDED, "checkout:14 authorize:91 example.com/acl.Reload example.com/acl.parse": 25 };
    const cause = { functionName: "main.authorize", callee: "example.com/acl.Reload", line: 91 };
    expectAll({ a: GUARDED, b, load }, { verdict: "slower", cause });
  });

  it("a library function that adds a little to many callers is found", () => {
    const logged = (cost: number): Program => ({
      ...SHOP,
      ...rewritten(flatCode("search:53", 20), (stack) => `${stack} example.com/log.Info`),
      ...rewritten(
        flatCode("search:53", cost),
        (stack) => `${stack} example.com/log.Info runtime/debug.Stack`,
      ),
    });
    const cause = { functionName: "example.com/log.Info", callee: "runtime/debug.Stack" };
    expectAll({ a: logged(0), b: logged(30), load }, { verdict: "slower", cause });
  });

  it("many small functions that grow under one caller are not load", () => {
    const a = { ...SHOP, ...flatCode("build:1 emit:2", 30), ...flatCode("build:1 emit:3 check:4", 3) };
    const b = scaled(a, "build:1 emit:3 check:4", 20);
    expectAll({ a, b, load }, { verdict: "slower", summary: expect.stringContaining("main.check") });
  });

  it("a collector that works harder is the cause", () => {
    const b = scaled(SHOP, "runtime.gcBgMarkWorker", 6 * Math.max(1, load));
    expectAll({ a: SHOP, b, load }, { verdict: "slower", cause: { isCollector: true } });
  });

  it("a collector with a fixed cost is not", () => {
    for (const { causes } of findingsOf({ a: SHOP, b: SHOP, load: load / 2 })) expect(causes).toEqual([]);
  });
});

describe("in a service with endpoint labels, the collector", () => {
  const labeled = rewritten(SHOP, (stack) => stack.replace(/^(checkout|search|github)/u, "@/$1 $1"));
  const a = scaled({ ...labeled, "flush:5": 1 }, "runtime.", 3);

  it.each([
    ["the little code without a label does less", scaled(a, "flush", 0.3)],
    ["it also works for a new endpoint", scaled({ ...a, "@/export export:90": 90 }, "runtime.", 2)],
  ])("is not blamed if %s", (_, b) => {
    for (const { causes } of findingsOf({ a, b })) expect(causes).toEqual([]);
  });

  it("is blamed if it works harder, although the code without a label does too", () => {
    const b = scaled(scaled(a, "flush", 3), "runtime.", 3);
    expectAll({ a, b }, { verdict: "slower", cause: { isCollector: true } });
  });
});

describe("if the only large function falls to a ninth", () => {
  const a = { "order:1 recommend:5": 90, "flush:9": 0.8 };
  const fallen = scaled(a, "order", 1 / 9);

  it.each([0, 2])("new code that crowds it out is the only cause, beside a timer that costs %d", (cost) => {
    const timer = { "tick:7": cost };
    const b = { ...fallen, ...timer, "order:2 price:3 scan:4": 190 };
    expectAll({ a: { ...a, ...timer }, b }, { verdict: "slower", causes: [{ functionName: "main.scan" }] });
  });

  it.each([
    ["a callee", { ...fallen, "order:1 recommend:5 rank:6": 80 }],
    ["a callee, at twice the traffic", scaled({ ...fallen, "order:1 recommend:5 rank:6": 80 }, "order", 2)],
    ["a function beside it", { ...fallen, "order:2 rank:6": 80 }],
    ["a function beside it, at twice the traffic", scaled({ ...fallen, "order:2 rank:6": 80 }, "", 2)],
  ])("nothing is blamed if its work has moved to %s", (_, b) => {
    expectAll({ a, b }, { verdict: "unclear" });
  });
});

it.each([1, 1 / 4])("a small callee of new code does not pass for load, at %d times the work", (work) => {
  const a = { "order:1 recommend:5": 97, "flush:9": 0.3 };
  const b = scaled({ ...a, "order:2 scan:4": 1_000, "order:2 scan:4 name:8": 9 }, "order", work);
  expectAll({ a, b }, { verdict: "slower", causes: [{ functionName: "main.scan" }] });
});

describe("faster", () => {
  it("is not said if the rest may have become slower", () => {
    const b = scaled(scaled(SHOP, "", 1.6), "search:50", 1 / 1.6 / 1.7);
    expectAll({ a: SHOP, b }, { verdict: "unclear", summary: expect.stringContaining("got slower") });
  });

  it("is not said if the runtime has changed", () => {
    const build = { repository: "", revision: "" };
    const builds = { a: { ...build, runtimeVersion: "go1.25" }, b: { ...build, runtimeVersion: "go1.26" } };
    const scenario = { a: { ...SHOP, "search:53 audit:5": 30 }, b: SHOP };
    expectAll(scenario, { verdict: "faster" });
    expectAll({ ...scenario, builds }, { verdict: "unclear" });
  });
});

it("asks for debug files if the functions have no names", () => {
  const stripped = (offset: number, cost: number): Program => ({
    [`shop!0x${100 + offset} shop!0x${200 + offset}`]: 50,
    [`shop!0x${100 + offset} shop!0x${300 + offset}`]: cost,
  });
  const summary = expect.stringContaining("debug files of `shop`");
  expectAll({ a: stripped(0, 10), b: stripped(64, 40) }, { verdict: "unclear", summary });
});

describe("waiting", () => {
  const contended = { "checkout:1 reserve:2 sync.Unlock": 10, "search:3 cache:4 sync.Unlock": 5 };
  const ONE_MS = 1e6;

  it.each([
    { name: "four times as long under twice the load", factor: 4, level: 100 * ONE_MS, want: "unchanged" },
    { name: "50 times as long, but hardly at all", factor: 50, level: ONE_MS / 100, want: "unchanged" },
    { name: "50 times as long", factor: 50, level: ONE_MS, want: "slower" },
  ])("for a lock $name is $want", ({ factor, level, want }) => {
    const b = scaled(contended, "checkout", factor);
    expectAll({ a: contended, b, profileTypeId: LOCKS, level }, { verdict: want });
  });

  it("is not blamed on the code if load could explain it", () => {
    const a = { "idle:1": 70, "serve:1 query:2": 20, "serve:3 render:4": 10 };
    const b = { ...scaled(a, "serve", 2.2), "idle:1": 34 };
    for (const { verdict } of findingsOf({ a, b, profileTypeId: WALL })) expect(verdict).not.toBe("slower");
  });
});
