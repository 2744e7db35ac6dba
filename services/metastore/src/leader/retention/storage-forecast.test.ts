import { kindOfLevel } from "@hearth/block";
import { expect, it } from "@jest/globals";
import { atOnce, seededRandom } from "@hearth/runtime";
import { DAY_MS, HOUR_MS } from "@hearth/runtime/time-units";

import { forecastStorage } from "./storage-forecast.ts";
import { block, dataset, START_MS, ulidAt } from "../../../test/support/blocks.ts";
import { DeletingState } from "../../../test/support/deleting-state.ts";

const DAY_BYTES = 24e6;

/** Each case has two tenants that grow alike, and a disk with room for 100 days of one. */
it.each<{ name: string; hours?: number; periods?: number[]; sizes?: number[]; want: number[] }>([
  { name: "no retention", want: [2, 50] },
  { name: "half a day of history", hours: 12, want: [2, 50] },
  { name: "too little history", hours: 2, want: [0, Infinity] },
  { name: "a period for one tenant", periods: [30, 0], want: [2, 80] },
  { name: "a size that one tenant has reached", sizes: [0, 5], want: [2, 100] },
  { name: "retention that fits the disk", periods: [30, 0], sizes: [0, 80], want: [2, Infinity] },
  { name: "retention that does not fit", periods: [90, 90], want: [2, 50] },
])("forecasts the storage with $name, and ignores segments", ({ hours = 240, periods, sizes, want }) => {
  const run = new DeletingState();
  const random = seededRandom(1);
  const add = (tenant: string, level: number): void => {
    const datasets = [dataset({ tenant, minTimeMs: START_MS - hours * HOUR_MS, maxTimeMs: START_MS - 1 })];
    const fields = {
      tenant: level > 0 ? tenant : "",
      kind: kindOfLevel(level),
      datasets,
      sizeBytes: (hours / 24) * DAY_BYTES,
    };
    run.register(block(ulidAt(START_MS, random), fields));
  };
  for (const tenant of ["0", "1"]) for (const level of [0, 3]) add(tenant, level);
  const retention = {
    retentionMsOf: (tenant: string) => (periods?.[Number(tenant)] ?? 0) * DAY_MS,
    retentionBytesOf: (tenant: string) => (sizes?.[Number(tenant)] ?? 0) * DAY_BYTES,
    graceMs: 0,
  };
  const present = { nowMs: START_MS, freeBytes: 100 * DAY_BYTES };
  const { bytesPerDay, fullInDays } = atOnce(forecastStorage(run.state.index, retention, present));
  expect([bytesPerDay / DAY_BYTES, fullInDays]).toEqual(want.map((value) => expect.closeTo(value)));
});
