import { type LabeledUsage, measureUsage } from "@hearth/analysis";
import { seededRandom } from "@hearth/runtime";
import { MINUTE_MS } from "@hearth/runtime/time-units";
import { describe, expect, it } from "@jest/globals";

import { CPU, GRID, HEAP, report } from "../../test/simulated-service.ts";
import { NO_SAMPLES } from "../index.ts";
import { oneTypePerIncident } from "./incidents.ts";

const LOCKS = "mutex:delay:nanoseconds:contentions:count";
const WALL = "wall:wall:nanoseconds:wall:nanoseconds";
const ALLOCATIONS = "memory:alloc_space:bytes:space:bytes";
const GOROUTINES = "goroutine:goroutine:count:goroutine:count";

/** Each type has a short name, and the usual level of a pod. */
const TYPES = new Map([
  [CPU, { name: "cpu", level: 0.2e9 }],
  [LOCKS, { name: "locks", level: 0.01e9 }],
  [WALL, { name: "wall", level: 0.3e9 }],
  [ALLOCATIONS, { name: "allocations", level: 5e6 }],
  [HEAP, { name: "heap", level: 50e6 }],
  [GOROUTINES, { name: "goroutines", level: 100 }],
]);

/** Returns a pod's level as a multiple of the usual one, or 0 while it sends no profiles. */
type Script = (minute: number, pod: number) => number;
type Scripts = Readonly<Record<string, Script>>;

/** There is a profile every 15 seconds, which is off by up to 10%. */
function usageOf(type: string, script: (minute: number) => number, seed: number, lastMinute: number) {
  const random = seededRandom(seed);
  const scale = TYPES.get(type)!.level * (type === HEAP || type === GOROUTINES ? 1 : 15);
  const minutes = Array.from({ length: 4 * lastMinute }, (_, i) => i / 4).filter(
    (minute) => script(minute) > 0,
  );
  const totals = minutes.map((minute) => scale * script(minute) * (0.9 + 0.2 * random.next()));
  return measureUsage([{ timesMs: minutes.map((minute) => minute * MINUTE_MS), totals }], GRID, 15_000);
}

function podsOf(scripts: Scripts, { podCount = 3, lastMinute = 360 } = {}): LabeledUsage[] {
  return Object.entries({ [CPU]: () => 1, ...scripts })
    .flatMap(([type, script]: [string, Script]) =>
      Array.from({ length: podCount }, (_, pod) => ({
        labels: { service_name: "api", __profile_type__: type, pod: `${pod}` },
        ...usageOf(type, (minute) => script(minute, pod), pod + 1, lastMinute),
      })),
    )
    .filter(({ profileCount }) => profileCount > 0);
}

/** Each pod runs version 1 until its minute, and version 2 from then on. */
function released(scripts: Scripts, minuteOf: (pod: number) => number): LabeledUsage[] {
  return ["1", "2"].flatMap((version) => {
    const own = Object.entries({ [CPU]: () => 1, ...scripts }).map(([type, script]: [string, Script]) => [
      type,
      (minute: number, pod: number) =>
        minute < minuteOf(pod) === (version === "1") ? script(minute, pod) : 0,
    ]);
    return podsOf(Object.fromEntries(own) as Scripts).map((usage) => ({
      ...usage,
      labels: { ...usage.labels, version },
    }));
  });
}

function eventsOf(instances: readonly LabeledUsage[], endpoints: readonly LabeledUsage[] = []) {
  return report(instances, { places: { grid: GRID, instances, endpoints } }).services.flatMap(
    ({ profileTypeId, events }) => events.map((event) => ({ ...event, profileTypeId })),
  );
}

/** Writes each event as its type, its place, its factor to one digit, and whether it is over. */
function summarize(events: ReturnType<typeof eventsOf>): string {
  return events
    .map(({ profileTypeId, place, before, after, isOver }) => {
      const factor = before.level > 0 ? `${Number((after.level / before.level).toPrecision(1))}x` : "from 0";
      const where = place ? `${place.type} ${place.values.toSorted().join("+")}` : "all";
      return `${TYPES.get(profileTypeId)!.name} ${where} ${factor}${isOver ? " over" : ""}`;
    })
    .join(", ");
}

const during =
  (start: number, end: number, factor: number) =>
  (minute: number): number =>
    minute >= start && minute < end ? factor : 1;
const growing =
  (start: number, perMinute: number) =>
  (minute: number): number =>
    1 + Math.max(0, minute - start) * perMinute;
const firstPod =
  (levelAt: (minute: number) => number): Script =>
  (minute, pod) =>
    pod === 0 ? levelAt(minute) : 1;
const warmUpAt = (start: number, minute: number): number => 1 + 4 * Math.exp((start - minute) / 2);
const hourlyJob = (minute: number): number => during(10, 16, 3)(minute % 60);

describe.each([3, 15])("among %d pods", (podCount) => {
  const found = (scripts: Scripts): string => summarize(eventsOf(podsOf(scripts, { podCount })));

  it.each<[string, string, Scripts]>([
    ["a spike of all pods that goes on", "cpu all 4x", { [CPU]: during(350, 360, 4) }],
    ["a step three minutes ago", "cpu all 2x", { [CPU]: during(357, 360, 2) }],
    ["a spike of one pod", "cpu instance 0 5x over", { [CPU]: firstPod(during(300, 303, 5)) }],
    ["a lasting rise of one pod", "cpu instance 0 3x", { [CPU]: firstPod(during(200, 360, 3)) }],
    [
      "a spike of two pods",
      "cpu instance 0+1 4x over",
      { [CPU]: (minute, pod) => (pod < 2 ? during(300, 310, 4)(minute) : 1) },
    ],
    [
      "a spike of one pod under rising load",
      "cpu instance 0 5x over",
      { [CPU]: (minute, pod) => firstPod(during(300, 305, 5))(minute, pod) * (1 + minute / 720) },
    ],
    [
      "a new pod that is costly from its start",
      "cpu new instance 0 5x",
      { [CPU]: firstPod((minute) => (minute < 320 ? 0 : 5)) },
    ],
    [
      "a costly new pod that ran for six minutes",
      "cpu new instance 0 3x over",
      { [CPU]: firstPod((minute) => (minute >= 340 && minute < 346 ? 3 : 0)) },
    ],
    [
      "a costly new pod that has run for five minutes",
      "cpu new instance 0 3x",
      { [CPU]: firstPod((minute) => (minute >= 355 ? 3 : 0)) },
    ],
    [
      "a spike that leaves a lasting rise",
      "cpu all 2x, cpu all 10x over",
      { [CPU]: (minute) => (minute < 340 ? 1 : minute < 344 ? 12 : 2) },
    ],
    [
      "a spike between the runs of a job",
      "cpu all 3x over",
      { [CPU]: (minute) => hourlyJob(minute) * during(285, 291, 3)(minute) },
    ],
    [
      "a spike that follows a small bump",
      "cpu all 5x over",
      { [CPU]: (minute) => during(296, 306, 1.2)(minute) * during(300, 306, 4.2)(minute) },
    ],
    [
      "a ramp that a job interrupts",
      "cpu all 4x",
      { [CPU]: (minute) => growing(260, 0.036)(minute) * during(0, 4, 1.3)(minute % 20) },
    ],
    [
      "a ramp whose top looks like the run of a job",
      "cpu all 7x",
      { [CPU]: (minute) => growing(345, 0.43)(minute) + during(3, 13, 4)(minute % 60) - 1 },
    ],
    [
      "a rise of an hour, and a job that runs at both ends of the data",
      "cpu all 3x over",
      { [CPU]: (minute) => during(150, 210, 3)(minute) + during(0, 4, 3)((minute + 2) % 30) - 1 },
    ],
    [
      "a rise of one pod while all others restart",
      "cpu instance 0 5x over",
      { [CPU]: (minute, pod) => (pod === 0 ? during(300, 308, 5)(minute) : during(298, 299, 0)(minute)) },
    ],
    [
      "a costly new pod among pods that run a job",
      "cpu new instance 0 2x",
      {
        [CPU]: (minute, pod) =>
          pod === 0 && minute < 290 ? 0 : during(0, 3, 5)(minute % 15) + (pod === 0 ? 1.2 : 0),
      },
    ],
    [
      "a step that is far higher than the job that is due",
      "cpu all 6x",
      { [CPU]: (minute) => (minute >= 357 ? 6 : during(27, 31, 3)(((minute + 29) % 30) + 1)) },
    ],
    [
      "a step of one pod when another pod's job is due",
      "cpu instance 0 3x",
      {
        [CPU]: (minute, pod) =>
          pod === 1 ? during(10, 13, 3)(minute % 15) : firstPod(during(357, 360, 3))(minute, pod),
      },
    ],
    ["a leak in all pods", "heap all 10x", { [HEAP]: growing(300, 0.15) }],
    ["a slow leak in all pods", "heap all 3x", { [HEAP]: growing(160, 0.01) }],
    ["a leak in one pod", "heap instance 0 10x", { [HEAP]: firstPod(growing(300, 0.15)) }],
    ["a leak of goroutines", "goroutines all 7x", { [GOROUTINES]: growing(330, 0.2) }],
    [
      "a leak that kills its pod",
      "heap instance 0 6x over",
      Object.fromEntries(
        [CPU, HEAP].map((type) => [
          type,
          (minute: number, pod: number) => {
            if (pod > 0) return minute >= 330 && type === CPU ? podCount / (podCount - 1) : 1;
            return minute >= 330 ? 0 : type === HEAP ? growing(280, 0.1)(minute) : 1;
          },
        ]),
      ),
    ],
    ["more allocations", "allocations all 3x", { [ALLOCATIONS]: during(340, 360, 3) }],
    ["a lock on one pod", "locks instance 0 800x over", { [LOCKS]: firstPod(during(330, 340, 800)) }],
    [
      "a lock on one pod of a service that never waited",
      "locks instance 0 from 0 over",
      { [LOCKS]: (minute, pod) => (pod === 0 && minute >= 330 && minute < 340 ? 800 : 0) },
    ],
  ])("%s is listed as %j", (_, expected, scripts) => {
    expect(found(scripts)).toBe(expected);
  });

  it.each<[string, Scripts]>([
    ["a pod that was always larger", { [CPU]: firstPod(() => 5), [HEAP]: firstPod(() => 5) }],
    ["a job on all pods", { [CPU]: hourlyJob }],
    ["a job on one pod", { [CPU]: firstPod(hourlyJob) }],
    [
      "a task that each pod runs in turn",
      { [CPU]: (minute, pod) => during(0, 4, 4)((minute + 37 * pod) % 110) },
    ],
    [
      "a new pod that is still warming up",
      { [CPU]: firstPod((minute) => (minute < 355 ? 0 : warmUpAt(355, minute))) },
    ],
    ["a stalled pod that recovers", { [ALLOCATIONS]: firstPod(during(200, 300, 0.01)) }],
    [
      "the warm-up after a restart",
      { [CPU]: firstPod((minute) => (minute < 299 ? 1 : minute < 300 ? 0 : warmUpAt(300, minute))) },
    ],
    [
      "a rolling restart",
      {
        [CPU]: (minute, pod) => {
          const start = 300 + (12 * pod) / podCount;
          return minute < start - 1 ? 1 : minute < start ? 0 : warmUpAt(start, minute);
        },
      },
    ],
    [
      "scaling in",
      Object.fromEntries(
        [CPU, GOROUTINES].map((type): [string, Script] => [
          type,
          (minute, pod) => (minute < 300 ? 1 : pod < podCount / 3 ? 0 : 1.5),
        ]),
      ),
    ],
    ["the garbage in a heap", { [HEAP]: (minute, pod) => 1 + ((minute / 17 + pod / 7) % 1) }],
    [
      "a heap that fills once",
      Object.fromEntries(
        [CPU, HEAP].map((type) => [
          type,
          firstPod((minute) =>
            minute >= 299 && minute < 300
              ? 0
              : minute < 300 || type === CPU
                ? 1
                : Math.min(1, (minute - 298) / 20),
          ),
        ]),
      ),
    ],
    ["waiting that holds nobody up", { [LOCKS]: during(330, 360, 1 + 3 / podCount) }],
  ])("%s is no anomaly", (_, scripts) => {
    expect(found(scripts)).toBe("");
  });
});

describe("an anomaly", () => {
  it("keeps its start and its first level as time passes", () => {
    const seen = [230, 260, 310, 360].flatMap((lastMinute) =>
      eventsOf(podsOf({ [HEAP]: growing(210, 0.2) }, { lastMinute })),
    );
    expect(seen.map(({ type, timeMs }) => [type, Math.round(timeMs / MINUTE_MS / 5) * 5])).toEqual(
      Array.from({ length: 4 }, () => ["leak", 210]),
    );
    expect(seen.map(({ totalChange }) => Math.round(totalChange / 5) * 5)).toEqual([5, 10, 20, 30]);
  });

  it("starts after the slow growth that came before it", () => {
    const script = (minute: number): number =>
      1 + 0.01 * Math.max(0, Math.min(minute, 345) - 315) + 1.2 * Math.max(0, minute - 345);
    expect(eventsOf(podsOf({ [HEAP]: script })).map(({ timeMs }) => timeMs / MINUTE_MS)).toEqual([345]);
  });

  it("has the times of a spike, and the matcher of its place", () => {
    expect(eventsOf(podsOf({ [CPU]: firstPod(during(300, 305, 5)) }))).toMatchObject([
      { type: "spike", timeMs: 300 * MINUTE_MS, endMs: 305 * MINUTE_MS, matchers: ['pod="0"'] },
    ]);
  });

  it.each([
    ["goes on while a profile may be on its way", 357, 360, [{ isOver: false }]],
    ["ends when its sender stops", 335, 360, [{ isOver: true, endMs: 335 * MINUTE_MS }]],
    ["goes on in a range that ends in the future", 335, 335, [{ isOver: false }]],
    ["is not listed in a range after its sender has stopped", 170, 360, []],
  ])("%s", (_, lastMinute, nowMinute, expected) => {
    const pods = podsOf({ [CPU]: during(lastMinute - 10, 360, 4) }, { lastMinute });
    const { services } = report(pods, { nowMs: nowMinute * MINUTE_MS });
    expect(services[0]!.events).toMatchObject(expected);
  });

  it.each([
    ["a rise that began with it", 0, "2"],
    ["a rise that began ten minutes later", 10, undefined],
    ["a rise that began ten minutes earlier", -10, undefined],
  ])("mentions a release for %s: %d, %j", (_, delay, version) => {
    for (const scripts of [{ [CPU]: during(320 + delay, 360, 3) }, { [HEAP]: growing(320 + delay, 0.2) }]) {
      const [event] = eventsOf(released(scripts, () => 320));
      expect(event!.coincidingRelease?.version).toBe(version);
    }
  });

  it("has a baseline that ends before the first profile of its release", () => {
    const pods = released({ [CPU]: during(350, 360, 5) }, (pod) => (pod === 0 ? 349.5 : 350));
    expect(eventsOf(pods)).toMatchObject([{ before: { endMs: 349.5 * MINUTE_MS } }]);
  });

  it("is found five minutes into the life of a service", () => {
    const script: Script = (minute) => (minute < 350 ? 0 : during(356, 360, 4)(minute));
    expect(summarize(eventsOf(podsOf({ [CPU]: script })))).toBe("cpu all 4x");
  });

  it("is listed even if all services have it", () => {
    const usages = [1, 2, 3, 4, 5, 6].flatMap((i) =>
      podsOf({ [CPU]: during(350, 360, 3) }).map((usage) => ({
        ...usage,
        labels: { ...usage.labels, service_name: `api-${i}` },
      })),
    );
    expect(eventsOf(usages)).toHaveLength(6);
  });

  it("is placed in the endpoint that has it", () => {
    const search = (minute: number): number => 0.25 * during(340, 360, 5)(minute);
    const instances = podsOf({ [CPU]: (minute) => 0.75 + search(minute) });
    const labels = { service_name: "api", __profile_type__: CPU, endpoint: "/search" };
    const endpoints = [{ labels, ...usageOf(CPU, (minute) => 3 * search(minute), 1, 360) }];
    expect(summarize(eventsOf(instances, endpoints))).toBe("cpu endpoint /search 5x");
  });
});

describe("one incident that several types show", () => {
  const spike = during(340, 360, 4);

  it.each<[string, string, Scripts]>([
    ["work", CPU, { [CPU]: spike, [WALL]: during(340, 360, 3), [ALLOCATIONS]: during(340, 360, 9) }],
    ["a lock", LOCKS, { [LOCKS]: during(340, 360, 500), [WALL]: during(340, 360, 17), [GOROUTINES]: spike }],
    ["a wait for another service", WALL, { [CPU]: during(340, 360, 1.8), [WALL]: during(340, 360, 9) }],
    ["a leak", HEAP, { [HEAP]: growing(300, 0.2), [CPU]: growing(300, 0.02) }],
  ])("is one entry for %s", (_, profileTypeId, scripts) => {
    const otherProfileTypeIds = Object.keys(scripts).filter((id) => id !== profileTypeId);
    expect(eventsOf(podsOf(scripts))).toMatchObject([
      { profileTypeId, otherProfileTypeIds: expect.arrayContaining(otherProfileTypeIds) },
    ]);
  });

  it.each([
    [GOROUTINES, 2],
    [HEAP, 0.03],
  ])("is listed as %s if the heap has a verdict, and goroutines grow by %d a minute", (type, perMinute) => {
    const events = [
      ...eventsOf(podsOf({ [GOROUTINES]: growing(300, perMinute) })),
      ...eventsOf(podsOf({ [HEAP]: growing(300, 0.1) })).map((event) => ({
        ...event,
        finding: { ...NO_SAMPLES, verdict: "leak" as const },
      })),
    ];
    expect(oneTypePerIncident(events, MINUTE_MS, () => true)).toMatchObject([{ profileTypeId: type }]);
  });

  it.each([
    ["the same function", ["serve", "export"], 1],
    ["a function that it calls", ["serve", "export", "flush"], 1],
    ["another function of the same caller", ["serve", "log"], 2],
    ["all code alike", [], 2],
  ])("beside waiting in %s (%j) has %d entries", (_, path, count) => {
    const pods = podsOf({ [HEAP]: growing(340, 0.3), [LOCKS]: during(340, 360, 100) });
    const { services } = report(pods, {}, (type) => (type === HEAP ? ["serve", "export"] : path));
    expect(services.flatMap(({ events }) => events)).toHaveLength(count);
  });

  it("is not joined with one on another pod", () => {
    const scripts: Scripts = {
      [CPU]: firstPod(spike),
      [ALLOCATIONS]: (minute, pod) => (pod === 1 ? spike(minute) : 1),
    };
    expect(summarize(eventsOf(podsOf(scripts)))).toBe("cpu instance 0 4x, allocations instance 1 4x");
  });
});
