import { buildProfileColumns } from "@hearth/testing";
import { expect, it } from "@jest/globals";
import { DurationInferrer } from "./duration-inferrer.ts";
import { Intervals, withFirstTimes } from "./intervals.ts";

const CPU = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";
const HEAP = "memory:inuse_space:bytes:space:bytes";

/** All times in this file are in seconds. */
function rowsOf(time: number, duration: number, id = 0) {
  const sketch = { id, timeMs: 1000 * time, durationMs: 1000 * duration, labels: {} };
  return buildProfileColumns([{ ...sketch, samples: [["main", 1n]] }]).rows;
}

function textOf({ startMs, endMs }: Intervals): string {
  return `${startMs / 1000}-${endMs / 1000}`;
}

// A profile is written as its time, with "+" before its duration, and "@" before its series.
it.each([
  ["stated durations, whatever the cadence", HEAP, "0+15 15+2 30+15", "0-15 15-17 30-45"],
  ["a long recording", CPU, "0+2400", "0-2400"],
  ["a false duration", CPU, "0+90000", "0-3600"],
  ["a rate with a cadence, in any order", CPU, "20 0 10", "20-30 0-10 10-20"],
  ["a rate without a cadence", CPU, "0 600", "0-0.001 600-600.001"],
  ["a lone gauge", HEAP, "5", "5-20"],
  ["a lone gauge beside another series", HEAP, "5@1 0 60", "5-65 0-60 60-120"],
  ["a gauge that states its age", HEAP, "0+900 10+910", "0-10 10-20"],
])("the intervals of %s", (_, type, profiles, want) => {
  const inferrer = new DurationInferrer();
  // Each profile is in a dataset of its own, as in fresh segments.
  const datasets = profiles.split(" ").map((text, id) => {
    const [times, series = 0] = text.split("@");
    const [time, duration = 0] = times!.split("+").map(Number);
    const dataset = { rows: rowsOf(time!, duration, id), types: [type], fingerprints: [BigInt(series)] };
    return {
      dataset,
      inferred: inferrer.add(dataset, new Intervals(dataset).rowsWithoutDuration(Uint32Array.of(0))),
    };
  });
  const intervals = datasets.map(({ dataset, inferred }) => new Intervals(dataset, inferred()).at(0));
  expect(intervals.map(textOf).join(" ")).toBe(want);
});

it.each<[string, string, number | undefined, number, number, number, string]>([
  // These are the type, the first and last time, the number of profiles, and their duration.
  ["one process", CPU, 5, 290, 20, 15, "5-305"],
  ["an interval that doesn't divide the bucket", CPU, 10, 280, 7, 45, "10-325"],
  ["workers that started late", HEAP, 200, 290, 40, 10, "200-300"],
  ["pods that upload at different moments", CPU, 0, 299, 200, 15, "7-307"],
  ["a rate with pauses", CPU, 0, 240, 5, 10, "0-250"],
  ["an old rate", CPU, undefined, 290, 3, 15, "5-305"],
  ["an old gauge", HEAP, undefined, 290, 3, 15, "260-305"],
  ["an old gauge without durations", HEAP, undefined, 290, 20, 0, "5-305"],
])("the interval of five summed minutes of %s", (_, type, ...[first, last, count, duration, want]) => {
  const rows = {
    ...rowsOf(last, count * duration),
    summed: { rowProfiles: Uint32Array.of(count), setProfiles: Uint32Array.of(count) },
    ...(first !== undefined && { firstTimeMs: Float64Array.of(1000 * first) }),
  };
  const dataset = { rows, types: [type], resolutionMs: 300_000 };
  expect(textOf(new Intervals({ ...dataset, rows: withFirstTimes(dataset) }).at(0))).toBe(want);
});
