import { MINUTE_MS } from "@hearth/runtime/time-units";
import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";

import { kindOf } from "../src/checked-types.ts";
import type { DetectedChanges, ComparedSelection } from "../src/index.ts";
import { CheckedService, type PodMinute, type Script, scriptedFleet, START_MS } from "./checked-service.ts";
import { HEAP } from "./simulated-service.ts";

const JAVA_HEAP = "memory:live_bytes:bytes:objects:count";
const USUAL = { parse: 3e9, price: 1e9, rank: 2e9, render: 4e9 };
const SLOW = { ...USUAL, price: 4e9 };
const SLIGHTLY_SLOW = { ...USUAL, log: 0.7e9 };
const OTHERWISE_SLOW = { ...USUAL, rank: 6e9 };
type Costs = PodMinute["costs"];
type Phase = readonly [minute: number, version: string, costs: Costs];

const scaled = (costs: Costs, load: number): Costs =>
  Object.fromEntries(Object.entries(costs).map(([name, cost]) => [name, cost * load]));

/** Each phase begins at its minute. An empty version stands for no version label. */
function phases(...list: Phase[]): Script {
  return (minute) => {
    const phase = list.findLast(([start]) => start <= minute);
    return phase && { version: phase[1], costs: phase[2] };
  };
}

const SLOW_RELEASE = phases([0, "1", USUAL], [100, "2", SLOW]);

function canary(costs: Costs, untilMinute = Infinity): Script {
  return (minute, pod) =>
    pod === 0 && minute >= 100 && minute < untilMinute
      ? { version: "2", costs }
      : { version: "1", costs: USUAL };
}

function rollout(minutesPerPod: number): Script {
  return (minute, pod) => SLOW_RELEASE(minute >= 100 + pod * minutesPerPod ? 100 : 0, pod);
}

const minuteOf = (timeMs: number): number => Math.round((timeMs - START_MS) / MINUTE_MS);

function eventsOf({ report }: DetectedChanges): string[] {
  return report.services[0]!.events.map(({ finding, release, coincidingRelease, isOver }) =>
    [
      finding?.verdict,
      release && `by ${release.version}`,
      coincidingRelease && `with ${coincidingRelease.version}`,
      isOver && "(over)",
    ]
      .filter(Boolean)
      .join(" "),
  );
}

function findingsOf(service: CheckedService, minute: number): string[] {
  return service
    .findings(minute)
    .map(({ finding, release, endMs }) =>
      [
        finding.causes[0]?.functionName,
        release && `by ${release.version}`,
        endMs && `until ${10 * Math.round(minuteOf(endMs) / 10)}`,
      ]
        .filter(Boolean)
        .join(" "),
    );
}

function sidesOf({ report }: DetectedChanges): string {
  const { a, b, summary } = report.services[0]!.releases.at(-1)!.finding!;
  const describeSide = ({ labelSelector, start, end }: ComparedSelection): string =>
    `${/version="(.*)"/u.exec(labelSelector)?.[1]}: ${minuteOf(start)}-${minuteOf(end)}`;
  return a && b ? `${describeSide(a)}, ${describeSide(b)}` : summary;
}

describe("the sides of a release", () => {
  it.each<[string, Script, number, string]>([
    ["an hour each", SLOW_RELEASE, 300, "1: 40-100, 2: 100-160"],
    ["as much as there is", SLOW_RELEASE, 112, "1: 40-100, 2: 100-112"],
    ["none before ten minutes", SLOW_RELEASE, 104, "Too early to tell: 4 of 10 minutes."],
    [
      "none after a short history",
      phases([94, "1", USUAL], [100, "2", SLOW]),
      200,
      "Too early to tell: 6 of 10 minutes. The previous version has no more, so waiting will not help.",
    ],
    [
      "none after a short history, while the release is even younger",
      phases([94, "1", USUAL], [100, "2", SLOW]),
      105,
      "Too early to tell: 6 of 10 minutes. The previous version has no more, so waiting will not help.",
    ],
    [
      "bounded by the last release",
      phases([0, "0", USUAL], [80, "1", USUAL], [100, "2", SLOW]),
      300,
      "1: 80-100, 2: 100-160",
    ],
    [
      "without a short-lived version",
      phases([0, "1", USUAL], [97, "2", SLOW], [100, "3", SLOW]),
      300,
      "1: 37-97, 3: 100-160",
    ],
    ["the same time for a canary", canary(SLOW), 130, "1: 100-130, 2: 100-130"],
    [
      "none while a canary beside a young version is younger than ten minutes",
      (minute, pod) => (minute < 95 ? undefined : canary(SLOW)(minute, pod)),
      108,
      "Too early to tell: 8 of 10 minutes.",
    ],
    ["the same time for a withdrawn canary", canary(SLOW, 115), 300, "1: 100-115, 2: 100-115"],
    ["the same time during a slow rollout", rollout(15), 150, "1: 100-145, 2: 100-145"],
    ["before and after the end of a slow rollout", rollout(15), 300, "1: 85-145, 2: 145-205"],
    ["before and after a quick rollout", rollout(4), 300, "1: 40-100, 2: 112-172"],
    ["from the start of a rollout that has just ended", rollout(2), 112, "1: 40-100, 2: 100-112"],
    [
      "cut short by another change",
      phases([0, "1", USUAL], [100, "2", USUAL], [132, "2", SLOW]),
      300,
      "1: 40-100, 2: 100-133",
    ],
  ])("are %s", (_, script, minute, expected) => {
    expect(sidesOf(new CheckedService(script).refresh(minute))).toBe(expected);
  });

  it("keep the request's matchers", () => {
    const { due } = new CheckedService(SLOW_RELEASE).detectChanges(200, 1, { matchers: ['region="eu"'] });
    expect(due[0]?.check).toMatchObject({
      b: { labelSelector: '{service_name="shop",region="eu",version="2"}' },
    });
  });
});

describe("events and findings", () => {
  const after = (...rest: Phase[]): Script => phases([0, "1", USUAL], ...rest);
  const unversioned = (...rest: Phase[]): Script => phases([0, "", USUAL], ...rest);

  describe.each([
    { name: "found at once", run: (service: CheckedService) => service.refresh(330) },
    { name: "followed over time", run: (service: CheckedService) => service.follow(120, 330, 70) },
  ])("$name", ({ run }) => {
    it.each<[string, Script, string[], string[]]>([
      ["a slow release", SLOW_RELEASE, ["slower by 2"], ["main.price by 2"]],
      [
        "a release too small for the totals",
        after([100, "2", SLIGHTLY_SLOW]),
        ["slower by 2"],
        ["main.log by 2"],
      ],
      [
        "a slow release under falling load",
        after([100, "2", scaled(SLOW, 0.5)]),
        ["slower by 2"],
        ["main.price by 2"],
      ],
      ["a harmless release", after([100, "2", USUAL]), [], []],
      ["a harmless release under rising load", after([100, "2", scaled(USUAL, 1.5)]), ["uniform with 2"], []],
      ["rising load", after([100, "1", scaled(USUAL, 1.5)]), ["uniform"], []],
      ["a slow canary", canary(SLOW), ["slower by 2"], ["main.price by 2"]],
      ["a withdrawn canary", canary(SLOW, 140), ["slower by 2 (over)"], ["main.price by 2 until 140"]],
      [
        "a canary that is promoted late",
        (minute, pod) => canary(SLOW)(minute, minute < 220 ? pod : 0),
        ["slower by 2"],
        ["main.price by 2"],
      ],
      [
        "a rollback",
        after([100, "2", SLOW], [200, "1", USUAL]),
        ["slower by 2 (over)", "faster with 1 (over)"],
        ["main.price by 2 until 200"],
      ],
      [
        "a fix",
        after([100, "2", SLOW], [200, "3", USUAL]),
        ["slower by 2 (over)", "faster with 3 (over)"],
        ["main.price by 2 until 200"],
      ],
      [
        "a fix without a release",
        after([100, "2", SLOW], [202, "2", USUAL]),
        ["slower by 2 (over)", "faster (over)"],
        ["main.price by 2 until 200"],
      ],
      [
        "later harmless releases",
        after([100, "2", SLOW], [170, "3", SLOW], [240, "4", SLOW]),
        ["slower by 2"],
        ["main.price by 2"],
      ],
      [
        "a fix that brings another regression",
        after([100, "2", SLIGHTLY_SLOW], [200, "3", OTHERWISE_SLOW]),
        ["slower by 3", "slower by 2 (over)"],
        ["main.rank by 3", "main.log by 2 until 200"],
      ],
      [
        "a slow version that is shipped again",
        after([100, "2", SLOW], [170, "1", USUAL], [240, "2", SLOW]),
        ["slower by 2", "slower by 2 (over)", "faster with 1 (over)"],
        ["main.price by 2", "main.price by 2 until 170"],
      ],
      [
        "the rollback of a faster version",
        phases([0, "1", SLOW], [100, "2", USUAL], [200, "1", SLOW]),
        ["slower with 1 (over)", "faster with 2 (over)"],
        [],
      ],
      ["a change without versions", unversioned([102, "", SLOW]), ["slower"], ["main.price"]],
      ["a small change without versions", unversioned([102, "", SLIGHTLY_SLOW]), ["slower"], ["main.log"]],
      [
        "a small change that is undone",
        unversioned([102, "", SLIGHTLY_SLOW], [202, "", USUAL]),
        ["slower (over)"],
        ["main.log until 200"],
      ],
      [
        "a change long after a harmless release",
        after([100, "2", USUAL], [202, "2", SLIGHTLY_SLOW]),
        ["slower"],
        ["main.log"],
      ],
    ])("%s", (_, script, events, findings) => {
      const service = new CheckedService(script);
      expect([eventsOf(run(service)), findingsOf(service, 330)]).toEqual([events, findings]);
    });
  });

  it.each<[string, Script, string]>([
    ["lasts", SLOW_RELEASE, "main.price by 2"],
    ["lasts through a later release", after([100, "2", SLOW], [300, "3", SLOW]), "main.price by 2"],
    ["is rolled back", after([100, "2", SLOW], [700, "1", USUAL]), "main.price by 2 until 700"],
    ["is fixed", after([100, "2", SLOW], [300, "3", SLOW], [700, "4", USUAL]), "main.price by 2 until 700"],
    ["has no release", unversioned([102, "", SLOW]), "main.price"],
    [
      "has no release, and is fixed by one",
      after([102, "1", SLOW], [700, "2", USUAL]),
      "main.price until 700",
    ],
    [
      "belongs to a service that is gone",
      (minute, pod) => (minute <= 600 ? SLOW_RELEASE(minute, pod) : undefined),
      "main.price by 2 until 600",
    ],
  ])("keep a regression from before the six hours that %s", (_, script, expected) => {
    const service = new CheckedService(script);
    service.follow(120, 1200, 180);
    service.forgetChecks();
    service.refresh(1200);
    expect(findingsOf(service, 1200)).toEqual([expected]);
  });

  it("do not blame the rollback of a faster version that came before the six hours", () => {
    const service = new CheckedService(phases([0, "1", SLOW], [100, "2", USUAL], [700, "1", SLOW]));
    service.follow(120, 800, 200);
    expect(findingsOf(service, 800)).toEqual([]);
  });

  it("end a regression that more profiles do not confirm", () => {
    const service = new CheckedService(after([100, "2", SLIGHTLY_SLOW], [110, "2", USUAL]));
    service.refresh(110);
    expect(findingsOf(service, 110)).toEqual(["main.log by 2"]);
    service.refresh(200);
    expect(findingsOf(service, 200)).toEqual([expect.stringMatching(/^main.log by 2 until/u)]);
  });
});

describe("a heap", () => {
  const heap = (version: string, leakedMinutes: number): PodMinute => ({
    version,
    costs: { cache: 1e8, remember: 1e6 + 1e6 * Math.max(0, leakedMinutes) },
  });

  it.each<[string, Script, string[]]>([
    ["that is steady", (minute) => heap(minute < 100 ? "1" : "2", 0), []],
    [
      "that leaks since a release",
      (minute) => heap(minute < 100 ? "1" : "2", minute - 100),
      ["main.remember by 2"],
    ],
    [
      "that leaks slowly",
      (minute) => heap(minute < 100 ? "1" : "2", (minute - 100) / 6),
      ["main.remember by 2"],
    ],
    [
      "that leaks and restarts",
      (minute) => heap(minute < 100 ? "1" : "2", (minute - 100) % 90),
      ["main.remember by 2"],
    ],
    [
      "that leaks in later releases too",
      (minute) => heap(String(Math.ceil((minute + 1) / 100)), minute < 100 ? 0 : minute % 100),
      ["main.remember by 2"],
    ],
    [
      "whose leak is fixed",
      (minute) => (minute < 200 ? heap(minute < 100 ? "1" : "2", minute - 100) : heap("3", 0)),
      ["main.remember by 2 until 200"],
    ],
    ["that starts to leak without a release", (minute) => heap("", minute - 200), ["main.remember"]],
    ["that has always leaked", (minute) => heap("", minute), ["main.remember"]],
  ])("%s", (_, script, expected) => {
    const service = new CheckedService(script, HEAP);
    service.follow(60, 480, 60);
    expect(findingsOf(service, 480)).toEqual(expected);
    expect(
      eventsOf(service.detectChanges(480)).filter((event) => event.startsWith("leak")).length,
    ).toBeLessThan(2);
  });

  it.each([
    { type: HEAP, verdict: "unchanged", says: /^No sign of a new leak/u },
    { type: JAVA_HEAP, verdict: "unclear", says: /^Cannot tell.*PYROSCOPE_UPLOAD_INTERVAL/u },
    { type: "memory:live:count:objects:count", verdict: "unclear", says: /^Cannot tell/u },
    { type: "memory:old_bytes:bytes:space:bytes", verdict: "unclear", says: /^Cannot tell.*gc-roots/u },
  ])("that is flat in $type is $verdict", ({ type, verdict, says }) => {
    const service = new CheckedService((minute) => heap(minute < 100 ? "1" : "2", 0), type);
    service.follow(60, 180, 60);
    const { finding } = service.detectChanges(180).report.services[0]!.releases[0]!;
    expect(finding).toMatchObject({ verdict, summary: expect.stringMatching(says) });
  });

  it("from Java's agent is no longer reported once its growth has stopped", () => {
    const script: Script = (minute) =>
      minute < 200 ? heap(minute < 100 ? "1" : "2", minute - 100) : heap("3", 0);
    const service = new CheckedService(script, JAVA_HEAP);
    service.follow(60, 480, 60);
    expect(findingsOf(service, 480)).toEqual(["main.remember by 2 until 200"]);
  });

  it("from Java's agent is checked only on request, because it grows with the load", () => {
    expect(kindOf(JAVA_HEAP)).toBeUndefined();
  });
});

describe("checks", () => {
  const releaseChecks = ({ log }: CheckedService): number[] =>
    log.flatMap(({ check }) => (check.type === "release" ? minuteOf(check.b.end) : []));

  it("refine a release a few times, and scan each profile about twice", () => {
    const service = new CheckedService(SLOW_RELEASE);
    service.follow(10, 300, 10);
    expect(releaseChecks(service)).toEqual([110, 120, 160]);
    const scanned = service.log.map(({ check }) =>
      check.type === "scan" ? check.side.end - check.side.start : 0,
    );
    expect(scanned.reduce((sum, ms) => sum + ms) / MINUTE_MS / 300).toBeLessThan(2.3);
  });

  it.each([
    { version: "", minute: 400, dueCount: 1 },
    { version: "1", minute: 400, dueCount: 0 },
    { version: "1", minute: 480, dueCount: 1 },
  ])("may wait longer with a scan if there are versions: %j", ({ version, minute, dueCount }) => {
    const service = new CheckedService(phases([0, version, USUAL]));
    service.refresh(360);
    expect(service.detectChanges(minute, 1, { versionedScanIntervalMs: 120 * MINUTE_MS }).due).toHaveLength(
      dueCount,
    );
  });

  it("run again when profiles arrive late", () => {
    const whole: Script = (minute, pod) =>
      (pod === 0 ? phases([0, "1", USUAL], [100, "2", USUAL]) : SLOW_RELEASE)(minute, pod);
    const service = new CheckedService((minute, pod) => (pod === 0 ? whole(minute, pod) : undefined));
    expect(eventsOf(service.refresh(200))).toEqual([]);
    service.fleet = scriptedFleet(whole);
    expect(eventsOf(service.refresh(200))).toEqual(["slower by 2"]);
  });

  it("evaluate an earlier time from the profiles up to that time, and keep the later result", () => {
    const service = new CheckedService(phases([0, "1", USUAL], [100, "2", SLOW], [200, "1", USUAL]));
    const latest = service.refresh(300).report;
    expect(service.detectChanges(115).report.services[0]?.releases[0]?.finding).toBeUndefined();
    const earlier = service.refresh(115);
    expect([sidesOf(earlier), eventsOf(earlier)]).toEqual(["1: 40-100, 2: 100-115", ["slower by 2"]]);
    expect(service.detectChanges(300).report).toEqual(latest);
  });

  it("are shared by queries of any length", () => {
    fc.assert(
      fc.property(fc.integer({ min: 70, max: 250 }), fc.constantFrom(2, 4, 10, 30), (minute, stepMinutes) => {
        const service = new CheckedService(phases([0, "1", USUAL], [minute, "2", SLOW]));
        const { finding } = service.refresh(330).report.services[0]!.releases[0]!;
        expect(service.refresh(330, stepMinutes).report.services[0]?.releases[0]?.finding).toEqual(finding);
        expect(releaseChecks(service)).toHaveLength(1);
      }),
      { numRuns: 6 },
    );
  });
});

it("does not continue a scan that read incomplete data", () => {
  const service = new CheckedService(() => ({ costs: { work: 1e9 } }));
  service.refresh(60);
  expect(service.detectChanges(120).due).toMatchObject([{ check: { type: "scan" } }]);
  service.spoilScans();
  expect(service.detectChanges(120).due).toEqual([]);
});
