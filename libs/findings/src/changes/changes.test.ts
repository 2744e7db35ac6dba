import { measureUsage, coverageOf, NO_PROFILES } from "@hearth/analysis";
import { median } from "@hearth/analysis/statistics";
import { MINUTE_MS } from "@hearth/runtime/time-units";
import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";

import {
  during,
  GRID,
  HEAP,
  report,
  ROLLOUT,
  SCENARIOS,
  simulate,
  summarize,
} from "../../test/simulated-service.ts";

describe("reportChanges", () => {
  it.each(SCENARIOS)("classifies %s as %j", (_, expected, sketch) => {
    expect(summarize(report(simulate(sketch)))).toBe(expected);
  });

  it.each([
    ["a job every 90 minutes", true, (minute: number) => during(40, 50, 2)(minute % 90)],
    ["a single spike", false, during(300, 310, 3)],
    ["steady load", false, () => 1],
  ])("says whether %s means recurring spikes: %p", (_, expected, level) => {
    expect(report(simulate({ level })).services[0]?.hasRecurringSpikes).toBe(expected);
  });

  it("measures a rollout from the old level to the new one, whatever the period", () => {
    const usages = simulate({ ...ROLLOUT, noise: 0.01 });
    const events = report(usages).services[0]?.events;
    expect(events).toMatchObject([
      { totalChange: expect.closeTo(0.5, 1), coincidingRelease: { previousVersion: "1" } },
    ]);
    expect(report(usages, { periodSteps: 60, serviceName: "shop" }).services[0]?.events).toEqual(events);
  });

  it("reports neither the fleet's movement nor a service that stays steady", () => {
    const level = during(180, 360, 0.7);
    const result = report([
      ...[1, 2, 3, 4, 5].flatMap((seed) => simulate({ name: `usual-${seed}`, level }, seed)),
      ...simulate({ name: "steady" }, 6),
      ...simulate({ name: "slow", level: (minute) => level(minute) * during(280, 360, 1.4)(minute) }, 7),
    ]);
    expect([summarize(result), result.services[0]?.serviceName]).toEqual(["up", "slow"]);
    expect(result.fleetChange).toBeCloseTo(-0.3, 1);
  });

  it("does not compare with a period that is nearly empty", () => {
    const [service] = report(simulate({ level: during(0, 171, 0) })).services;
    expect([service?.periodChange, service?.previousPoints[0]]).toEqual([undefined, NO_PROFILES]);
  });

  it("knows the level from the first profile on", () => {
    const usage = measureUsage([{ timesMs: [359.9 * MINUTE_MS], totals: [20] }], GRID, 10_000);
    expect(report([{ ...usage, labels: {} }]).services).toMatchObject([{ level: 2, events: [] }]);
  });

  it("reports a gauge per instance, so more instances are no change", () => {
    const usages = simulate({ noise: 0, unit: 1, level: (minute, pod) => Number(pod === 0 || minute > 250) });
    expect(report(usages, { profileTypeId: HEAP }).services).toMatchObject([
      { level: expect.closeTo(30), events: [] },
    ]);
  });
});

describe("median", () => {
  it("equals the middle of the sorted values", () => {
    fc.assert(
      fc.property(fc.array(fc.nat(99), { minLength: 1, maxLength: 1500, size: "max" }), (values) => {
        const sorted = values.toSorted((a, b) => a - b);
        expect(median([NaN, ...values])).toBe(
          (sorted[(sorted.length - 1) >> 1]! + sorted[sorted.length >> 1]!) / 2,
        );
      }),
    );
  });
});

describe("usage", () => {
  it("is flat even if the interval does not divide the step", () => {
    const [service] = report(simulate({ podCount: 1, noise: 0, unit: 1, intervalMs: 100_000 })).services;
    expect(new Set(service?.points.slice(0, -2))).toEqual(new Set([1]));
  });

  it("leaves a gap out of the interval and the covered time", () => {
    const timesMs = [0, 1, 2, 100, 101].map((minute) => minute * MINUTE_MS);
    const usage = measureUsage([{ timesMs, totals: [1, 1, 1, 1, 1] }], GRID);
    expect([usage.intervalMs, coverageOf(usage, GRID).coveredMs]).toEqual([MINUTE_MS, 5 * MINUTE_MS]);
  });
});
