import { expect, it } from "@jest/globals";

import { checkViews, type Measure } from "./measure.ts";
import { parseReadings, truthOf } from "./truth.ts";

const PERIOD = { fromMs: 1000, toMs: 3000 };
const CPU: Measure = { profileType: "process_cpu:cpu", isLevel: false, quantity: "cpuNanos" };

const lines = [0, 1, 2, 3].flatMap((second) =>
  [7, 8].map((pid) =>
    JSON.stringify({
      pid,
      unixMs: 1000 * second,
      cpuNanos: 50 * second,
      runnableNanos: 100 * second,
      heldBytes: second,
    }),
  ),
);
const readings = parseReadings(["Profiling started", ...lines].join("\n"));

it("adds up the mean levels of all processes", () => {
  expect(truthOf(readings, "heldBytes", PERIOD)).toBe(4);
});

it.each<{ name: string; values: number[]; isMet: boolean } & Partial<Measure>>([
  { name: "accepts points within a fifth", values: [81, 119], isMet: true },
  { name: "rejects one low point", values: [100, 79], isMet: false },
  { name: "rejects one high point", values: [100, 121], isMet: false },
  { name: "rejects a gap", values: [100, NaN], isMet: false },
  { name: "rejects an empty chart", values: [], isMet: false },
  { name: "rejects a quantity that was not printed", values: [100], quantity: "waits", isMet: false },
  { name: "allows for noise", values: [70, 130], pointTolerance: 0.4, isMet: true },
  { name: "rejects a bias despite noise", values: [130, 130], pointTolerance: 0.4, isMet: false },
  { name: "allows for waiting", values: [100, 230], atMost: "runnableNanos", isMet: true },
  { name: "allows for no more than the waiting", values: [250], atMost: "runnableNanos", isMet: false },
])("a calibration $name", ({ name, values, isMet, ...overrides }) => {
  const points = values.map((value) => ({ ...PERIOD, value }));
  expect(checkViews({ ...CPU, ...overrides }, [{ name, points }], readings).isMet).toBe(isMet);
});

// The usage is 100 per second, except for 700 in the third second. The first profile spans four
// seconds, so a chart shows 250 for each of them.
const burst = Array.from({ length: 21 }, (_, i) => {
  const seconds = i / 2;
  const burstSeconds = Math.min(1, Math.max(0, seconds - 2));
  return { pid: 7, unixMs: 1000 * seconds, cpuNanos: 100 * seconds + 600 * burstSeconds };
});

it.each([
  { name: "accepts a burst that is spread over its profile", changes: {}, isMet: true },
  { name: "rejects more than a profile can hold", changes: { 0: 310 }, isMet: false },
  { name: "rejects a burst that is spread too far", changes: { 7: 250 }, isMet: false },
  { name: "rejects a point below every profile", changes: { 3: 79 }, isMet: false },
  { name: "rejects a gap next to a burst", changes: { 1: NaN }, isMet: false },
  { name: "rejects a burst that is counted twice", changes: { 4: 290, 5: 290 }, isMet: false },
])("a calibration $name", ({ changes, isMet }) => {
  const values = Object.assign([250, 250, 250, 250, 100, 100, 100, 100, 100, 100], changes);
  const points = values.map((value, i) => ({ fromMs: 1000 * i, toMs: 1000 * (i + 1), value }));
  expect(checkViews({ ...CPU, profileMs: 4000 }, [{ name: "chart", points }], burst).isMet).toBe(isMet);
});
