import { EXECUTION_SAMPLE_ID, STACK_FIELD, ThreadState, writeJfr, type ChunkSketch } from "@hearth/testing";
import { expect, it } from "@jest/globals";

import { parseJfr } from "./parse-jfr.ts";
import { stacksOf } from "../../../test/real-files.ts";

const types = {
  "jdk.CPUTimeSample": `${STACK_FIELD} samplingPeriod:long`,
  "jdk.CPUTimeSamplesLost": "lostSamples:int",
};
/** Added types are numbered after the writer's own, two of which follow the execution sample. */
const CPU_TIME_ID = EXECUTION_SAMPLE_ID + 3;
const ON = ["jdk.ActiveSetting", CPU_TIME_ID, "enabled", "true"] as const;
const OFF = ["jdk.ActiveSetting", CPU_TIME_ID, "enabled", "false"] as const;
const OLD = ["jdk.ExecutionSample", 0, 1, ThreadState.runnable] as const;
const NEW = ["jdk.CPUTimeSample", 1, 7e6] as const;

it.each<{ name: string; chunks: ChunkSketch["events"][]; wantMs: number }>([
  { name: "replaces the older sampler", chunks: [[OLD, NEW, NEW]], wantMs: 14 },
  { name: "is ignored where it is enabled but does not work", chunks: [[ON, OLD]], wantMs: 10 },
  {
    name: "also applies to an idle chunk",
    chunks: [
      [ON, NEW],
      [ON, OLD],
    ],
    wantMs: 7,
  },
  {
    name: "may be turned on and off",
    chunks: [
      [OFF, OLD],
      [ON, OLD, NEW],
      [OFF, OLD],
    ],
    wantMs: 27,
  },
])("the CPU-time sampler $name", ({ chunks, wantMs }) => {
  const profiles = [...parseJfr(writeJfr(...chunks.map((events) => ({ types, events }))))];
  expect(new Set(profiles.map(({ kind }) => kind.sampleTypes[0]!.type))).toEqual(new Set(["cpu"]));
  expect(stacksOf(profiles, 0).get("App.main")).toBe(wantMs * 1e6);
});

it("warns about the samples that the JVM has lost", () => {
  const lost = ["jdk.CPUTimeSamplesLost", 3] as const;
  const warnings: string[] = [];
  Array.from(
    parseJfr(writeJfr({ types, events: [lost, NEW, lost] }), { warn: (text) => warnings.push(text) }),
  );
  expect(warnings).toEqual([expect.stringContaining("lost samples: count=6")]);
});
