import { heap } from "@hearth/columns";
import { stringAt, type Symbols } from "@hearth/symbols";
import { describe, expect, it } from "@jest/globals";

import { buildCallTree, functionNames } from "./dataset-call-tree.ts";

/**
 * Builds the symbols for a single stack trace, whose only location has an address but no function.
 */
function symbolsOf({ binary, address }: { binary: string; address: bigint }): Symbols {
  const bytes = Buffer.from(binary);
  const zeros = new Uint32Array(2);
  const addresses = { startLow: zeros, startHigh: zeros, limitLow: zeros, limitHigh: zeros };
  return {
    strings: { bytes, offsets: Uint32Array.of(0, 0, bytes.length) },
    mappings: {
      ...addresses,
      offsetLow: zeros,
      offsetHigh: zeros,
      filename: Uint32Array.of(0, 1),
      buildId: zeros,
      flags: new Uint8Array(2),
    },
    functions: {
      name: new Uint32Array(1),
      systemName: new Uint32Array(1),
      filename: new Uint32Array(1),
      startLine: new Int32Array(1),
    },
    locations: {
      mapping: Uint32Array.of(0, 1),
      addressLow: Uint32Array.of(0, Number(address & 0xff_ff_ff_ffn)),
      addressHigh: Uint32Array.of(0, Number(address >> 32n)),
      firstLine: new Uint32Array(3),
      isFolded: new Uint8Array(2),
    },
    lines: { functionIndex: new Uint32Array(0), line: new Int32Array(0) },
    stacktraces: { parent: Uint32Array.of(0, 0), location: Uint32Array.of(0, 1) },
  };
}

describe("a frame without a function", () => {
  it.each([
    { binary: "/usr/bin/app", address: 0x40_02_00n, want: "app!0x400200" },
    { binary: "/usr/bin/app", address: 0x7fff_0000_1000n, want: "app!0x7fff00001000" },
    { binary: "", address: 0x10n, want: "unknown!0x10" },
    { binary: "/usr/bin/app", address: 0n, want: "[app]" },
    { binary: "", address: 0n, want: "[unknown]" },
    { binary: "/usr/bin/", address: 0n, want: "[unknown]" },
    { binary: `/${"a".repeat(1000)}${"b".repeat(128)}`, address: 1n, want: `${"b".repeat(128)}!0x1` },
    { binary: `/${"é".repeat(1000)}b`, address: 1n, want: `${"é".repeat(63)}b!0x1` },
  ])("is called $want", ({ want, ...location }) => {
    const symbols = symbolsOf(location);
    const { names, name, nodeOf } = buildCallTree(symbols, functionNames(symbols, heap), heap);
    expect(stringAt(names, name[nodeOf[1]!]!)).toBe(want);
  });
});
