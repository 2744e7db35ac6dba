/** Generates pushes and questions, and selects their stacks in the slowest and plainest way. */
import { functionIdentity, identifyWeightedTree, type WeightedCallTree } from "@hearth/analysis";
import type { RowSketch } from "@hearth/testing";
import fc from "fast-check";

import { START_MS } from "../../../services/query-frontend/test/fakes.ts";
import type { BlockSketch } from "./bucket.ts";
import { type Circumstances, type Cluster, NATIVE_NAME } from "./world.ts";

export interface Pushed {
  readonly blocks: readonly BlockSketch[];
}

export const CPU = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";
const BLOCKS = 4;
export const BLOCK_MS = 60_000;

/** Every stack starts alike, so that even a tiny overview has what decides about own code. */
const ROOT = "a.io/app.Main at /src/main.go:1+b.io/lib.Serve at /go/pkg/mod/b.io/lib@v1.0.0/lib.go:1";
const anyFrame = fc.constantFrom(
  "a.io/app.Work at /src/work.go:1",
  "a.io/app.Work at /src/work.go:2",
  "a.io/app.Work at /src/moved.go:2",
  "a.io/app.Work.func1 at /src/work.go:3",
  "b.io/lib.Parse at /go/pkg/mod/b.io/lib@v1.0.0/lib.go:2+runtime.malloc",
  "runtime.malloc",
  "0x7f",
  "0x80",
);
const anyStack = fc.array(anyFrame, { maxLength: 4 }).map((frames) => [ROOT, ...frames].join(";"));

const anyPush = fc.record({
  block: fc.nat(BLOCKS - 1),
  /** A push may be late, so that blocks overlap, and may be retried in the next block. */
  offsetMs: fc.integer({ min: -5000, max: BLOCK_MS - 1 }),
  isRetried: fc.nat(11).map((n) => n === 5),
  pod: fc.constantFrom("a", "b"),
  service: fc.constantFrom("shop", "shop", "shop", "till"),
  samples: fc.uniqueArray(fc.tuple(anyStack, fc.constantFrom(1n, 1n, 2n, 3n, 40n)), {
    selector: ([stack]) => stack,
    minLength: 1,
  }),
});

export const anyLayout: fc.Arbitrary<Pushed & Cluster> = fc
  .record({
    pushes: fc.array(anyPush, { minLength: 6, maxLength: 14 }),
    levels: fc.array(fc.constantFrom(0, 1, 2, 3, 3), { minLength: BLOCKS + 1, maxLength: BLOCKS + 1 }),
    backendCount: fc.integer({ min: 1, max: 3 }),
    roundNodes: fc.constantFrom(8, 16, 10_000),
    limits: fc.record({
      tableBytes: fc.constantFrom(2000, 1e9),
      smallStacks: fc.constantFrom(0, 0, 30, 1e6),
      fetchBytes: fc.constantFrom(1, 30_000, 1e7),
      maxBufferedNodes: fc.constantFrom(8, 20, 1e6),
      maxNodes: fc.constant(1e6),
    }),
  })
  .map(({ pushes, levels, ...rest }) => {
    const blocks = levels.map((level) => ({ level, pageValues: 8, rows: Array<RowSketch>() }));
    for (const [i, { block, offsetMs, isRetried, pod, service, samples }] of pushes.entries()) {
      const labels = { __profile_type__: CPU, pod, service_name: service, version: `v${block >> 1}` };
      const rows = [0, 1, 2].map((n) => ({
        labels,
        samples,
        id: 3 * i + n,
        timeMs: START_MS + block * BLOCK_MS + offsetMs,
        // No range cuts these profiles, so all values are exact.
        durationMs: 1,
      }));
      blocks[block]!.rows.push(...rows);
      if (isRetried) blocks[block + 1]!.rows.push(rows[0]!);
    }
    return { ...rest, blocks };
  });

const anyRange = fc
  .oneof(
    fc.constant([-1, 10] as const),
    fc.tuple(fc.integer({ min: -1, max: 3 }), fc.integer({ min: 4, max: 9 })),
  )
  .map(([from, to]) => ({
    startMs: START_MS + (from * BLOCK_MS) / 2,
    endMs: START_MS + (to * BLOCK_MS) / 2,
  }));

export const anyCircumstances: fc.Arbitrary<Circumstances> = fc.record({
  deletions: fc.array(
    anyRange.map((range) => ({
      ...range,
      number: 1,
      tenant: "acme",
      matchers: [{ name: "pod", operator: "=" as const, value: "a" }],
    })),
    { maxLength: 1 },
  ),
  hasDebugFile: fc.boolean(),
  prefixes: fc.constantFrom([], ["b.io/"], ["+runtime."]),
});

/** The range excludes its end. */
export interface Selection {
  readonly range: { readonly startMs: number; readonly endMs: number };
  readonly labels: Readonly<Record<string, string>>;
  /** The default is CPU time. */
  readonly type?: string;
}

export const anySelection: fc.Arbitrary<Selection> = fc.record({
  range: anyRange,
  labels: fc.constantFrom({}, { service_name: "shop" }, { version: "v1" }, { pod: "b" }),
});

export function requestOf({ range, labels, type = CPU }: Selection) {
  const labelSelector = `{${Object.entries(labels)
    .map(([name, value]) => `${name}="${value}"`)
    .join()}}`;
  return { profileTypeId: type, labelSelector, start: BigInt(range.startMs), end: BigInt(range.endMs) };
}

export function querierRequestOf(selection: Selection, maxNodes: number) {
  const { profileTypeId, labelSelector, start, end } = requestOf(selection);
  return { profileTypeID: profileTypeId, labelSelector, start, end: end - 1n, maxNodes: BigInt(maxNodes) };
}

export interface Stack {
  /** The stack as in a `RowSketch`. */
  readonly text: string;
  readonly frames: readonly { readonly name: string; readonly file: string; readonly line: number }[];
  readonly value: number;
  readonly row: RowSketch;
}

/** Returns each selected profile once. */
export function selectRows(
  { blocks }: Pushed,
  { deletions }: Circumstances,
  { range, labels, type = CPU }: Selection,
): RowSketch[] {
  const isDeleted = (row: RowSketch): boolean =>
    row.labels["pod"] === "a" &&
    deletions.some(({ startMs, endMs }) => row.timeMs >= startMs && row.timeMs < endMs);
  return [...new Set(blocks.flatMap(({ rows }) => rows))]
    .filter((row) => row.timeMs >= range.startMs && row.timeMs < range.endMs && !isDeleted(row))
    .filter((row) => row.labels["__profile_type__"] === type)
    .filter((row) => Object.entries(labels).every(([name, value]) => row.labels[name] === value));
}

export function selectStacks(layout: Pushed, now: Circumstances, selection: Selection): Stack[] {
  const frameOf = (text: string): Stack["frames"][number] => {
    const [name = "", file = "", line = "0"] = text.split(/ at |:/u);
    if (!name.startsWith("0x")) return { name, file, line: Number(line) };
    return { name: now.hasDebugFile ? NATIVE_NAME : `app!${name}`, file, line: 0 };
  };
  return selectRows(layout, now, selection).flatMap((row) =>
    row.samples.map(([stack, value]) => ({
      text: now.hasDebugFile ? stack.replaceAll(/0x\w+/gu, NATIVE_NAME) : stack,
      frames: stack.split(/[;+]/u).map(frameOf),
      value: Number(value),
      row,
    })),
  );
}

export function contains({ frames }: Stack, identity: string): boolean {
  return frames.some(({ name, file }) => functionIdentity(name, file) === identity);
}

/** Returns a tree in which each stack is a chain of its own, and the last node of each. */
export function lineTreeOf(stacks: readonly Stack[]) {
  const frames = [{ name: "", file: "", line: 0 }, ...stacks.flatMap((stack) => stack.frames)];
  const parent = [0];
  const leaves = stacks.map((stack) => stack.frames.reduce((above) => parent.push(above) - 1, 0));
  const columns = {
    names: frames.map(({ name }) => name),
    files: frames.map(({ file }) => file),
    line: frames.map(({ line }) => line),
  };
  return { tree: { ...columns, parent, name: [...frames.keys()] }, leaves };
}

export function functionTreeOf(stacks: readonly Stack[]): WeightedCallTree {
  const { tree, leaves } = lineTreeOf(stacks);
  const self = new Float64Array(tree.parent.length);
  for (const [i, leaf] of leaves.entries()) self[leaf] = stacks[i]!.value;
  return identifyWeightedTree({ ...tree, self });
}
