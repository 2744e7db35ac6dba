import { expect, it } from "@jest/globals";

import { senderOfCpuProfile, senderOfFile, senderOfProfile, SENDERS, type Arrival } from "./senders.ts";

const PUSH: Arrival = { route: "push" };
const ingest = (spyName: string, ...configuredTypes: string[]): Arrival => ({
  route: "ingest",
  spyName,
  configuredTypes,
});
const DELTA = { __delta__: "false", instance: "10.0.0.7:6060" };

it.each<[Record<string, string>, Arrival, keyof typeof SENDERS | undefined]>([
  [{}, ingest("gospy"), "goSdk"],
  [{ "otel.scope.name": "com.grafana.pyroscope/godeltaprof" }, ingest("unknown"), "goSdk"],
  [{}, ingest("unknown", "inuse-space"), "dotnetSdk"],
  [{ spy_name: "dotnetspy" }, PUSH, "dotnetSdk"],
  [{ otel_scope_name: "com.grafana.pyroscope/python" }, PUSH, "pythonSdk"],
  [{ pyroscope_spy: "alloy.java", ...DELTA }, PUSH, "alloyJava"],
  [{ "otel.scope.name": "com.grafana.alloy/pyroscope.ebpf" }, PUSH, "alloyEbpf"],
  [{ "otel.scope.name": "com.grafana.alloy/pyroscope.scrape" }, PUSH, "alloyScrape"],
  [DELTA, PUSH, "alloyScrape"],
  [DELTA, { route: "scraper" }, "scraper"],
  [DELTA, ingest("unknown"), undefined],
  [{ __delta__: "false" }, PUSH, undefined],
])("a profile with the labels %j that arrives as %j is from %s", (labels, arrival, want) => {
  expect(senderOfProfile((name) => labels[name], arrival)).toBe(want && SENDERS[want]);
});

it.each<[string, string[], keyof typeof SENDERS | undefined]>([
  ["py-spy@0.4.4", [], "pySpy"],
  ["Microsoft.Diagnostics.Tracing.TraceEvent@3.1.16.0", [], "dotnetTrace"],
  ["speedscope@1.20", ["Thread (7)", "CPU_TIME"], "dotnetTrace"],
  ["", ["tid:8561", "app.py:main:3"], "pythonSampler"],
  ["", ["Threads", "main"], undefined],
])("a file with the exporter %j and the frames %j is from %s", (exporter, frames, want) => {
  expect(senderOfFile({ exporter, frames })).toBe(want && SENDERS[want]);
});

it.each([
  { startMicros: 1.8e15, frames: ["main"], want: SENDERS.bun },
  { startMicros: 1.8e15, frames: ["(program)"], want: SENDERS.v8 },
  { startMicros: 7e9, frames: ["main"], want: SENDERS.v8 },
])("a .cpuprofile from $startMicros with $frames is from $want.title", ({ startMicros, frames, want }) => {
  expect(senderOfCpuProfile({ startMicros, hasFrame: (name) => frames.includes(name) })).toBe(want);
});
