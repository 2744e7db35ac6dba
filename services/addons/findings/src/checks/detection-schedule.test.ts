import { MINUTE_MS } from "@hearth/runtime/time-units";
import { describe, expect, it } from "@jest/globals";

import { dueServices, type LastDetection } from "./detection-schedule.ts";

const START_MS = 1_772_445_600_000;

/** Refreshes every five minutes, and returns the minutes at which the service is examined. */
function detectionMinutes(
  serviceName: string,
  {
    minutes,
    maxAgeMs,
    releaseMinute = Infinity,
  }: { minutes: number; maxAgeMs: number; releaseMinute?: number },
): number[] {
  const examined = [];
  let last: LastDetection | undefined;
  for (let minute = 0; minute <= minutes; minute += 5) {
    const nowMs = START_MS + minute * MINUTE_MS;
    const [versions, releaseMs] =
      minute < releaseMinute ? ["1", 0] : ["2", START_MS + releaseMinute * MINUTE_MS];
    if (dueServices([{ serviceName, versions, last }], { nowMs, maxAgeMs }).length === 0) continue;
    last = { reviewedMs: nowMs, versions, releaseMs };
    examined.push(minute);
  }
  return examined;
}

describe("dueServices", () => {
  it("examines steady services at once, and then once per period, at different times", () => {
    const firstTurns = Array.from({ length: 100 }, (_, i) => {
      const [first, turn = 0, ...later] = detectionMinutes(`service-${i}`, {
        minutes: 180,
        maxAgeMs: 60 * MINUTE_MS,
      });
      expect([first, ...later]).toEqual([0, turn + 60, turn + 120]);
      return turn;
    });
    expect(new Set(firstTurns).size).toBe(12);
  });

  it("examines a release in the next refresh, and whenever its comparison has grown", () => {
    const minutes = detectionMinutes("shop", { minutes: 600, maxAgeMs: 2 ** 50, releaseMinute: 99 });
    expect(minutes).toEqual([0, 100, 105, 110, 115, 125, 145, 165, 225, 345]);
  });

  it("gives a service with a regression twice as many turns", () => {
    const last = { reviewedMs: START_MS - 60 * MINUTE_MS, versions: "1", releaseMs: 0 };
    const dueCount = (hasRegression: boolean): number =>
      dueServices(
        Array.from({ length: 100 }, (_, i) => ({
          serviceName: `service-${i}`,
          versions: "1",
          last: { ...last, hasRegression },
        })),
        { nowMs: START_MS, maxAgeMs: 120 * MINUTE_MS },
      ).length;
    expect(dueCount(true)).toBe(100);
    expect(dueCount(false)).toBeLessThan(65);
  });

  it("puts news before turns, and long waits before short ones", () => {
    const service = (serviceName: string, versions: string, waitedMinutes: number) => ({
      serviceName,
      versions,
      last: { reviewedMs: START_MS - waitedMinutes * MINUTE_MS, versions: "1", releaseMs: 0 },
    });
    const services = [
      service("short", "1", 61),
      service("long", "1", 90),
      service("news", "2", 0),
      service("fresh", "1", 0),
    ];
    const planned = dueServices(services, { nowMs: START_MS, maxAgeMs: 60 * MINUTE_MS });
    expect(planned.map(({ serviceName }) => serviceName)).toEqual(["news", "long", "short"]);
  });
});

it.each([
  [1_999, 0],
  [2_000, 1],
])("examines a service early once its incomplete check is due: at %i", (nowMs, count) => {
  const last = { reviewedMs: 1_000, versions: "", releaseMs: 0, repeatMs: 2_000 };
  const services = [{ serviceName: "shop", versions: "", last }];
  expect(dueServices(services, { nowMs, maxAgeMs: 1e12 })).toHaveLength(count);
});
