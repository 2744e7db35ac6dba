import { buildProfileColumns } from "@hearth/testing";
import { expect, it } from "@jest/globals";
import { Holds } from "./holds.ts";

const HOUR_MS = 3_600_000;

/** Measures rows that state no duration, and returns the start, end and hold of each. */
function measure(
  sketches: readonly (readonly [series: number, timeMs: number, profileCount?: number])[],
): number[][] {
  const { rows } = buildProfileColumns(
    sketches.map(([, timeMs], id) => ({ id, timeMs, durationMs: 0, labels: {}, samples: [["main", 1n]] })),
  );
  const counts = Uint32Array.from(sketches, ([, , count = 1]) => count);
  const holds = new Holds();
  for (const [row, [series, , count]] of sketches.entries())
    holds.add(
      { ...rows, summed: { rowProfiles: counts, setProfiles: counts } },
      Uint32Array.of(row),
      () => series,
      count ? HOUR_MS : 0,
    );
  return [...holds.sources()].flatMap(({ startsMs, endsMs, holdsMs }) =>
    Array.from(startsMs, (startMs, i) => [startMs, endsMs[i]!, holdsMs[i]!]),
  );
}

it("a lone profile holds as long as those of other series, which may come in any order", () => {
  expect(
    measure([
      [0, 5],
      [1, 60_000],
      [1, 0],
    ]),
  ).toEqual([
    [0, 60_000, 60_000],
    [60_000, 120_000, 60_000],
    [5, 60_005, 60_000],
  ]);
});

it("sums that record no holds share their interval as one process", () => {
  expect(
    measure([
      [0, HOUR_MS / 2 - 1, 120],
      [0, HOUR_MS - 9000, 120],
    ]),
  ).toEqual([
    [0, HOUR_MS / 2, 15_000],
    [HOUR_MS / 2, HOUR_MS, 15_000],
  ]);
});
