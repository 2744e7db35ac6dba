import type { ChangeEvent, ChangeReport, Finding, ServiceChanges } from "@hearth/findings";
import { describe, expect, it } from "@jest/globals";
import { changedCalls } from "@hearth/reports/text/comparison";
import { describeEvent } from "@hearth/reports/text/event-sentences";
import { sidesOfEvent, sidesOfRelease, unmentionedRelease } from "@hearth/reports/text/events";
import { CPU_TYPE_ID, isEquivalentType, profileType } from "@hearth/reports/text/profile-types";
import { locationOf, shortVersion, verdictLabel } from "@hearth/reports/text/verdicts";

import { buildOverview, describeServices, type Overview } from "../services/overview.ts";
import {
  sortRows,
  summarizeChange,
  summarizeLevel,
  summarizeRegressions,
  withAllEvents,
} from "../services/service-rows.ts";

const CPU = profileType(CPU_TYPE_ID);
const NODE_CPU_ID = "process_cpu:cpu:nanoseconds:wall:nanoseconds";
const HEAP_ID = "memory:inuse_space:bytes:space:bytes";

const at = (hour: number): number => new Date(2026, 1, 10, hour).getTime();
const ESTIMATE = { change: 0.084, changeLow: 0.05, changeHigh: 0.12 };
const SLOWER = {
  ...ESTIMATE,
  verdict: "slower",
  summary: "",
  headline: "2.0 needs about 8% more CPU.",
  detail: "Most of it is in `Sku`.",
  loadChange: 0.35,
  causes: [{ ...ESTIMATE, functionName: "Sku", callee: "Compile", file: "/src/sku.go", line: 42 }],
  relatedName: "",
  smallestVisibleChange: 0.04,
  smallestVisibleChangeInLargest: 0.2,
  isSideBySide: false,
  a: { labelSelector: '{service_name="shop","service.version"="1"}', start: 1000, end: 2000 },
  b: { labelSelector: '{service_name="shop"}', start: 3000, end: 4000 },
} as const;
const RELEASE = { label: "version", version: "2", previousVersion: "1", timeMs: at(12) };
const STEP: ChangeEvent = {
  type: "step",
  timeMs: at(12),
  totalChange: 0.46,
  isOver: false,
  before: { startMs: at(8), endMs: at(12), level: 100 },
  after: { startMs: at(13), endMs: at(14), level: 146 },
};
const RELEASED: ChangeEvent = { ...STEP, release: RELEASE, finding: SLOWER };
const ANOMALY: ChangeEvent = {
  ...STEP,
  isAnomaly: true,
  before: { ...STEP.before, level: 0.2e9 },
  after: { ...STEP.after, level: 1e9 },
};
const PLACE = { type: "instance", label: "pod", values: ["a"], peerLevel: 0.2e9, points: [] } as const;

describe("events", () => {
  it.each<[string, ChangeEvent]>([
    ["2.0 needs about 8% more CPU.|Since 12:00|Most of it is in `Sku`.", RELEASED],
    [
      "2.0 needs about 8% more CPU.|Seen since 12:00|Most of it is in `Sku`.",
      { ...RELEASED, before: { ...STEP.before, level: 0 }, finding: { ...SLOWER, isSideBySide: true } },
    ],
    ["+46% CPU in total|From 12:00 to 14:00, now over|", { ...STEP, isOver: true }],
    ["+46% CPU in total|Since 12:00|", { ...STEP, coincidingRelease: RELEASE }],
    [
      "+46% CPU in total|Since 12:00|Early.",
      { ...STEP, finding: { ...SLOWER, verdict: "too_early", headline: "Early.", detail: "" } },
    ],
    [
      "CPU rose.|Since 12:00|",
      { ...STEP, finding: { ...SLOWER, verdict: "uniform", headline: "CPU rose.", detail: "" } },
    ],
    ["CPU rose from 0.2 cores to 1 core.|Since 12:00|", ANOMALY],
    [
      "CPU rose from 0.2 cores to 1 core on pod=a.|From 12:00 to 15:00, now over|",
      { ...ANOMALY, place: PLACE, isOver: true, endMs: at(15) },
    ],
    [
      "CPU rose from 0.2 cores to 1 core on pod=a, b, c and 1 more each.|Since 12:00|",
      { ...ANOMALY, place: { ...PLACE, values: ["a", "b", "c", "d"] } },
    ],
    [
      "CPU is 1 core on the new pod=a, and 0.2 cores on its peers.|Since 12:00|",
      { ...ANOMALY, place: { ...PLACE, type: "new instance" } },
    ],
    [
      "CPU rose from 0.2 cores to 1 core.|Since 12:00|Cannot tell.",
      { ...ANOMALY, finding: { ...SLOWER, verdict: "unclear", headline: "Cannot tell.", detail: "" } },
    ],
    [
      "2.0 needs about 8% more CPU.|Since 12:00|CPU rose from 0.2 cores to 1 core. Most of it is in `Sku`.",
      { ...ANOMALY, release: RELEASE, finding: SLOWER },
    ],
  ])("says %s", (want, event) => {
    const { headline, time, detail } = describeEvent(event, CPU, at(15));
    expect([headline, time, detail].join("|")).toBe(want);
  });

  it("link to exactly the sides of their finding", () => {
    const range = { fromMs: at(11), toMs: at(14) };
    const want = {
      a: '"service.version"="1"',
      b: "",
      afrom: 1000,
      ato: 2000,
      bfrom: 3000,
      bto: 4000,
    };
    expect(sidesOfEvent(RELEASED, range)).toEqual(want);
    expect(sidesOfRelease({ ...RELEASE, finding: SLOWER }, range)).toEqual(want);
  });

  it("give an unchecked release its own times only if the old version ran before the page's range", () => {
    expect(sidesOfRelease(RELEASE, { fromMs: at(11), toMs: at(14) })).toMatchObject({
      a: 'version="1"',
      b: 'version="2"',
      afrom: "",
    });
    expect(sidesOfRelease(RELEASE, { fromMs: at(13), toMs: at(16) })).toMatchObject({
      afrom: at(9),
      ato: at(12),
    });
  });
});

it.each<[string, boolean, Partial<ServiceChanges>, ChangeEvent?]>([
  ["without an event", true, {}],
  ["after an event", true, { events: [{ ...STEP, timeMs: at(11) }] }],
  ["before an event", false, { events: [{ ...STEP, timeMs: at(13) }] }],
  ["before the range", false, { releases: [{ ...RELEASE, timeMs: at(9) }] }],
  ["that is blamed", false, { events: [RELEASED] }],
  ["that came with more load", false, { events: [{ ...STEP, coincidingRelease: RELEASE }] }],
  ["that leaks", false, { events: [] }, RELEASED],
])("a release %s gets a note of its own: %s", (...[, want, changes, leak]) => {
  const range = { fromMs: at(10), toMs: at(14) };
  const { releases = [RELEASE], events = [] } = changes;
  expect(unmentionedRelease(releases, leak ? [leak] : events, range)).toBe(want ? RELEASE : undefined);
});

describe("findings", () => {
  it.each<[Finding["verdict"], string]>([
    ["slower", "slower, +8%"],
    ["leak", "leak, +8%"],
    ["uniform", "changed evenly"],
    ["changed", "changed"],
    ["unchanged", "unchanged"],
  ])("have a number in their label only if code is responsible: %s", (verdict, want) => {
    expect(verdictLabel({ ...SLOWER, verdict })).toBe(want);
  });

  it("show a commit hash by its first digits", () => {
    expect(shortVersion(`${"0123456789".repeat(4)} needs more`)).toBe("0123456 needs more");
  });

  it.each([
    ["/src/sku.go", 42, "sku.go:42"],
    [String.raw`C:\app\sku.py`, 0, "sku.py"],
    ["", 42, "line 42"],
    ["", 0, ""],
  ])("locate %j and line %d at %j", (file, line, want) => {
    expect(locationOf({ file, line })).toBe(want);
  });
});

it.each([
  { limit: 1, listed: [110], rest: { a: 90, b: 83 } },
  { limit: 5, listed: [110, 2], rest: { a: 80, b: 81 } },
])("the rows of a difference add up with the rest, for a limit of $limit", ({ limit, listed, rest }) => {
  const calls = [110, 2, 11].map((b) => ({ caller: "f", callee: "", owner: "own" as const, a: 10, b }));
  expect(changedCalls({ a: 100, b: 193, calls, callCount: 3 }, limit)).toMatchObject({
    rows: listed.map((b) => ({ b })),
    rest,
  });
});

it("the idle frames of a difference are part of the rest, unless they are asked for", () => {
  const calls = [
    { caller: "", callee: ":(idle)", owner: "runtime" as const, a: 80, b: 50 },
    { caller: "f", callee: "", owner: "own" as const, a: 10, b: 40 },
  ];
  const difference = { a: 100, b: 100, calls, callCount: 2 };
  expect(changedCalls(difference, 5)).toEqual({
    rows: [calls[1]],
    rest: { a: 90, b: 60 },
    restName: "all other code and idle frames",
  });
  expect(changedCalls(difference, 5, true).rows).toEqual(calls);
});

describe("the list of services", () => {
  const types = Object.entries({ go: CPU_TYPE_ID, node: NODE_CPU_ID, cache: HEAP_ID });
  const mixed = buildOverview(
    describeServices(types.map(([name, id]) => ({ service_name: name, __profile_type__: id }))),
    new Map([
      [CPU_TYPE_ID, report({ go: { events: [RELEASED] } })],
      [NODE_CPU_ID, report({ node: {} })],
    ]),
  );

  it("combines the IDs of CPU time, and keeps services that have none", () => {
    expect(types.map(([, id]) => isEquivalentType(id, CPU_TYPE_ID))).toEqual([true, true, false]);
    expect(summarizeLevel(mixed, CPU)).toBe("2 services use 2.00 cores");
    expect(mixed.others).toMatchObject([{ serviceName: "cache" }]);
  });

  it("lists a leak first even if the service sends no CPU profiles", () => {
    const event: ChangeEvent = {
      ...STEP,
      type: "leak",
      finding: { ...SLOWER, verdict: "leak", change: 0.9 },
    };
    const { rows, others } = withAllEvents(mixed, [
      ...mixed.rows.flatMap(({ listed }) => listed),
      { serviceName: "cache", typeId: HEAP_ID, event, points: [] },
    ]);
    expect(sortRows(rows, "delta").map(({ serviceName }) => serviceName)).toEqual(["cache", "go", "node"]);
    expect(others).toEqual([]);
    expect(summarizeRegressions(rows)).toBe("1 service got slower. 1 service leaks memory.");
  });

  it("shows the events of all types in place of a row's own, an anomaly before a smaller change", () => {
    const step = { serviceName: "shop", typeId: CPU_TYPE_ID, event: STEP, points: [] };
    const leak = { ...step, typeId: HEAP_ID, event: { ...STEP, isAnomaly: true }, points: [1, 2] };
    const { rows } = withAllEvents(overviewOf({ shop: { events: [RELEASED] } }), [step, leak]);
    expect(rows[0]?.listed).toEqual([leak]);
    expect(summarizeRegressions(rows)).toBe("1 service has an anomaly.");
  });

  it("puts regressions first, then events, then services that moved against the others, then large ones", () => {
    const { rows } = overviewOf({
      little: {},
      vast: { level: 9e9, previousLevel: 2e10, changeAgainstFleet: 0.01 },
      moved: { previousLevel: 5e8, changeAgainstFleet: 1 },
      fixed: { events: [{ ...RELEASED, isOver: true }] },
      busy: { events: [{ ...STEP, after: { ...STEP.after, level: 900 } }] },
      masked: { events: [{ ...RELEASED, totalChange: -0.1 }] },
    });
    expect(
      sortRows(rows, "delta")
        .map(({ serviceName }) => serviceName)
        .join(),
    ).toBe("masked,busy,fixed,moved,vast,little");
  });

  it("compares only services that have earlier data", () => {
    expect(summarizeChange(overviewOf({ a: {} }), CPU, "3 h")).toBe("");
    expect(
      summarizeChange(overviewOf({ a: {}, b: { previousLevel: 3e9, periodChange: -2 / 3 } }), CPU, "3 h"),
    ).toBe("2.00 cores less than in the previous 3 h, not counting 1 service without earlier data");
  });
});

function overviewOf(services: Record<string, Partial<ServiceChanges>>): Overview {
  return buildOverview([], new Map([[CPU_TYPE_ID, report(services)]]));
}

function report(services: Record<string, Partial<ServiceChanges>>): ChangeReport {
  const defaults = { level: 1e9, events: [], releases: [], points: [], previousPoints: [], intervalMs: 1 };
  return {
    isGauge: false,
    startMs: 0,
    stepMs: 1,
    pendingChecks: 0,
    services: Object.entries(services).map(([serviceName, fields]) => ({
      serviceName,
      activeMs: 3_600_000,
      hasRecurringSpikes: false,
      versionLabel: "version",
      profileTypeId: CPU_TYPE_ID,
      ...defaults,
      ...fields,
    })),
  };
}
