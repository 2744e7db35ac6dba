import { SymbolsBuilder, type Symbols, unsymbolizedMappings } from "@hearth/symbols";

import { movedValues, type ProfileSum, valuedStacktraces } from "./profile-sum.ts";

/**
 * Adds up the stacks that have the same functions. Lines and addresses change with every release,
 * so a profile with them grows with the number of releases, whatever its node limit. Frames without
 * a name keep their address and their binary's build ID, since nothing else identifies them.
 */
export function withoutLines(sum: ProfileSum): ProfileSum {
  const { functions, locations, lines } = sum.symbols;
  const ifUnnamed = (word: number, i: number): number =>
    locations.firstLine[i] === locations.firstLine[i + 1] ? word : 0;
  const symbols: Symbols = {
    ...sum.symbols,
    mappings: withoutBuilds(sum.symbols),
    functions: { ...functions, startLine: functions.startLine.map(() => 0) },
    locations: {
      ...locations,
      addressLow: locations.addressLow.map(ifUnnamed),
      addressHigh: locations.addressHigh.map(ifUnnamed),
    },
    lines: { ...lines, line: lines.line.map(() => 0) },
  };
  const valued = valuedStacktraces(sum);
  const builder = new SymbolsBuilder();
  const map = builder.merge(symbols, valued);
  const own = valued.map((stack) => map[stack]!);
  return { symbols: builder.build(), values: movedValues(sum, own, builder.stacktraceCount) };
}

function withoutBuilds(symbols: Symbols): Symbols["mappings"] {
  const { mappings } = symbols;
  const unnamed = new Set(unsymbolizedMappings(symbols));
  const cleared = (column: Uint32Array): Uint32Array => column.map((word, i) => (unnamed.has(i) ? word : 0));
  return {
    ...mappings,
    startLow: cleared(mappings.startLow),
    startHigh: cleared(mappings.startHigh),
    limitLow: cleared(mappings.limitLow),
    limitHigh: cleared(mappings.limitHigh),
    offsetLow: cleared(mappings.offsetLow),
    offsetHigh: cleared(mappings.offsetHigh),
    buildId: cleared(mappings.buildId),
  };
}
