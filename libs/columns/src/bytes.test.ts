import { anyCodePoint } from "@hearth/testing/any-code-point";
import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";

import { ByteReader, ByteWriter } from "./bytes.ts";

describe("ByteWriter and ByteReader", () => {
  it("preserve all integers below 2^53 and all strings", () => {
    const item = fc.oneof(fc.maxSafeNat(), fc.string({ unit: anyCodePoint }));
    fc.assert(
      fc.property(fc.array(item), (items) => {
        const out = new ByteWriter(1);
        for (const value of items) {
          if (typeof value === "number") out.integer(value);
          else out.string(value);
        }
        const reader = new ByteReader(out.written());
        const read = items.map((value) => (typeof value === "number" ? reader.integer() : reader.string()));
        expect(read).toEqual(items);
        expect(reader.isAtEnd).toBe(true);
      }),
    );
  });

  it.each([0, 127, 128, 2 ** 31 - 1, 2 ** 31, 2 ** 32, 2 ** 53 - 1])("preserve %d", (value) => {
    const out = new ByteWriter();
    out.integer(value);
    expect(new ByteReader(out.written()).integer()).toBe(value);
  });

  it.each([
    { name: "an unfinished integer", bytes: [0x80], read: (r: ByteReader) => r.integer() },
    { name: "an integer beyond 2^53", bytes: Array(9).fill(0xff), read: (r: ByteReader) => r.integer() },
    { name: "a truncated string", bytes: [5, 65], read: (r: ByteReader) => r.string() },
    { name: "a truncated 32-bit number", bytes: [1, 2, 3], read: (r: ByteReader) => r.uint32() },
  ])("reject $name", ({ bytes, read }) => {
    expect(() => read(new ByteReader(Uint8Array.from(bytes)))).toThrow("end of data");
  });
});
