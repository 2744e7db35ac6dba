import fc from "fast-check";

/**
 * Generates any Unicode character, as the `unit` of a string. fast-check's own unit `binary` has
 * the same range, but first spends two seconds per test file on a table of all characters.
 */
export const anyCodePoint: fc.Arbitrary<string> = fc
  .oneof(fc.nat(0x7f), fc.nat(0xd7ff), fc.integer({ min: 0xe000, max: 0x10_ffff }))
  .map((codePoint) => String.fromCodePoint(codePoint));
