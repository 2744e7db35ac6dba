import { sum } from "@hearth/analysis/statistics";
import { seededRandom } from "@hearth/runtime";
import { describe, expect, it } from "@jest/globals";

import { compareProfiles } from "../index.ts";
import { AggregateBuilder, type Frame } from "../../test/aggregate-builder.ts";

const CPU = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";
const HEAP = "memory:inuse_space:bytes:space:bytes";

/** Each stack has its cores, or its gigabytes. A frame may end in `@` and its line. */
type Costs = Readonly<Record<string, number>>;

function compare(a: Costs, b: Costs, { profileTypeId = CPU, samplingInterval = 0 } = {}) {
  const builder = new AggregateBuilder();
  const frameOf = (text: string): Frame => {
    const [name = "", line = "1"] = text.split("@");
    if (name.startsWith("r.io/")) return [name, `/go/pkg/mod/${name.replace(/\.\w+$/u, "")}@v1.0.0/a.go`, 1];
    if (name.includes("::")) return [name, "", 0];
    return name.includes(".")
      ? [name, "/usr/local/go/src/x/y.go", 1]
      : [`main.${name}`, "/app/main.go", Number(line)];
  };
  const sideOf = (costs: Costs) => {
    const samples = Object.entries(costs).map(
      ([stack, cost]) => [`main;${stack}`.split(";").map(frameOf), 1e9 * cost] as const,
    );
    return {
      aggregates: [builder.aggregate(samples, { samplingInterval })],
      profileCount: 1,
      coveredMs: 1000,
    };
  };
  const sides = { tree: builder.tree, a: sideOf(a), b: sideOf(b), isGauge: profileTypeId === HEAP };
  return compareProfiles(sides, { profileTypeId, isSameCode: true });
}

const USUAL = { "serve;list": 0.5, "serve;price": 0.3, "serve;ship": 0.2 };

describe("the fields of a comparison", () => {
  it.each<{ name: string; a?: Costs; b: Costs; profileTypeId?: string; path: string; change?: number }>([
    { name: "equal sides", b: USUAL, path: "" },
    {
      name: "shares that vary as they do between two runs",
      b: { ...USUAL, "serve;list": 0.45, "serve;price": 0.35 },
      path: "",
    },
    {
      name: "a shift of a few samples",
      a: { list: 0.04, price: 0.01, ship: 0.01, tax: 0.01, log: 0.01 },
      b: { list: 0.01, price: 0.04, ship: 0.01, tax: 0.01, log: 0.01 },
      path: "",
    },
    {
      name: "a shift between two functions",
      b: { ...USUAL, "serve;list": 0.35, "serve;price": 0.45 },
      path: "main.main main.serve main.price",
      change: 0.15,
    },
    { name: "a small new call", b: { ...USUAL, log: 0.04 }, path: "main.main main.log", change: 0.04 },
    { name: "more load", b: { "serve;list": 1, "serve;price": 0.6, "serve;ship": 0.4 }, path: "even" },
    {
      name: "a rise in many small functions",
      b: { ...USUAL, ...Object.fromEntries(["a", "b", "c", "d", "e"].map((name) => [`serve;${name}`, 0.1])) },
      path: "",
    },
    {
      name: "a new call",
      b: { ...USUAL, "serve;export;render;sort.Slice;sort.partition": 4 },
      path: "main.serve main.export main.render sort.Slice",
      change: 4,
    },
    {
      name: "a fall",
      b: { ...USUAL, "serve;price": 0.1 },
      path: "main.main main.serve main.price",
      change: -0.2,
    },
    {
      name: "a path with several costly functions",
      b: { ...USUAL, "serve;query;read": 0.4, "serve;query;sum": 0.35, "serve;query;sort": 0.25 },
      path: "main.main main.serve main.query",
      change: 1,
    },
    {
      name: "cost that moved",
      b: { ...USUAL, "serve;price": 0, "serve;quote": 0.3 },
      path: "main.main main.serve main.quote",
      change: 0.3,
    },
    {
      name: "work that gave way to idle time",
      b: { ...USUAL, "serve;price": 0, "ThreadPoolExecutor.getTask": 0.3 },
      path: "main.main main.serve main.price",
      change: -0.3,
    },
    {
      name: "a function that is nearly all of the program",
      a: { work: 0.98, log: 0.02 },
      b: { work: 1.98, log: 0.02 },
      path: "main.main main.work",
      change: 1,
    },
    {
      name: "an old leak in two functions",
      profileTypeId: HEAP,
      a: { load: 0.05, "keep;key": 0.5, "keep;value": 0.5 },
      b: { load: 0.05, "keep;key": 0.6, "keep;value": 0.6 },
      path: "main.main main.keep",
      change: 0.2,
    },
  ])("have the call path of $name", ({ a = USUAL, b, path, change = 0, ...options }) => {
    const { finding, difference } = compare(a, b, options);
    const { callPath = { frames: [], isEven: false }, line } = finding!.explanation!;
    expect([line, difference.hotspot].map(Boolean)).toEqual([change !== 0, change !== 0]);
    expect(callPath.isEven ? "even" : callPath.frames.join(" ")).toBe(path);
    expect((callPath.change ?? 0) / 1e9).toBeCloseTo(change);
  });

  it("name the line that gained most, and not the one that costs most", () => {
    const usual = { ...USUAL, "export@10": 0.5, "export@20": 0.1 };
    expect(compare(usual, { ...usual, "export@20": 0.4 }).difference.hotspot).toMatchObject({
      functionName: "main.export",
      file: "/app/main.go",
      line: 20,
    });
  });

  it.each([
    {
      name: "the call that enters a library",
      stack: "login;r.io/bcrypt.Compare;r.io/bcrypt.expand;r.io/blowfish.encrypt",
      want: { functionName: "main.login", callee: "r.io/bcrypt.Compare" },
    },
    {
      name: "the library that calls another, if own code is not on the way",
      stack: "net/http.HandlerFunc.ServeHTTP;r.io/auth.Check;r.io/bcrypt.Compare;r.io/bcrypt.expand",
      want: { functionName: "r.io/auth.Check", callee: "r.io/bcrypt.Compare" },
    },
    {
      name: "no hook of a profiler",
      stack: "lock;libasyncProfiler.so.LockTracer::UnsafeParkHook",
      want: { functionName: "main.lock", callee: "" },
    },
  ])("blame $name", ({ stack, want }) => {
    expect(compare(USUAL, { ...USUAL, [`serve;${stack}`]: 4 }).difference.hotspot).toMatchObject(want);
  });

  it("leave out what the error of an estimate explains", () => {
    const b = { ...USUAL, "serve;list": 0.52, "serve;price": 0.6 };
    const callersAt = (samplingInterval: number) =>
      compare(USUAL, b, { samplingInterval }).difference.calls.map(({ caller }) => caller);
    expect([callersAt(0), callersAt(1e6)]).toEqual([["main.price", "main.list"], ["main.price"]]);
  });

  it("have rows that add up to the difference, even with recursion", () => {
    const random = seededRandom(1);
    const pick = (): string => ["a", "b", "c", "sort.Slice", "runtime.gc"][Math.floor(5 * random.next())]!;
    const costs = (): Costs =>
      Object.fromEntries(
        Array.from({ length: 12 }, (_, i) => [
          Array.from({ length: 1 + (i % 5) }, pick).join(";"),
          random.next(),
        ]),
      );
    for (let round = 0; round < 50; round++) {
      const [a, b] = [costs(), costs()];
      const { calls } = compare(a, b).difference;
      expect(sum(calls.map((call) => call.b - call.a)) / 1e9).toBeCloseTo(
        sum(Object.values(b)) - sum(Object.values(a)),
        6,
      );
    }
  });
});
