import { SymbolsBuilder, type Symbols } from "@hearth/symbols";

import { extended, movedValues, type ProfileSum, valuedStacktraces } from "./profile-sum.ts";

export const NO_START_LINES =
  "Go would reject this profile, because its functions have no start lines (Function.start_line); " +
  "eBPF profilers and other languages send none, so profile the program with Go 1.20 or later, through the SDK or the scraper";

/**
 * Tells whether Go's compiler accepts a profile. It reads the last two locations of each stack, and
 * one function with a start line among them is enough. Source: `cmd/internal/pgo/pprof.go`.
 */
export function hasStartLines(sum: ProfileSum): boolean {
  const { stacktraces, locations, lines, functions } = sum.symbols;
  const hasStartLine = (stack: number): boolean => {
    const location = stacktraces.location[stack]!;
    const own = lines.functionIndex.subarray(
      locations.firstLine[location],
      locations.firstLine[location + 1],
    );
    return own.some((index) => functions.startLine[index] !== 0);
  };
  return valuedStacktraces(sum).some(
    (stack) => hasStartLine(stack) || hasStartLine(stacktraces.parent[stack]!),
  );
}

/**
 * Clears the line number of every stack's leaf function, so that samples from different lines in
 * the same callee can be merged.
 *
 * A location that is the leaf of one stack can be a call site in another, or further up in the same
 * stack, and the compiler needs the line of every call site. Each stack therefore gets a new leaf,
 * which is a copy of the location.
 */
export function joinCallees(sum: ProfileSum): ProfileSum {
  const { parent, location } = sum.symbols.stacktraces;
  const valued = valuedStacktraces(sum);
  const locationCount = sum.symbols.locations.mapping.length;
  const copyOf = new Map<number, number>();
  const leaves = valued.map((stack) => {
    if (!copyOf.has(location[stack]!)) copyOf.set(location[stack]!, locationCount + copyOf.size);
    return copyOf.get(location[stack]!)!;
  });
  const stacktraces = {
    parent: extended(
      parent,
      valued.map((stack) => parent[stack]!),
    ),
    location: extended(location, leaves),
  };
  const added = valued.map((_, index) => parent.length + index);
  const builder = new SymbolsBuilder();
  const map = builder.merge({ ...withLeafCopies(sum.symbols, [...copyOf.keys()]), stacktraces }, added);
  const own = added.map((stack) => map[stack]!);
  return { symbols: builder.build(), values: movedValues(sum, own, builder.stacktraceCount) };
}

/**
 * Appends a copy of each given location, in which the innermost function has no line number. The
 * functions that it was inlined into keep their lines, because those are call sites.
 */
function withLeafCopies(symbols: Symbols, originals: readonly number[]): Symbols {
  const { locations, lines } = symbols;
  const lineCount = locations.firstLine[locations.mapping.length]!;
  const functionIndex: number[] = [];
  const line: number[] = [];
  const lineEnds = originals.map((original) => {
    const first = locations.firstLine[original]!;
    for (let at = first; at < locations.firstLine[original + 1]!; at++) {
      functionIndex.push(lines.functionIndex[at]!);
      line.push(at === first ? 0 : lines.line[at]!);
    }
    return lineCount + line.length;
  });
  const copied = <T extends Column>(column: T): T =>
    extended(
      column,
      originals.map((original) => column[original]!),
    );
  return {
    ...symbols,
    locations: {
      mapping: copied(locations.mapping),
      addressLow: copied(locations.addressLow),
      addressHigh: copied(locations.addressHigh),
      isFolded: copied(locations.isFolded),
      firstLine: extended(locations.firstLine, lineEnds),
    },
    lines: { functionIndex: extended(lines.functionIndex, functionIndex), line: extended(lines.line, line) },
  };
}

type Column = Uint8Array | Uint32Array | Int32Array;
