import type { JsonObject } from "@bufbuild/protobuf";
import { checkSymbols, stringAt, type Symbols } from "@hearth/symbols";
import { describe, expect, it } from "@jest/globals";
import {
  convertOtlpExport,
  decodeOtlpExport,
  DEFAULT_CONVERT_LIMITS,
  type ConvertedExport,
  type ConvertLimits,
} from "../index.ts";
import { framesOf } from "../../../test/otlp/readable.ts";
import { encodeCurrent, exportSketch, profileSketch } from "../../../test/otlp/sketch.ts";

function convert(dictionary: JsonObject, limits: Partial<ConvertLimits> = {}): ConvertedExport {
  const count = (dictionary["stackTable"] as JsonObject[]).length;
  const samples = Array.from({ length: count }, (_, stackIndex) => ({ stackIndex, values: [1] }));
  const request = exportSketch({ profiles: [profileSketch(samples)], dictionary });
  const converted = convertOtlpExport(decodeOtlpExport(encodeCurrent(request)), {
    nowNanos: 0n,
    limits: { ...DEFAULT_CONVERT_LIMITS, ...limits },
  });
  checkSymbols(converted.symbols);
  expect(converted.rejections).toEqual([]);
  return converted;
}

/** Returns each sample's stack trace as semicolon-separated frames, starting at the root. */
function stacksOf({ profiles, symbols }: ConvertedExport): string[] {
  const { count, stacktrace } = profiles[0]!.groups[0]!;
  return Array.from({ length: count }, (_, i) => framesOf(symbols, stacktrace[i]!).join(";"));
}

/** Formats each mapping as `<file> <flags> <start address>`, skipping the empty mapping 0. */
function mappingsOf({ strings, mappings }: Symbols): string[] {
  return Array.from(mappings.flags, (flags, i) =>
    `${stringAt(strings, mappings.filename[i]!)} ${flags} ${mappings.startLow[i]}`.trim(),
  ).slice(1);
}

const line = (functionIndex: number, number: number): JsonObject => ({ functionIndex, line: number });
const mapping = { memoryStart: "4096", memoryLimit: "8192", fileOffset: "1", filenameStrindex: 9 };

describe("stacks", () => {
  it("keep inlined calls, innermost first in a location", () => {
    const dictionary = {
      locationTable: [{}, { mappingIndex: 1, address: "1", lines: [line(3, 1), line(2, 2)] }],
      stackTable: [{}, { locationIndices: [1] }],
    };
    // A location lists its innermost call first, and the conversion must preserve that order.
    const { symbols } = convert(dictionary);
    const names = Array.from(symbols.lines.functionIndex, (index) =>
      stringAt(symbols.strings, symbols.functions.name[index]!),
    );
    expect(names).toEqual(["spin", "serve"]);
  });

  it("share common frames, starting from the root", () => {
    const { symbols } = convert({
      stackTable: [{}, { locationIndices: [3, 2, 1] }, { locationIndices: [2, 1] }],
    });
    expect(symbols.stacktraces.parent).toHaveLength(4);
  });

  it("show unknown locations, but not location 0", () => {
    const dictionary = {
      locationTable: [
        {},
        { mappingIndex: 1, address: "1", lines: [line(1, 1)] },
        {},
        { lines: [line(0, 7)] },
      ],
      stackTable: [{}, { locationIndices: [2, 0, 3, 1] }],
    };
    expect(stacksOf(convert(dictionary))).toEqual(["", "main;[unknown];[unknown]"]);
  });

  it.each<{ name: string; location: JsonObject; functions?: readonly JsonObject[]; want: string }>([
    {
      name: "the other lines if a function is missing",
      location: { lines: [line(9, 1), line(2, 1)] },
      want: "serve",
    },
    {
      name: "the system name if a function has no name",
      location: { lines: [line(1, 1)] },
      functions: [{}, { systemNameStrindex: 7, filenameStrindex: 8 }],
      want: "spin",
    },
    {
      name: "the file if nothing else is known about a function",
      location: { lines: [line(1, 1)] },
      functions: [{}, { nameStrindex: 99, systemNameStrindex: -1, filenameStrindex: 8 }],
      want: "main.go",
    },
    {
      name: "the address if the function is missing",
      location: { mappingIndex: 1, address: "5", lines: [line(9, 1)] },
      want: "0x5 in /usr/bin/api",
    },
    {
      name: "the address if the mapping is missing",
      location: { mappingIndex: 7, address: "5" },
      want: "0x5",
    },
    {
      name: "the binary if nothing else is known",
      location: { mappingIndex: 1 },
      want: "0x0 in /usr/bin/api",
    },
  ])("show the best information about a frame: $name", ({ location, functions, want }) => {
    const { symbols, profiles } = convert({
      locationTable: [{}, location],
      stackTable: [{}, { locationIndices: [1] }],
      ...(functions === undefined ? {} : { functionTable: [...functions] }),
    });
    const stacktrace = profiles[0]!.groups[0]!.stacktrace[1]!;
    const mapping = symbols.locations.mapping[symbols.stacktraces.location[stacktrace]!]!;
    const binary = stringAt(symbols.strings, symbols.mappings.filename[mapping]!);
    const shown = [framesOf(symbols, stacktrace).join(";"), binary].filter((part) => part !== "");
    expect(shown.join(" in ")).toBe(want);
  });

  it("keep the frames closest to the root if the depth is limited", () => {
    const stackTable = [{}, { locationIndices: [3, 2, 1] }, { locationIndices: [2, 1] }];
    const converted = convert({ stackTable }, { maxStacktraceDepth: 2 });
    expect(stacksOf(converted)).toEqual(["", "main;serve"]);
    expect(converted.counts.truncatedStacks).toBe(1);
  });

  it("do not count the empty location toward the depth limit", () => {
    const converted = convert(
      { stackTable: [{}, { locationIndices: [2, 0, 1] }] },
      { maxStacktraceDepth: 2 },
    );
    expect(stacksOf(converted)).toEqual(["", "main;serve"]);
  });

  it("count inlined calls as frames, and are rejected if these far outnumber the locations", () => {
    const locationTable = [{}, { lines: Array.from({ length: 500 }, () => line(1, 1)) }];
    const stackTable = [{}, { locationIndices: Array.from({ length: 500 }, () => 1) }];
    const cut = convert({ locationTable, stackTable }, { maxStacktraceDepth: 1200 });
    expect(stacksOf(cut)[1]!.split(";")).toHaveLength(1000);
    const profile = profileSketch([{ stackIndex: 1, values: [1] }]);
    const request = exportSketch({ profiles: [profile], dictionary: { locationTable, stackTable } });
    const limits = { ...DEFAULT_CONVERT_LIMITS, maxStacktraceDepth: 0 };
    const whole = convertOtlpExport(decodeOtlpExport(encodeCurrent(request)), { nowNanos: 0n, limits });
    expect(whole.rejections).toMatchObject([{ message: expect.stringContaining("more than 100000 frames") }]);
  });

  it("may be empty without a dictionary", () => {
    expect(
      stacksOf(convert({ stackTable: [{}], locationTable: [], functionTable: [], mappingTable: [] })),
    ).toEqual([""]);
  });
});

describe("mappings", () => {
  it.each<{
    name: string;
    locations: readonly JsonObject[];
    functions?: readonly JsonObject[];
    want: string;
  }>([
    {
      name: "have functions, files and lines if all their locations have them",
      locations: [{ mappingIndex: 1, address: "5", lines: [line(1, 1), line(2, 1)] }],
      want: "/usr/bin/api 7 0",
    },
    {
      name: "have no functions if one location has none",
      locations: [
        { mappingIndex: 1, address: "5", lines: [line(1, 1)] },
        { mappingIndex: 1, address: "6" },
      ],
      want: "/usr/bin/api 0 4096",
    },
    {
      name: "have no functions if a line has none",
      locations: [{ mappingIndex: 1, address: "5", lines: [line(0, 1)] }],
      want: "/usr/bin/api 0 4096",
    },
    {
      name: "have no lines if one is unknown",
      locations: [{ mappingIndex: 1, address: "5", lines: [line(1, 0)] }],
      want: "/usr/bin/api 3 0",
    },
    {
      name: "have no files if one is unknown",
      locations: [{ mappingIndex: 1, address: "5", lines: [line(1, 1)] }],
      functions: [{}, { nameStrindex: 5 }],
      want: "/usr/bin/api 5 0",
    },
    {
      name: "have no flags without locations",
      locations: [],
      want: "/usr/bin/api 0 4096",
    },
  ])("$name", ({ locations, functions, want }) => {
    const dictionary = {
      mappingTable: [{}, mapping],
      locationTable: [{}, ...locations],
      stackTable: [{}],
      ...(functions === undefined ? {} : { functionTable: [...functions] }),
    };
    expect(mappingsOf(convert(dictionary).symbols)).toEqual(["0 0", want]);
  });

  it("with functions need no addresses, so that locations with the same lines are merged", () => {
    const { symbols } = convert({
      locationTable: [
        {},
        { mappingIndex: 1, address: "5", lines: [line(1, 1)] },
        { mappingIndex: 1, address: "6", lines: [line(1, 1)] },
      ],
      stackTable: [{}, { locationIndices: [1] }, { locationIndices: [2] }],
    });
    expect([...symbols.locations.addressLow]).toEqual([0, 0]);
    expect(symbols.stacktraces.location).toHaveLength(2);
  });

  it("without functions keep 64-bit addresses", () => {
    const { symbols } = convert({
      locationTable: [{}, { mappingIndex: 1, address: "18446744071578845184" }],
      stackTable: [{}, { locationIndices: [1] }],
    });
    expect([symbols.locations.addressLow[1], symbols.locations.addressHigh[1]]).toEqual([
      0x8100_0000, 0xffff_ffff,
    ]);
  });
});

describe("strings", () => {
  const lengthened = (text: string): JsonObject => ({
    stringTable: ["", "samples", "count", "cpu", "nanoseconds", text],
    functionTable: [{}, { nameStrindex: 5 }],
    locationTable: [{}, { lines: [line(1, 1)] }],
    mappingTable: [{}],
    attributeTable: [{}],
    stackTable: [{}, { locationIndices: [1] }],
  });

  it.each([
    { text: "abcdefghijkl", want: "efghijkl" },
    { text: "abcdefgh", want: "abcdefgh" },
    // The length limit would cut the string in the middle of the three-byte euro sign.
    { text: "ab€defgh", want: "defgh" },
  ])("above the limit keep their end, in whole characters: $text", ({ text, want }) => {
    const converted = convert(lengthened(text), { maxSymbolValueLengthBytes: text === "ab€defgh" ? 7 : 8 });
    expect(stacksOf(converted)).toEqual(["", want]);
  });

  it("have an empty entry 0, whatever the table contains", () => {
    const { symbols } = convert({
      ...lengthened("x"),
      stringTable: ["oops", "samples", "count", "cpu", "nanoseconds", "x"],
    });
    expect([stringAt(symbols.strings, 0), stringAt(symbols.strings, 1)]).toEqual(["", "samples"]);
  });
});
