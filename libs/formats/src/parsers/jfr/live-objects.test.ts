import { EXECUTION_SAMPLE_ID, STACK_FIELD, writeJfr, type ChunkSketch } from "@hearth/testing";
import { expect, it } from "@jest/globals";

import { parseJfr } from "./parse-jfr.ts";
import { stacksOf } from "../../../test/real-files.ts";

const types = {
  "jdk.ObjectAllocationInNewTLAB": `${STACK_FIELD} tlabSize:long`,
  "profiler.LiveObject": `${STACK_FIELD} allocationSize:long`,
};
/** Added types are numbered after the writer's own, two of which follow the execution sample. */
const ALLOCATION_ID = EXECUTION_SAMPLE_ID + 3;

function chunk(alloc: string | undefined, sizes: readonly number[]): ChunkSketch {
  const settings = alloc === undefined ? [] : [["jdk.ActiveSetting", ALLOCATION_ID, "alloc", alloc] as const];
  return { types, events: [...settings, ...sizes.map((size) => ["profiler.LiveObject", 1, size] as const)] };
}

function read(...chunks: ChunkSketch[]): object {
  const warnings: string[] = [];
  const profiles = [...parseJfr(writeJfr(...chunks), { warn: (message) => warnings.push(message) })];
  const [objects, bytes] = [0, 1].map((type) => Math.round(stacksOf(profiles, type).get("App.main")!));
  return { objects, bytes, warnings };
}

it.each([
  {
    name: "small objects",
    alloc: "524288",
    sizes: Array<number>(80).fill(1024),
    objects: 40_960,
    bytes: 80 * 524_288,
  },
  { name: "another interval", alloc: "1000", sizes: [10, 400, 400], objects: 105, bytes: 3000 },
  { name: "an object above the interval", alloc: "1000", sizes: [100, 7000], objects: 11, bytes: 8000 },
  { name: "the default interval", alloc: "0", sizes: [1024], objects: 512, bytes: 524_287 },
  { name: "unknown sizes", alloc: "1000", sizes: [0, 500], objects: 3, bytes: 1000 },
])("the live heap is scaled for $name", ({ alloc, sizes, objects, bytes }) => {
  expect(read(chunk(alloc, sizes))).toEqual({ objects, bytes, warnings: [] });
});

it("scales the last chunk's live objects by the first chunk's interval", () => {
  expect(read(chunk("1000", []), chunk(undefined, [100]))).toEqual({
    objects: 10,
    bytes: 1000,
    warnings: [],
  });
});

it("warns if it has to assume the interval", () => {
  const warnings = [expect.stringContaining("lacks the setting alloc")];
  expect(read(chunk(undefined, [1024]))).toEqual({ objects: 512, bytes: 524_287, warnings });
});
