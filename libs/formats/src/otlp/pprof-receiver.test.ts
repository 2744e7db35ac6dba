import { readFileSync } from "node:fs";
import type { JsonObject } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";
import { convertOtlpExport, decodeOtlpExport, DEFAULT_CONVERT_LIMITS } from "./index.ts";
import { samplesOf, typeOf } from "../../test/otlp/readable.ts";
import {
  DICTIONARY,
  encodeCurrent,
  profileSketch,
  STRINGS,
  type SampleSketch,
} from "../../test/otlp/sketch.ts";

/** Returns the total of each stored series, followed by the message of each rejection. */
function outcomeOf(body: Uint8Array): string[] {
  const { profiles, symbols, rejections } = convertOtlpExport(decodeOtlpExport(body), {
    nowNanos: 0n,
    limits: DEFAULT_CONVERT_LIMITS,
  });
  const totals = profiles.flatMap((profile) =>
    profile.groups.map((group) => {
      const total = samplesOf(symbols, group).reduce((sum, line) => sum + Number(line.split("=").at(-1)), 0);
      return `${typeOf(profile).split(":", 2).join(":")}=${total}`;
    }),
  );
  return [...totals.sort(), ...rejections.map(({ message }) => message)];
}

const SINCE_START = expect.stringContaining("total since the program started");
const CHANGE = expect.stringContaining("only the change");

// Go 1.26 wrote these profiles, and the Collector's pkg/translator/pprof 0.164.1 converted them.
// The totals are those of the originals. A delta was requested with `?seconds=1`.
it.each([
  ["cpu", ["process_cpu:cpu=60000000", "process_cpu:samples=6"]],
  ["heap", ["memory:inuse_objects=1357", "memory:inuse_space=2820274", SINCE_START, SINCE_START]],
  ["heap-delta", expect.arrayContaining(["memory:alloc_objects=558", "memory:alloc_space=7916952"])],
  ["mutex", [SINCE_START, SINCE_START]],
  ["mutex-delta", ["mutex:contentions=61", "mutex:delay=643334274"]],
  ["block-delta", ["block:contentions=47", "block:delay=1513027408"]],
  ["goroutine", ["goroutine:goroutine=8"]],
])("a real %s profile keeps its totals, or is rejected", (name, want) => {
  expect(
    outcomeOf(readFileSync(new URL(`../../test/otlp/fixtures/pprof-receiver-${name}.pb`, import.meta.url))),
  ).toEqual(want);
});

describe("an export", () => {
  const stringTable = [...STRINGS, "alloc_space", "space", "contentions", "delay"];
  const type = (name: string, unit: string) => ({
    typeStrindex: stringTable.indexOf(name),
    unitStrindex: stringTable.indexOf(unit),
  });
  const profile = (sampleType: JsonObject, sample: SampleSketch = {}, more: JsonObject = {}) =>
    profileSketch([{ stackIndex: 1, values: [30], ...sample }], { sampleType, durationNano: "9", ...more });
  const resource = (scopes: JsonObject[][], { pod = "a", name = "" } = {}) => ({
    resource: { attributes: [{ key: "pod", value: { stringValue: pod } }] },
    scopeProfiles: scopes.map((profiles) => ({ scope: { name }, profiles })),
  });
  const scope = (...profiles: JsonObject[]) => [resource([profiles])];
  const receiver = { name: "receiver/pprofreceiver/httpclientscraper" };
  const [cpu, heap] = [type("cpu", "nanoseconds"), type("inuse_space", "bytes")];
  const [time, counts] = [profile(cpu), profile(type("samples", "count"), { values: [3] })];
  const once = ["process_cpu:cpu=30", "process_cpu:samples=3"];
  const twice = ["process_cpu:cpu=30", "process_cpu:cpu=30"];
  const delay = (stackIndex: number) =>
    profile(type("delay", "nanoseconds"), { stackIndex }, { periodType: type("contentions", "count") });
  const unclear = expect.stringContaining("a mutex or a block profile");

  it.each([
    ["counts before their time", scope(counts, time), once],
    ["counts in another scope", [resource([[time], [counts]])], once],
    ["counts in an equal resource", [...scope(counts), ...scope(time)], once],
    ["only the receiver's counts", [resource([[counts]], receiver)], ["process_cpu:samples=3"]],
    ["counts of another pod", [...scope(time), resource([[counts]], { pod: "b" })], twice],
    ["counts of another time", scope(time, { ...counts, timeUnixNano: "5" }), twice],
    ["counts of other stacks", scope(profile(cpu, { stackIndex: 2 }), counts), twice],
    ["a heap with a duration", scope(profile(heap)), ["memory:inuse_space=30"]],
    ["a heap that has shrunk", scope(profile(heap, { values: [-1] })), [CHANGE]],
    ["a heap that was scraped with seconds", [resource([[profile(heap)]], receiver)], [CHANGE]],
    [
      "single allocations",
      scope(
        profile(
          type("alloc_space", "bytes"),
          { timestampsUnixNano: ["1"] },
          { durationNano: "0", periodType: type("space", "bytes") },
        ),
      ),
      ["memory:alloc_space=30"],
    ],
    ["delays in unknown or missing code", scope(delay(1), delay(0), delay(99)), [unclear, unclear, unclear]],
  ])("has %s", (_, resourceProfiles, want) => {
    expect(
      outcomeOf(encodeCurrent({ resourceProfiles, dictionary: { ...DICTIONARY, stringTable } })),
    ).toEqual(want);
  });
});
