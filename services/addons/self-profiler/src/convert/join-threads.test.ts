import { describe, expect, it } from "@jest/globals";

import type { Recording, ThreadCpuProfile } from "../recording.ts";
import { joinThreads } from "./join-threads.ts";

const PERIOD = { startUnixMs: 1_700_000_000_000, durationMs: 1000 };

/** A thread that spent the given milliseconds of wall time in each function. */
function thread(role: string, cpuMs: number, wallMs: Record<string, number>): ThreadCpuProfile {
  const leaves = Object.entries(wallMs).map(([functionName, hitCount], position) => ({
    id: position + 2,
    parent: 1,
    hitCount,
    callFrame: { functionName, lineNumber: -1 },
  }));
  const nodes = [{ id: 1, callFrame: { functionName: "(root)", lineNumber: -1 } }, ...leaves];
  // Like V8, we don't escape names.
  const json = JSON.stringify({ nodes }).replaceAll(/\\(["\\])/gu, "$1");
  return { role, cpuMicros: cpuMs * 1000, json };
}

function valuesOf(recording: Recording): Record<string, number> {
  const { samples, tree, labelSets = [] } = joinThreads(recording);
  return Object.fromEntries(
    Array.from({ length: samples.count }, (_, i) => [
      `${labelSets[samples.labelSet[i]!]![0]!.value}: ${tree.namesOf(samples.stack[i]!).join(" > ")}`,
      samples.values[0]![i]!,
    ]),
  );
}

describe("the CPU profile of a process", () => {
  it.each([
    {
      name: "has nothing of the time for which a thread waited for work",
      threads: [thread("query", 100, { read: 100, "(idle)": 900 })],
      cpuMs: 100,
      want: { "query: read": 100_000 },
    },
    {
      name: "has nothing of the time for which a thread waited for a processor",
      threads: [thread("compaction", 200, { merge: 750, encode: 250 })],
      cpuMs: 200,
      want: { "compaction: merge": 150_000, "compaction: encode": 50_000 },
    },
    {
      name: "does not blame a short call for the overhead of an idle thread",
      threads: [thread("main", 30, { poll: 10, "(idle)": 990 })],
      cpuMs: 30,
      want: { "main: poll": 10_000, "main: (event loop)": 20_000 },
    },
    {
      name: "sums threads with the same role, and keeps others apart",
      threads: [
        thread("ingest", 10, { f: 10 }),
        thread("query", 5, { f: 5 }),
        thread("ingest", 20, { g: 9, f: 11 }),
      ],
      cpuMs: 35,
      want: { "ingest: f": 21_000, "ingest: g": 9_000, "query: f": 5_000 },
    },
    {
      name: "keeps the quotes and backslashes of a regular expression",
      threads: [thread("main", 10, { 'RegExp: "\\w+"': 10 })],
      cpuMs: 10,
      want: { 'main: RegExp: "\\w+"': 10_000 },
    },
    {
      name: "keeps the name of the regular expression that finds the names",
      threads: [thread("main", 10, { 'RegExp: (.*?)(","lineNumber":|$)': 10 })],
      cpuMs: 10,
      want: { 'main: RegExp: (.*?)(","lineNumber":|$)': 10_000 },
    },
    {
      name: "adds up to the CPU time of the process",
      threads: [thread("main", 10, { f: 10 }), thread("query", 0, {})],
      cpuMs: 50,
      want: { "main: f": 10_000, "other: (other threads)": 40_000 },
    },
  ])("$name", ({ threads, cpuMs, want }) => {
    const recording = {
      name: "profile",
      ...PERIOD,
      threads,
      cpuMicros: cpuMs * 1000,
      intervalMicros: 1000,
    } as const;
    expect(valuesOf(recording)).toEqual(want);
  });
});

it.each([
  ["heap", "inuse_space"],
  ["allocs", "alloc_space"],
] as const)("the profile %s has the stacks of each thread, as %s", (name, type) => {
  const node = (functionName: string, selfSize: number, children: object[] = []) => ({
    callFrame: { functionName },
    selfSize,
    children,
  });
  const json = JSON.stringify({ head: node("(root)", 0, [node("push", 8, [node("decode", 32)])]) });
  const recording = { name, ...PERIOD, threads: [{ role: "ingest", json }] };
  expect(valuesOf(recording)).toEqual({ "ingest: push": 8, "ingest: push > decode": 32 });
  expect(joinThreads(recording).kind.sampleTypes).toEqual([{ type, unit: "bytes" }]);
});
