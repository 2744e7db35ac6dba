import type { StringColumn, Symbols } from "@hearth/symbols";
import { FOLDED_TEXT } from "@hearth/tree";

import { extended } from "./profile-sum.ts";

/**
 * Returns a copy of `symbols` with one new stack trace for each entry in `cut`. Each new stack
 * trace extends the original with a placeholder frame named `other`, which represents the frames
 * removed by truncation.
 *
 * @param cut - the stack traces to extend. The stack trace created from `cut[i]` gets the index
 *   `symbols.stacktraces.parent.length + i`.
 */
export function withOtherFrames(symbols: Symbols, cut: readonly number[]): Symbols {
  const { strings, mappings, functions, locations, lines, stacktraces } = symbols;
  const text = strings.offsets.length - 1;
  // Every location needs a mapping, and any mapping will do for the placeholder location.
  const mapping = Math.min(1, mappings.flags.length - 1);
  return {
    mappings,
    strings: withString(strings, FOLDED_TEXT),
    functions: {
      name: extended(functions.name, [text]),
      systemName: extended(functions.systemName, [text]),
      filename: extended(functions.filename, [0]),
      startLine: extended(functions.startLine, [0]),
    },
    locations: {
      mapping: extended(locations.mapping, [mapping]),
      addressLow: extended(locations.addressLow, [0]),
      addressHigh: extended(locations.addressHigh, [0]),
      firstLine: extended(locations.firstLine, [lines.line.length + 1]),
      isFolded: extended(locations.isFolded, [0]),
    },
    lines: {
      functionIndex: extended(lines.functionIndex, [functions.name.length]),
      line: extended(lines.line, [0]),
    },
    stacktraces: {
      parent: extended(stacktraces.parent, cut),
      location: extended(
        stacktraces.location,
        cut.map(() => locations.mapping.length),
      ),
    },
  };
}

function withString({ bytes, offsets }: StringColumn, text: string): StringColumn {
  const added = new TextEncoder().encode(text);
  return { bytes: extended(bytes, added), offsets: extended(offsets, [bytes.length + added.length]) };
}
