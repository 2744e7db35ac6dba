import { isWaiting } from "@hearth/analysis";
import { describe, expect, it } from "@jest/globals";

import { blamesCollector, withAllocator } from "./checks/conclude.ts";
import { mergeByCause, type ListedRegression } from "./checks/list-findings.ts";
import { type Finding, type FindingCause, NO_SAMPLES } from "./index.ts";
import {
  CPU,
  during,
  HEAP,
  report,
  ROLLOUT,
  type ServiceSketch,
  simulate,
} from "../test/simulated-service.ts";

const GOROUTINES = "goroutine:goroutine:count:goroutine:count";
const LOCKS = "mutex:delay:nanoseconds:mutex:count";
const WALL = "wall:wall:nanoseconds:wall:nanoseconds";

function slower(functionName: string, change = 0.3): Finding {
  const estimate = { change, changeLow: change, changeHigh: change };
  const causes = [{ functionName, callee: "", file: "", line: 0, ...estimate }];
  return {
    ...NO_SAMPLES,
    ...estimate,
    verdict: "slower",
    headline: `${functionName}.`,
    summary: `${functionName}.`,
    causes,
  };
}

function found(profileTypeId: string, functionName: string, change = 0.3, version = "2"): ListedRegression {
  const release = { label: "version", version, previousVersion: "1", timeMs: 0 };
  const finding = slower(functionName, change);
  return { serviceName: "shop", profileTypeId, timeMs: 0, release, finding, isOver: false };
}

function withCause(shown: ListedRegression, fields: Partial<FindingCause>): ListedRegression {
  const causes = shown.finding.causes.map((cause) => ({ ...cause, ...fields }));
  return { ...shown, finding: { ...shown.finding, causes } };
}

it.each([
  [LOCKS, true],
  [WALL, true],
  ["block:delay:nanoseconds::", true],
  ["wall:cpu:nanoseconds:wall:nanoseconds", false],
  ["process_cpu:cpu:nanoseconds:wall:nanoseconds", false],
])("%s measures waiting: %s", (profileTypeId, want) => {
  expect(isWaiting(profileTypeId)).toBe(want);
});

describe("without a requested type", () => {
  const reportOn = (type: string, sketch: ServiceSketch) =>
    report(
      simulate(sketch).map((usage) => ({ ...usage, labels: { ...usage.labels, __profile_type__: type } })),
    );

  it.each([
    { name: "a release is checked for lock waits", type: LOCKS, sketch: ROLLOUT, want: 1 },
    {
      name: "a step of wall time is not checked",
      type: WALL,
      sketch: { level: during(250, 360, 3) },
      want: 0,
    },
    { name: "steady goroutines are not scanned", type: GOROUTINES, sketch: {}, want: 0 },
    {
      name: "growing goroutines are scanned",
      type: GOROUTINES,
      sketch: { level: (minute: number) => 9 + minute },
      want: 1,
    },
  ])("$name, and the type is listed only for an anomaly", ({ type, sketch, want }) => {
    const { services, pendingChecks } = reportOn(type, sketch);
    const withoutAnomaly = services.filter(({ events }) => !events.some(({ isAnomaly }) => isAnomaly));
    expect([withoutAnomaly, pendingChecks]).toEqual([[], want]);
  });
});

describe("one cause is one finding", () => {
  it.each([
    {
      name: "CPU time is also wall time",
      all: [found(WALL, "f"), found(CPU, "f")],
      want: ["f. It also shows in wall time."],
    },
    {
      name: "a wait takes a little CPU time",
      all: [found(CPU, "f", 0.04), found(WALL, "f")],
      want: ["f. It also shows in CPU time."],
    },
    {
      name: "goroutines hold memory",
      all: [found(HEAP, "g"), found(GOROUTINES, "f")],
      want: ["f. It also shows in the live heap (`g`)."],
    },
    {
      name: "a function of a library is reached from the own one",
      all: [
        withCause(found(CPU, "lib"), { reachedFrom: { functionName: "f", file: "", line: 0 } }),
        found(WALL, "f"),
      ],
      want: ["lib. It also shows in wall time (`f`)."],
    },
    {
      name: "a leak keeps the collector busy",
      all: [
        withCause(found(CPU, "gc"), { isCollector: true }),
        { ...found(HEAP, "f"), finding: { ...slower("f"), verdict: "leak" as const } },
      ],
      want: ["f. It also shows in CPU time (`gc`)."],
    },
    {
      name: "one function holds a lock, and another waits for it",
      all: [
        found(LOCKS, "f"),
        withCause(found("block:delay:nanoseconds::", "g"), { callee: "sync.(*Mutex).Lock" }),
      ],
      want: ["f. It also shows in blocked time (`g`)."],
    },
    { name: "other functions stay apart", all: [found(CPU, "f"), found(LOCKS, "g")], want: ["f.", "g."] },
    {
      name: "other releases stay apart",
      all: [found(CPU, "f"), found(WALL, "f", 0.3, "3")],
      want: ["f.", "f."],
    },
    {
      name: "what is over hides nothing",
      all: [{ ...found(CPU, "f"), isOver: true }, found(WALL, "f")],
      want: ["f.", "f."],
    },
  ])("$name", ({ all, want }) => {
    expect(Array.from(mergeByCause(all).values(), ({ summary }) => summary)).toEqual(want);
  });
});

describe("a finding about the garbage collector", () => {
  const plain = slower("gc");
  const collector = { ...plain, causes: plain.causes.map((cause) => ({ ...cause, isCollector: true })) };

  it("is the only reason to compare allocations", () => {
    expect([plain, collector].map(blamesCollector)).toEqual([false, true]);
  });

  it("names the function that allocates more, if one stands out", () => {
    expect(withAllocator(collector, slower("copy", 1.2))).toMatchObject({
      summary: "gc. `copy` allocates more, which adds about 120% to the bytes that the same work allocates.",
      allocator: { functionName: "copy" },
    });
    expect(withAllocator(collector, { ...slower("copy"), verdict: "changed" })).toBe(collector);
  });
});
