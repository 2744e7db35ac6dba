import { MINUTE_MS } from "@hearth/runtime/time-units";
import type { RowSketch } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";

import { EXACT } from "../long-ranges/fleet.ts";
import { every } from "./fleet.ts";
import { ORIGIN_MS, outliers, pointsOf, requestOf, STAGES, sum, worldOf } from "./views.ts";

const WALL = "wall:wall:nanoseconds:wall:nanoseconds";
const RANGE = { startMs: ORIGIN_MS, endMs: ORIGIN_MS + 60 * MINUTE_MS };

/** Returns an hour of wall time, given the idle and the waiting threads of each minute. */
function rowsOf(threadsAt: (minute: number) => { idle: number; waiting: number }): RowSketch[] {
  return every(15, 0, 3600).map((second) => {
    const { idle, waiting } = threadsAt(second / 60);
    return {
      id: second,
      timeMs: ORIGIN_MS + 1000 * second,
      labels: { __profile_type__: WALL, service_name: "shop", pod: "a" },
      idle: idle * 15e9,
      samples: [
        ["main.worker;runtime.chanrecv1", BigInt(idle * 15e9)],
        ["main.worker;main.askStock;runtime.chanrecv1", BigInt(waiting * 15e9)],
      ],
    };
  });
}

describe("idle threads", () => {
  it.each(Object.keys(STAGES) as (keyof typeof STAGES)[])(
    "are only in others' views of %s",
    async (stage) => {
      const world = await worldOf(
        rowsOf(() => ({ idle: 18, waiting: 2 })),
        stage,
      );
      const { analysis } = world;
      const exact = { headers: EXACT };
      const request = requestOf(WALL, RANGE);
      const { profileTypes, labels } = await analysis.getLabelTotals(request);
      const compared = await analysis.compareProfiles({ ...request, a: request, b: request }, exact);
      const history = await analysis.getFunctionHistory(
        { ...request, functionNames: ["main.worker"] },
        exact,
      );
      const { services } = await analysis.listChanges({ ...request, skipChecks: true });
      const own = {
        chart: sum(await pointsOf(world, WALL, RANGE, { stepCount: 10, isOwn: true })),
        "function's chart": history.functions[0]!.total,
        headline: 3600 * profileTypes[0]!.level,
        "list of pods": labels.find(({ name }) => name === "pod")!.values[0]!.total,
        "flame graph": (await analysis.analyzeProfile(request, exact)).total,
        "list of services": 3600 * services[0]!.level,
        functions: 3600 * (await analysis.listTopFunctions(request, exact)).totalAmount,
        "side A": 3600 * compared.a!.level,
        "side B": compared.b!.total,
      };
      const others = {
        "Grafana's chart": sum(await pointsOf(world, WALL, RANGE, { stepCount: 10 })),
        rule: (await analysis.getGroupTotals(request)).groups[0]!.total,
        "on request": (await analysis.analyzeProfile({ ...request, filter: { includeIdle: true } })).total,
      };
      expect([...outliers(own, 2 * 3600e9), ...outliers(others, 20 * 3600e9)]).toEqual([]);
    },
  );

  it("don't hide a wait while their pool shrinks", async () => {
    const rows = rowsOf((minute) => ({
      idle: 40 - Math.floor(minute / 2),
      waiting: minute >= 30 && minute < 36 ? 2 : 0.25,
    }));
    const { analysis } = await worldOf(rows, "segments");
    const { b, difference } = await analysis.explainPeak(requestOf(WALL, RANGE));
    expect([b!.startMs, b!.endMs].map((ms) => (ms - ORIGIN_MS) / MINUTE_MS)).toEqual([30, 36]);
    expect(difference).toMatchObject({ a: 0.25e9, b: 2e9, hotspot: { functionName: "main.askStock" } });
  });
});
