import { stampsEnd } from "@hearth/profile";
import { buildPprof } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";

import { nowNanos, prepared, type InputChanges } from "../../../test/prepare/prepared-view.ts";

const MEMORY = ["alloc_objects", "alloc_space", "inuse_objects", "inuse_space"];
const LOCKS = ["contentions", "delay"];
const scope = (component: string) => ({ "otel.scope.name": `com.grafana.alloy/pyroscope.${component}` });
const SCRAPED = { ...scope("scrape"), instance: "10.0.0.7:6060" };
/** Alloy subtracts the previous scrape, keeps the later time, and states their distance. */
const DELTA = { __delta__: "false", instance: "10.0.0.7:6060" };

/** Pushes a profile that is stamped now. Returns its time after now and its length, in seconds. */
function covered(types: string[], seconds: number, labels: object, changes: InputChanges = {}): unknown[] {
  const body = buildPprof({
    sampleTypes: types.map((type) => [type, "count"]),
    samples: [{ stack: [{ name: "main" }], values: types.map(() => 1) }],
    timeNanos: nowNanos,
    durationNanos: BigInt(seconds * 1e9),
  });
  const all = { __name__: "any", service_name: "shop", ...labels };
  const { rows } = prepared(body, { ...changes, labels: all }).services[0]!.profile;
  const times = [(rows.timeMs[0]! - Number(nowNanos / 1_000_000n)) / 1000, rows.durationNanos[0]! / 1e9];
  return stampsEnd(rows, 0) ? [...times, "ends"] : times;
}

describe("a profile from Alloy", () => {
  it.each([
    { name: "allocations", types: MEMORY, labels: { ...SCRAPED, ...DELTA }, seconds: 60, want: [-60, 60] },
    { name: "locks", types: LOCKS, labels: { ...SCRAPED, ...DELTA }, seconds: 15, want: [-15, 15] },
    { name: "allocations without a scope", types: MEMORY, labels: DELTA, seconds: 60, want: [-60, 60] },
    { name: "locks requested with seconds", types: LOCKS, labels: SCRAPED, seconds: 14, want: [-14, 14] },
    { name: "godeltaprof", types: MEMORY, labels: SCRAPED, seconds: 0, want: [0, 0, "ends"] },
    { name: "CPU time", types: ["samples", "cpu"], labels: SCRAPED, seconds: 14, want: [0, 14] },
    { name: "goroutines", types: ["goroutine"], labels: SCRAPED, seconds: 0, want: [0, 0] },
    {
      name: "Java's locks",
      types: LOCKS,
      labels: { ...scope("java"), ...DELTA },
      seconds: 60,
      want: [0, 60],
    },
    { name: "eBPF", types: ["cpu"], labels: scope("ebpf"), seconds: 0, want: [0, 0, "ends"] },
  ])("covers the right time: $name", ({ types, seconds, labels, want }) => {
    expect(covered(types, seconds, labels)).toEqual(want);
  });

  it("is not dated back so far that it is rejected, after a long outage", () => {
    expect(covered(MEMORY, 7200, DELTA)).toEqual([-3240, 7200]);
  });

  it("keeps its time in Pyroscope's mode", () => {
    expect(covered(MEMORY, 60, DELTA, { limits: { keepsStatedTimes: true } })).toEqual([0, 60]);
  });
});

it("does not date back a delta from our scraper, which has done so itself", () => {
  expect(covered(MEMORY, 60, DELTA, { id: "slot:1f" })).toEqual([0, 60]);
});
