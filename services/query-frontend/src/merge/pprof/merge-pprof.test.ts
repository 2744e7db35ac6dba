import { fromBinary, fromJsonString } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";
import { encodeProfileColumns } from "@hearth/profile";
import { ProfileSchema, type Profile } from "@hearth/proto/google/v1";
import { ResponseLimit } from "@hearth/runtime";
import { stringAt } from "@hearth/symbols";

import { encodedColumns, profileColumns } from "../../../test/responses.ts";
import { mergePprof, type PprofOptions } from "./merge-pprof.ts";

const header = {
  sampleType: "cpu",
  sampleUnit: "nanoseconds",
  periodType: "cpu",
  periodUnit: "nanoseconds",
  period: 1_000_000_000n,
  timeNanos: 7n,
};

function merged(parts: readonly (readonly string[])[], options: Partial<PprofOptions> = {}): Profile {
  const columns = parts.map((lines) => encodedColumns(...lines));
  return mergedColumns(columns, options);
}

/**
 * Merges the columns into both binary and JSON output, checks that the two decode to the same
 * profile, and returns that profile.
 */
function mergedColumns(columns: readonly Uint8Array[], options: Partial<PprofOptions> = {}): Profile {
  const all = { header, maxNodes: 0, aggregateCallees: false, ...options };
  const binary = fromBinary(
    ProfileSchema,
    mergePprof({ columns, options: all, format: "binary" }, ResponseLimit.NONE).bytes,
  );
  const json = Buffer.from(
    mergePprof({ columns, options: all, format: "json" }, ResponseLimit.NONE).bytes,
  ).toString();
  expect(fromJsonString(ProfileSchema, json)).toEqual(binary);
  return binary;
}

/** Lists samples as `root;…;leaf value`, with inlined frames joined by `<`. */
function samplesOf(profile: Profile): string[] {
  const text = (index: bigint): string => profile.stringTable[Number(index)] ?? "";
  const names = new Map(profile.function.map(({ id, name }) => [id, text(name)]));
  const locations = new Map(profile.location.map(({ id, line }) => [id, line]));
  return profile.sample
    .map(({ locationId, value }) => {
      const stack = locationId.map((id) => {
        const lines = locations.get(id) ?? [];
        return lines.map(({ functionId }) => names.get(functionId)).join("<");
      });
      return `${stack.toReversed().join(";")} ${value.join()}`;
    })
    .sort();
}

describe("mergePprof of many releases", () => {
  const stacks = ["main;handle+parse 5", "main;handle 2", "main;gc;sweep 1"];
  const columns = Array.from({ length: 40 }, (_, release) => {
    const { symbols, ...rest } = profileColumns(...stacks);
    const lines = { ...symbols.lines, line: symbols.lines.line.map(() => release + 1) };
    const addressLow = symbols.locations.addressLow.map((_word, i) => i && 100 * release + i);
    const startLow = symbols.mappings.startLow.map((_word, i) => i && 4096 * release);
    const [locations, mappings] = [
      { ...symbols.locations, addressLow },
      { ...symbols.mappings, startLow },
    ];
    return encodeProfileColumns({ ...rest, symbols: { ...symbols, lines, locations, mappings } });
  });
  const merge = (maxNodes: number, limitBytes: number) => {
    const options = { header, maxNodes, aggregateCallees: false };
    const { bytes, warning } = mergePprof(
      { columns, options, format: "binary" },
      new ResponseLimit(limitBytes),
    );
    return { samples: samplesOf(fromBinary(ProfileSchema, bytes)), warning };
  };

  it("keeps the lines of each release if they fit", () => {
    const { samples, warning } = merge(100, 1e6);
    expect([samples.length, warning]).toEqual([120, undefined]);
  });

  it.each([100, 2])("otherwise has the same %d nodes without lines, and says so", (maxNodes) => {
    const all = Array.from(columns, () => stacks);
    expect(merge(maxNodes, 500)).toEqual({
      samples: samplesOf(merged(all, { maxNodes })),
      warning: expect.stringMatching(/no line numbers.*-query-frontend.max-response-size/u),
    });
  });

  it("refuses to leave anything out if there is no node limit", () => {
    expect(() => merge(0, 500)).toThrow("the response is too large");
  });
});

describe("mergePprof for Go's compiler", () => {
  const options = { header, maxNodes: 0, aggregateCallees: true, needsStartLines: true };
  const merge = (columns: Uint8Array[], more = {}) =>
    mergePprof({ columns, options: { ...options, ...more }, format: "binary" }, ResponseLimit.NONE);

  /** Returns the stack `main;serve;parse`, in which only one function has a start line, if any. */
  function withStartLine(name: string): Uint8Array {
    const columns = profileColumns("main;serve;parse 5");
    const { functions, strings } = columns.symbols;
    for (const [index, each] of functions.name.entries())
      functions.startLine[index] = index > 0 && stringAt(strings, each) === name ? 7 : 0;
    return encodeProfileColumns(columns);
  }

  it.each(["none", "main"])("fails, or else warns, if the function with a start line is %s", (name) => {
    expect(() => merge([withStartLine(name)])).toThrow("no start lines");
    expect(merge([withStartLine(name)], { needsStartLines: false }).warning).toContain("no start lines");
  });

  it.each(["serve", "parse"])("accepts mixed profiles, as Go does, if %s has a start line", (name) => {
    expect(merge([withStartLine("none"), withStartLine(name)]).warning).toBeUndefined();
  });
});

describe("mergePprof", () => {
  it("clamps values so that their total fits 64 bits, since viewers sum them", () => {
    const huge = `a ${2n ** 62n}`;
    const values = merged([
      [huge, "b 5"],
      [huge, `c ${2n ** 62n}`],
    ]).sample.map(({ value }) => value[0]!);
    expect(values).toContain(5n);
    expect(values.reduce((sum, value) => sum + value, 0n)).toBe(2n ** 63n - 1n);
  });

  it("sums samples with equal stacks", () => {
    const profile = merged([
      ["main;handle 5", "main;gc 1"],
      ["main;handle 2", "idle 9007199254740993"],
    ]);
    expect(samplesOf(profile)).toEqual(["idle 9007199254740993", "main;gc 1", "main;handle 7"]);
  });

  it("describes its sample type, period and time", () => {
    const profile = merged([["main 5"]]);
    const type = { type: 1n, unit: 2n };
    expect(profile).toMatchObject({
      sampleType: [type],
      periodType: { type: 1n, unit: 2n },
      defaultSampleType: 1n,
    });
    expect(profile.stringTable.slice(0, 3)).toEqual(["", "cpu", "nanoseconds"]);
    expect(profile).toMatchObject({ period: 1_000_000_000n, timeNanos: 7n, durationNanos: 0n });
  });

  it("numbers locations and functions from 1 without gaps", () => {
    const { location, function: functions } = merged([["a;b;c 1", "a;d 2"]], { maxNodes: 2 });
    expect(location.map(({ id }) => id)).toEqual(location.map((_, index) => BigInt(index + 1)));
    expect(functions.map(({ id }) => id)).toEqual(functions.map((_, index) => BigInt(index + 1)));
  });

  it("is empty without reports, and has only a sample type if reports have no samples", () => {
    expect(merged([])).toMatchObject({ sampleType: [], sample: [], stringTable: [] });
    expect(merged([[]])).toMatchObject({ sampleType: [{ type: 1n, unit: 2n }], sample: [] });
  });

  it("gives every location a mapping, if necessary an empty one", () => {
    const columns = profileColumns("a;b 1", "c 2");
    const { locations } = columns.symbols;
    const mapped = new Uint32Array(locations.mapping.length);
    const symbols = { ...columns.symbols, locations: { ...locations, mapping: mapped } };
    const encoded = encodeProfileColumns({ ...columns, symbols });
    const { location, mapping } = mergedColumns([encoded]);
    expect(mapping).toMatchObject([{ id: 1n, filename: 0n, buildId: 0n }]);
    expect(location.map(({ mappingId }) => mappingId)).toEqual([1n, 1n, 1n]);
  });

  it.each([
    { name: "0 keeps everything", maxNodes: 0, want: ["a;b;c;d 4", "a;b;e 5", "f;g 2"] },
    {
      name: "a limit equal to the number of nodes keeps everything",
      maxNodes: 7,
      want: ["a;b;c;d 4", "a;b;e 5", "f;g 2"],
    },
    {
      name: "a stack without kept nodes becomes one frame",
      maxNodes: 5,
      want: ["a;b;c;d 4", "a;b;e 5", "other 2"],
    },
    {
      name: "one location above the kept nodes stays",
      maxNodes: 2,
      want: ["a;b;c;other 4", "a;b;e 5", "other 2"],
    },
  ])("truncates stacks: $name", ({ maxNodes, want }) => {
    expect(samplesOf(merged([["a;b;e 5", "a;b;c;d 4", "f;g 2"]], { maxNodes }))).toEqual(want);
  });

  it("sums samples that become equal by truncation", () => {
    const parts = [["a 9", "a;b;c 1", "a;b;d 2"], ["a;b;e 4"]];
    expect(samplesOf(merged(parts, { maxNodes: 1 }))).toEqual(["a 9", "a;b;other 7"]);
  });

  it("keeps a location only if all of its inlined calls are kept", () => {
    const parts = [["a;b+inlined;c 3", "a;b+other-inlined;d 2", "a;e;f 4"]];
    const want = ["a;e;f 4", "a;inlined<b;other 3", "a;other-inlined<b;other 2"];
    expect(samplesOf(merged(parts, { maxNodes: 4 }))).toEqual(want);
  });

  it("preserves the total of a kept root function whose inlined calls are not kept", () => {
    const parts = [["a;b 5", "a+inlined;c 2", "small+inlined;d 1"]];
    expect(samplesOf(merged(parts, { maxNodes: 2 }))).toEqual(["a;b 5", "inlined<a;other 2", "other 1"]);
  });

  // The test's symbols number their lines from 10, in order of first appearance.
  it.each([
    { name: "a leaf that also calls", stacks: ["a;b 4", "a;b;c 2"], want: ["a:10;b:0 4", "a:10;b:11;c:0 2"] },
    { name: "recursion", stacks: ["a;a;a 3"], want: ["a:10;a:10;a:0 3"] },
    { name: "an inlined leaf", stacks: ["a+b 1", "a+b;c 2"], want: ["a:11;b:0 1", "a:11;b:10;c:0 2"] },
  ])("clears the line of callees but not of call sites: $name", ({ stacks, want }) => {
    const profile = merged([stacks], { aggregateCallees: true });
    const names = new Map(profile.function.map(({ id, name }) => [id, profile.stringTable[Number(name)]]));
    const lines = new Map(profile.location.map(({ id, line }) => [id, line]));
    const samples = profile.sample.map(({ locationId, value }) => {
      const frames = locationId.flatMap((id) => lines.get(id)!).toReversed();
      return `${frames.map(({ functionId, line }) => `${names.get(functionId)}:${line}`).join(";")} ${value.join()}`;
    });
    expect(samples.sort()).toEqual(want);
  });
});
