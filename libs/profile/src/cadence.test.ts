import { HOUR_MS } from "@hearth/runtime/time-units";
import { expect, it } from "@jest/globals";
import { latestInterval } from "./cadence.ts";

const apart = (count: number, distanceMs: number): number[] =>
  Array.from({ length: count }, (_, i) => i * distanceMs);

it.each([
  ["no profile", [], undefined],
  ["one burst", [0, 3, 6], undefined],
  ["two bursts", [0, 3, 10_000, 10_003], 10_000],
  ["a pause of a day", [0, 24 * HOUR_MS], undefined],
  ["every fifth upload lost", apart(100, 15_000).filter((_, i) => i % 5 > 0), 15_000],
])("the interval of %s", (_, timesMs, want) => {
  expect(latestInterval(Float64Array.from(timesMs))).toBe(want);
});
