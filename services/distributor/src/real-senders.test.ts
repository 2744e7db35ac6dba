/** Compares what `/ingest` stores with what real profilers report about their own recordings. */
import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import { exactToBigInt } from "@hearth/columns";
import { labelValue } from "@hearth/labels";
import { describe, expect, it } from "@jest/globals";

import { stackOf } from "../test/prepare/prepared-view.ts";
import { NOW_MS, testBench, type TestBench } from "../test/support/fakes.ts";
import { upload } from "../test/support/upload.ts";

const CPU = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";

/** Maps each profile type to the self value of each function. */
type SelfValues = Record<string, Record<string, number>>;

it("stores all samples of PHP requests that are dated in whole seconds", async () => {
  // Each line has one request's formatCollapsed() and aggregateByFunction(), from Excimer 1.0.4.
  const requests = fixture("excimer.jsonl")
    .split("\n")
    .map((line) => JSON.parse(line) as { second: number; stacks: string; self: Record<string, number> });
  const bench = testBench();
  const want: SelfValues = {};
  for (const { second, stacks, self } of requests) {
    const from = String(NOW_MS + 1000 * (second - requests[0]!.second));
    await upload(bench, { body: stacks, query: { format: "folded", from, until: from } });
    for (const [name, count] of Object.entries(self)) add(want, { type: CPU, name }, count * 1e7);
  }
  expect(stored(bench)).toEqual(want);
});

it.each([
  { name: "app", prefix: "inuse" },
  { name: "app.cpu", prefix: "inuse" },
  { name: "app.alloc_space", prefix: "alloc" },
])("stores memray's bytes and counts as memory with name=$name", async ({ name, prefix }) => {
  // memray 1.21.1 wrote both files from one capture.
  const want: SelfValues = {};
  for (const line of fixture("memray.csv").split("\n").slice(1)) {
    const [, count, sizeBytes, , , leaf = ""] = line.split(/[,;]/);
    add(want, { type: `memory:${prefix}_objects:count::`, name: leaf }, Number(count));
    add(want, { type: `memory:${prefix}_space:bytes::`, name: leaf }, Number(sizeBytes));
  }
  const bench = testBench();
  await upload(bench, { body: fixture("memray.speedscope.json"), query: { name, format: "" } });
  expect(stored(bench)).toEqual(want);
});

it("says how to convert a compressed capture file of memray", async () => {
  const body = Buffer.from("04224d184040c0943e0000f9056d656d72617900", "hex");
  const response = await upload(testBench(), { body, query: { format: "" } });
  expect(response.body).toContain("memray transform speedscope");
});

it("gives advice for a dump of jemalloc that leads to its bytes", async () => {
  const bench = testBench();
  const advice = await upload(bench, {
    body: "heap_v2/4096\n  t*: 101: 104939520 [0: 0]\n",
    query: { format: "" },
  });
  const [, name = "app"] = /name=([\w.]+)/.exec(advice.body) ?? [];
  await upload(bench, { body: fixture("jeprof.folded"), query: { name, format: "" } });
  expect(stored(bench)).toMatchObject({
    "memory:inuse_space:bytes::": { "load<0000000000001149>": 100 * 2 ** 20 },
  });
});

describe("the response says which unit was assumed", () => {
  it.each([
    { query: "name=app", body: /CPU time at 100 Hz.*sampleRate.*\.inuse_space/ },
    { query: "name=app.wall", body: /wall time at 100 Hz/ },
    { query: "until=now", body: /CPU time at 100 Hz/ },
    { query: "from=now-10s&until=now", header: /CPU time at 100 Hz/ },
    { query: "sampleRate=100" },
    { query: "name=app.inuse_space" },
    { query: "name=austin", file: "# austin: 3.7.0\nmain;work 3\n" },
  ])("if any: $query", async ({ query, file = "main;work 3\n", body = /^$/, header = /^$/ }) => {
    const response = await upload(testBench(), {
      body: file,
      query: { format: "", ...Object.fromEntries(new URLSearchParams(query)) },
    });
    expect(response.body).toMatch(body);
    expect(response.headers["x-hearth-warning"] ?? "").toMatch(header);
  });
});

function fixture(name: string): string {
  return gunzipSync(readFileSync(new URL(`../test/fixtures/${name}.gz`, import.meta.url)))
    .toString()
    .trim();
}

/** Counts each profile ID once, as storage does. */
function stored({ writer }: TestBench): SelfValues {
  const values: SelfValues = {};
  const distinct = new Map(writer.columns.map((columns) => [columns.rows.profileId.join(), columns]));
  for (const columns of distinct.values()) {
    const { series, samples, symbols } = columns;
    const type = labelValue(series[0]!.labels, "__profile_type__");
    for (let at = 0; at < columns.rows.firstSample[1]!; at++) {
      const name = stackOf(symbols, samples.stacktrace[at]!).split(";")[0]!;
      add(values, { type, name }, Number(exactToBigInt(samples.value, at)));
    }
  }
  return values;
}

function add(values: SelfValues, { type, name }: { type: string; name: string }, value: number): void {
  const functions = (values[type] ??= {});
  functions[name] = (functions[name] ?? 0) + value;
}
