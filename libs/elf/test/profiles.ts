import { posix } from "node:path";
import { checkSymbols, stringAt, type Symbols } from "@hearth/symbols";
import { buildSymbols } from "@hearth/testing";

import { symbolize, type SymbolIndex } from "../src/index.ts";
import { openBytes, type Frame } from "./fixtures.ts";

export type Mapping = Readonly<Record<"start" | "limit" | "offset", number | bigint>>;

/** Returns symbols with one mapping, and one unnamed location for each address. */
export function profileAt(addresses: readonly number[], { start, limit, offset }: Mapping): Symbols {
  const { symbols } = buildSymbols(addresses.map((_, index) => `0x${index + 1}`));
  const half =
    (shift: bigint) =>
    (...values: (number | bigint)[]) =>
      Uint32Array.from([0, ...values], (value) => Number(BigInt.asUintN(32, BigInt(value) >> shift)));
  const [low, high] = [half(0n), half(32n)];
  const range = {
    startLow: low(start),
    startHigh: high(start),
    limitLow: low(limit),
    limitHigh: high(limit),
  };
  return {
    ...symbols,
    mappings: { ...symbols.mappings, ...range, offsetLow: low(offset) },
    locations: { ...symbols.locations, addressLow: low(...addresses), addressHigh: high(...addresses) },
  };
}

/**
 * Names the first mapping of a profile with an index, and returns the frames of each location.
 *
 * @param rename - changes the names in the index.
 */
export async function framesIn(
  index: Buffer,
  profile: Symbols,
  rename?: (name: string) => string,
): Promise<Frame[][]> {
  const opened = await openBytes(index);
  const named = await symbolize(profile, new Map([[1, rename ? renamed(opened, rename) : opened]]));
  checkSymbols(named);
  const { locations, lines, functions, strings } = named;
  return Array.from(locations.firstLine.subarray(1, -1), (first, location) =>
    Array.from(lines.functionIndex.subarray(first, locations.firstLine[location + 2]), (fn, depth) => ({
      name: stringAt(strings, functions.name[fn]!),
      file: posix.basename(stringAt(strings, functions.filename[fn]!)),
      line: lines.line[first + depth]!,
    })),
  );
}

function renamed(index: SymbolIndex, rename: (name: string) => string): SymbolIndex {
  return {
    header: index.header,
    async page(number) {
      const page = await index.page(number);
      const texts = Array.from(page.strings.offsets.subarray(1), (_, id) =>
        Buffer.from(rename(stringAt(page.strings, id))),
      );
      let end = 0;
      const offsets = Uint32Array.of(0, ...texts.map(({ length }) => (end += length)));
      return { ...page, strings: { bytes: Buffer.concat(texts), offsets } };
    },
  };
}
