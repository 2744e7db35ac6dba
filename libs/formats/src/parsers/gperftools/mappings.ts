import { scaledLimit } from "@hearth/runtime/scaled-limit";
import type { Mapping } from "../../parsed/parsed-call-tree.ts";
import { FormatError } from "../../parsed/format-error.ts";
import { Lines } from "../../reading/text.ts";

const MAX_LINES = scaledLimit(1 << 20);
const EXECUTABLE_RANGE = /^([\da-f]{1,16})-([\da-f]{1,16}) ..x. ([\da-f]{1,16}) \S+ \d+/;

/** Reads the executable ranges from a copy of `/proc/self/maps`, and sorts them by address. */
export function readMappings(bytes: Uint8Array): Mapping[] {
  const mappings: Mapping[] = [];
  for (const lines = new Lines(bytes); lines.next();) {
    if (lines.number > MAX_LINES)
      throw new FormatError(
        `gperftools: the memory map has too many lines: limit=${MAX_LINES} (follows -memory-limit)`,
      );
    const line = lines.text().trimStart();
    const match = EXECUTABLE_RANGE.exec(line);
    if (match === null) continue;
    mappings.push({
      start: BigInt(`0x${match[1]}`),
      limit: BigInt(`0x${match[2]}`),
      fileOffset: BigInt(`0x${match[3]}`),
      filename: line.slice(match[0].length).trimStart(),
    });
  }
  return mappings.sort((a, b) => Number(a.start - b.start));
}

export function findMapping(sorted: readonly Mapping[], address: bigint): Mapping | undefined {
  let [low, high] = [0, sorted.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    const mapping = sorted[middle]!;
    if (address < mapping.start) high = middle;
    else if (address >= mapping.limit) low = middle + 1;
    else return mapping;
  }
  return undefined;
}
