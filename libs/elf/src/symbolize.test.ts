import { describe, expect, it } from "@jest/globals";
import { DataLossError, ResourceExhaustedError, UnavailableError } from "@hearth/errors";
import type { Symbols } from "@hearth/symbols";
import { buildElf, buildSymbols } from "@hearth/testing";

import { readElf, symbolize } from "./index.ts";
import { sourceOf } from "./range-source.ts";
import { fixtureFile, FIXTURES, indexOf, openBytes, type Fixture, type Frame } from "../test/fixtures.ts";
import { framesIn, profileAt } from "../test/profiles.ts";

const PAGE_BYTES = 4096;
const NAMES_ONLY = new Set(["c-names", "c-dynsym", "c-minidebuginfo", "cpp-split"]);

/** The ways in which profilers describe a mapping, as the distance by which it is moved. */
const STYLES = {
  "the addresses of the file": () => 0,
  "the addresses of a process": ({ isPositionIndependent }: Fixture) =>
    isPositionIndependent ? 0x55_d4_3a_7c_00_00 : 0,
  "a mapping without a range": () => undefined,
};

/** Returns symbols with one unnamed location for each address of a fixture. */
function profileOf({ addresses, segments }: Fixture, bias: number | undefined): Symbols {
  const { address, offset, size } = segments[0]!;
  const down = (value: number): number => value - (value % PAGE_BYTES);
  const [start, limit, fileOffset] =
    bias === undefined
      ? [0, 0, 0]
      : [bias + down(address), bias + down(address + size + PAGE_BYTES - 1), down(offset)];
  const moved = addresses.map((each) => each.address + (bias ?? 0));
  return profileAt(moved, { start, limit, offset: fileOffset });
}

/** Demanglers differ in details, so we compare only the last word of a function's own name. */
function comparable({ name, file = "", line = 0 }: Frame): string {
  let own = name
    .replaceAll(/operator ?(?:\(\)|<<?|[^\w\s(<]+)/gu, "operator")
    .replace(/ \(\.[\w.]+\)$|\.cold$|\.\w+\.\d+$/u, "");
  for (let before = ""; before !== own;)
    [before, own] = [own, own.replaceAll(/<[^<>]*>|\([^()]*\)|\[[^[\]]*\]| const$/gu, "")];
  return `${/\w*$/u.exec(own)![0]} ${file}:${line}`;
}

describe.each(Object.entries(FIXTURES))("%s", (name, fixture) => {
  it.each(Object.entries(STYLES))(
    "has the frames that llvm-symbolizer finds, given %s",
    async (_, biasOf) => {
      const { bytes, hasLines } = await indexOf(fixtureFile(name));
      const found = await framesIn(bytes, profileOf(fixture, biasOf(fixture)));
      expect(found.map((frames) => frames.map(comparable))).toEqual(
        fixture.addresses.map(({ frames }) => frames.map(comparable)),
      );
      expect(hasLines).toBe(!NAMES_ONLY.has(name));
    },
  );
});

describe("a file that Alloy has stripped", () => {
  /** Does what `OnlyKeepDebug` of Parca's agent does, which Alloy uses. */
  async function stripped(name: string): Promise<Buffer> {
    const file = fixtureFile(name);
    const { sections, segments } = await readElf(sourceOf(file));
    const isKept = /^\.(?:z?debug_|gopclntab|go\.buildinfo|plt$|plt\.got|comment)/u;
    for (const [index, section] of sections.entries()) {
      if ([0, 2, 3, 4, 7, 11].includes(section.type) || isKept.test(section.name)) continue;
      const at = file.readUInt32LE(40) + 64 * index;
      file.fill(0, at + 32, at + 40).writeUInt32LE(8, at + 4);
    }
    for (const [index, { type }] of segments.entries())
      if (type !== 4) file.writeUInt32LE(0, file.readUInt32LE(32) + 56 * index);
    // The entry point is lost too.
    return file.fill(0, 24, 32);
  }

  async function framesAfterStripping(name: string, bias: number | undefined): Promise<string[][]> {
    const { bytes } = await indexOf(await stripped(name));
    return (await framesIn(bytes, profileOf(FIXTURES[name]!, bias))).map((frames) => frames.map(comparable));
  }

  it.each(["c-gcc-pie", "c-gcc-fixed", "c-lld", "c-arm64", "c-names", "c-dynsym", "cpp-clang"])(
    "has all frames of %s, given the addresses of the file",
    async (name) => {
      const want = FIXTURES[name]!.addresses.map(({ frames }) => frames.map(comparable));
      expect([await framesAfterStripping(name, 0), await framesAfterStripping(name, undefined)]).toEqual([
        want,
        want,
      ]);
    },
  );

  it("names the functions of a Go program that has neither symbols nor DWARF", async () => {
    const outermost = (frames: readonly string[]) => frames.at(-1)?.split(" ")[0];
    expect((await framesAfterStripping("go-stripped-arm64", 0)).map(outermost)).toEqual(
      FIXTURES["go-stripped-arm64"]!.addresses.map(({ frames }) => outermost(frames.map(comparable))),
    );
  });

  it("names nothing at the addresses of a process, which only the lost segments could translate", async () => {
    expect((await framesAfterStripping("c-lld", 0x55_d4_3a_7c_00_00)).flat()).toEqual([]);
  });
});

describe("a file whose DWARF cannot be used", () => {
  const corrupt = fixtureFile("c-gcc-fixed");
  corrupt.fill(0x81, corrupt.indexOf("GNU C17") - 4000, corrupt.indexOf("GNU C17"));

  it.each([
    {
      name: "c-gcc-fixed",
      file: corrupt,
      options: {},
      want: { problem: expect.stringContaining("is corrupt") },
    },
    { name: "cpp-clang", options: { memoryBytes: 100_000 }, want: { isOverBudget: true } },
    {
      name: "cpp-dwz",
      options: { openSupplement: async () => undefined },
      want: { missingSupplement: FIXTURES["cpp-dwz"]!.supplementId },
    },
  ])("still names its functions, and says why: $want", async ({ name, file, options, want }) => {
    const built = await indexOf(file ?? fixtureFile(name), options);
    expect(built).toMatchObject({ hasLines: false, ...want });
    const fixture = FIXTURES[name]!;
    const found = await framesIn(built.bytes, profileOf(fixture, undefined));
    expect(found.map((frames) => frames.map(comparable))).toEqual(
      fixture.addresses.map(({ frames }) => [comparable({ name: frames.at(-1)!.name })]),
    );
  });
});

it.each([
  { file: buildElf({ is32Bit: true }), want: "only 64-bit little-endian" },
  { file: buildElf({}), want: "no executable code" },
])("rejects a file that it cannot index: $want", async ({ file, want }) => {
  await expect(indexOf(file)).rejects.toThrow(want);
});

it("keeps the names that a profile has, and the addresses that are in no function", async () => {
  const { address } = FIXTURES["c-gcc-fixed"]!.addresses[0]!;
  const { symbols } = buildSymbols(["own", "0x401fff", `0x${address.toString(16)}`]);
  const index = await openBytes((await indexOf(fixtureFile("c-gcc-fixed"))).bytes);
  const { locations, lines } = await symbolize(symbols, new Map([[1, index]]));
  expect([...locations.addressLow]).toEqual([0, 4096, 0x40_1f_ff, 0]);
  expect([...locations.firstLine.subarray(0, 4)]).toEqual([0, 0, 1, 1]);
  expect(lines.functionIndex[0]).toBe(symbols.lines.functionIndex[0]);
});

it("notices any corrupt byte of an index, or gives the same frames", async () => {
  const fixture = FIXTURES["c-gcc-pie"]!;
  const { bytes } = await indexOf(fixtureFile("c-gcc-pie"));
  const want = JSON.stringify(await framesIn(bytes, profileOf(fixture, 0)));
  for (const at of bytes.keys()) {
    const outcome = await framesIn(
      Buffer.from(bytes).fill(bytes[at]! ^ 0x10, at, at + 1),
      profileOf(fixture, 0),
    ).then(
      (frames) => JSON.stringify(frames) === want,
      (error: unknown) => error instanceof DataLossError,
    );
    expect([at, outcome]).toEqual([at, true]);
  }
});

it("does not blame the size of a file for an outage while its names are indexed", async () => {
  const errors = [new ResourceExhaustedError("too large"), new UnavailableError("down")];
  const demangle = (): never => {
    throw errors.shift()!;
  };
  await expect(indexOf(fixtureFile("cpp-clang"), { demangle })).rejects.toThrow("down");
});
