import { describe, expect, it } from "@jest/globals";

import { addressName } from "./unsymbolized-frames.ts";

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
  ])("is called $want", ({ binary, address, want }) => {
    const halves = { low: Number(address & 0xff_ff_ff_ffn), high: Number(address >> 32n) };
    expect(addressName(Buffer.from(binary), halves)).toBe(want);
  });
});
