import { coverageOf, measureUsage } from "@hearth/analysis";
import { MINUTE_MS } from "@hearth/runtime/time-units";
import { describe, expect, it } from "@jest/globals";

import type { DetectedChanges } from "./index.ts";
import { CheckedService, scriptedFleet } from "../test/checked-service.ts";

const USUAL = { parse: 3e9, price: 1e9, rank: 2e9, render: 4e9 };
const SLOW = { ...USUAL, price: 6e9 };
const RUNS_PER_VERSION = 12;
const HOURLY = { every: 60, minutes: 5 };

/** Each run has a new pod, and each version has the next of `costs`. */
function job({ every, minutes }: typeof HOURLY, costs: readonly (typeof USUAL)[]): CheckedService {
  const fleet = scriptedFleet((minute) => {
    const run = Math.floor(minute / every);
    const version = Math.min(costs.length, 1 + Math.floor(run / RUNS_PER_VERSION));
    if (minute % every >= minutes) return undefined;
    return { version: String(version), labels: { pod: `run-${run}` }, costs: costs[version - 1]! };
  }, 1);
  return new CheckedService(fleet);
}

const findingIn = ({ report }: DetectedChanges) => report.services[0]!.releases.at(-1)?.finding;

describe("a scheduled job", () => {
  it.each([
    { ...HOURLY, step: 4 },
    { every: 15, minutes: 1, step: 1 },
    { every: 60, minutes: 1, step: 4 },
    { every: 360, minutes: 3, step: 30 },
    { every: 1440, minutes: 7, step: 120 },
  ])("is evaluated if it runs for $minutes of every $every minutes", ({ step, ...schedule }) => {
    const [slow, harmless] = [SLOW, USUAL].map((costs) =>
      findingIn(job(schedule, [USUAL, costs]).refresh(24 * schedule.every, step)),
    );
    expect(slow).toMatchObject({ verdict: "slower", causes: [{ functionName: "main.price" }] });
    expect(harmless).toMatchObject({ verdict: "unchanged" });
  });

  it("waits for ten profiled minutes", () => {
    const detection = job({ every: 60, minutes: 2 }, [USUAL, SLOW]).refresh(15 * 60, 10);
    expect(findingIn(detection)).toMatchObject({ verdict: "too_early" });
  });

  it("keeps its regression while the old version leaves the view, and until it is fixed", () => {
    const service = job(HOURLY, [USUAL, SLOW, USUAL]);
    expect(findingIn(service.follow(720, 1000, 30))).toMatchObject({ verdict: "slower" });
    service.follow(1000, 1400, 30);
    expect(service.findings(1400)).toMatchObject([{ endMs: 0 }]);
    service.follow(1400, 1600, 30);
    expect(service.findings(1600).filter(({ endMs }) => endMs === 0)).toEqual([]);
  });

  it("is not taken for gone between two runs", () => {
    const service = job({ every: 120, minutes: 15 }, [USUAL, SLOW]);
    service.refresh(1555);
    expect(service.findings(1559)).toMatchObject([{ endMs: 0 }]);
  });

  it("covers only the time of its runs, even in long steps", () => {
    const timesMs = [0, 1, 2, 600, 601, 602].map((minute) => minute * MINUTE_MS);
    const grid = { startMs: 0, stepMs: 30 * MINUTE_MS, stepCount: 24 };
    const usage = measureUsage([{ timesMs, totals: timesMs.map(() => 1) }], grid, MINUTE_MS);
    expect(coverageOf(usage, grid).coveredMs).toBe(6 * MINUTE_MS);
  });
});
