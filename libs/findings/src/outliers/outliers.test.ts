import { seededRandom } from "@hearth/runtime";
import { MINUTE_MS } from "@hearth/runtime/time-units";
import { describe, expect, it } from "@jest/globals";

import { findOutliers, type Outlier } from "../index.ts";
import { CPU, HEAP } from "../../test/simulated-service.ts";

const GRID = { startMs: 0, stepMs: MINUTE_MS, stepCount: 60 };
const SEEDS = [1, 2, 3, 4, 5];

/** Returns a pod's level as a multiple of its own size, or NaN while it does not run. */
type Script = (minute: number, pod: number) => number;

/** The pods use 0.15 to 0.45 cores, or hold 50 to 150 MB, and each level is off by up to 15%. */
function outliersOf(type: string, script: Script, { podCount = 3, seed = 1 } = {}): Outlier[] {
  const random = seededRandom(seed);
  const instances = Array.from({ length: podCount }, (_, pod) => {
    const size = (type === CPU ? 0.15e9 : 50e6) * (1 + 2 * random.next());
    const levels = Array.from(
      { length: GRID.stepCount },
      (_, minute) => size * script(minute, pod) * (0.85 + 0.3 * random.next()),
    );
    return { labels: { service_name: "api", __profile_type__: type, pod: `pod-${pod}` }, levels };
  });
  return findOutliers(instances, GRID);
}

function onePod(levelAt: (minute: number) => number): Script {
  return (minute, pod) => (pod === 0 ? levelAt(minute) : 1);
}

const spike = (minute: number): number => (minute >= 30 && minute < 33 ? 5 : 1);

describe.each([3, 12, 100])("among %d pods of different sizes", (podCount) => {
  const namesOf = (type: string, script: Script): string[] =>
    SEEDS.flatMap((seed) => outliersOf(type, script, { podCount, seed }).map(({ instance }) => instance));

  it.each<[string, string, Script]>([
    ["a spike of three minutes", CPU, onePod(spike)],
    ["a spike under rising load", CPU, (minute, pod) => onePod(spike)(minute, pod) * (1 + minute / 60)],
    ["a spike after a warm-up", CPU, onePod((minute) => (minute < 5 ? 8 : spike(minute)))],
    ["a rise that lasts", CPU, onePod((minute) => (minute >= 15 ? 5 : 1))],
    ["a leak", HEAP, onePod((minute) => 1 + Math.max(0, minute - 35) / 5)],
    ["a leak from the start", HEAP, onePod((minute) => 1 + minute / 5)],
    ["a leak that kills its pod", HEAP, onePod((minute) => (minute < 15 ? 1 + minute : NaN))],
    ["a leak with restarts", HEAP, onePod((minute) => 1 + (minute % 25) / 3)],
  ])("%s is an outlier", (_, type, script) => {
    expect(namesOf(type, script)).toEqual(SEEDS.map(() => "pod-0"));
  });

  it.each<[string, string, Script]>([
    ["a pod that is always large", CPU, onePod(() => 5)],
    ["a spike of all pods", CPU, spike],
    ["a task that each pod runs in turn", CPU, (minute, pod) => spike(minute + ((7 * pod) % 25))],
    ["a recurring task of one pod", CPU, onePod((minute) => (minute % 15 > 11 ? 5 : 1))],
    ["a warm-up", CPU, onePod((minute) => (minute < 30 ? NaN : spike(minute)))],
    ["a restart", CPU, onePod((minute) => (minute === 29 ? NaN : spike(minute)))],
    ["a stalled pod", CPU, onePod((minute) => (minute > 30 ? 0.01 : 1))],
    ["a leak in all pods", HEAP, (minute) => 1 + minute / 5],
    [
      "a heap that fills once",
      HEAP,
      onePod((minute) => (minute < 20 ? NaN : Math.min(1, (minute - 19) / 15))),
    ],
    ["a short peak of the heap", HEAP, onePod(spike)],
  ])("%s is no outlier", (_, type, script) => {
    expect(namesOf(type, script)).toEqual([]);
  });
});

it("gives the time of a spike", () => {
  expect(outliersOf(CPU, onePod(spike))).toMatchObject([{ startMs: 30 * MINUTE_MS, endMs: 33 * MINUTE_MS }]);
});
