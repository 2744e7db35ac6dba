import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";

import { ByteWriter } from "./bytes.ts";
import { VarintReader, writeVarint } from "./varint.ts";

/** The slow, obvious reader. */
function modelRead(
  bytes: Uint8Array,
  start: number,
  maxBytes: number,
): { value: bigint; end: number } | string {
  let value = 0n;
  for (let index = 0; index < maxBytes; index++) {
    const byte = bytes[start + index];
    if (byte === undefined) return "truncated";
    value += BigInt(byte % 128) * 128n ** BigInt(index);
    if (byte < 128) return { value: value % 2n ** 64n, end: start + index + 1 };
  }
  return "too long";
}

function modelWrite(value: bigint): number[] {
  return value < 128n ? [Number(value)] : [Number(value % 128n) + 128, ...modelWrite(value / 128n)];
}

/** Returns what `read` returns and where it ends, or the problem and where the reader stays. */
function attempt(bytes: Uint8Array, start: number, read: (reader: VarintReader) => unknown): object {
  const reader = new VarintReader(bytes, (problem) => new Error(problem));
  reader.position = start;
  try {
    return { value: read(reader), end: reader.position };
  } catch (error) {
    return { problem: (error as Error).message, end: reader.position };
  }
}

/** Most bytes continue a varint, so that all lengths occur. */
const anyByte = fc.oneof({ weight: 5, arbitrary: fc.integer({ min: 128, max: 255 }) }, fc.nat(127));
const anyBytes = fc.array(anyByte, { maxLength: 14, size: "max" }).map((bytes) => Uint8Array.from(bytes));

function anyValue(maxBits: number): fc.Arbitrary<bigint> {
  return fc.nat(maxBits).chain((bits) => fc.bigInt({ min: 0n, max: 2n ** BigInt(bits) - 1n }));
}

describe("VarintReader", () => {
  it("reads any bytes as the model does, under every length limit", () => {
    fc.assert(
      fc.property(anyBytes, fc.nat(2), fc.integer({ min: 5, max: 10 }), (bytes, start, maxBytes) => {
        const want = modelRead(bytes, start, maxBytes);
        const expected = (convert: (value: bigint) => unknown): object =>
          typeof want === "string" ? { problem: want, end: start } : { ...want, value: convert(want.value) };
        const halves = attempt(bytes, start, (reader) => {
          reader.varint(maxBytes);
          return BigInt(reader.high) * 2n ** 32n + BigInt(reader.low);
        });
        expect(halves).toEqual(expected(BigInt));
        expect(attempt(bytes, start, (reader) => reader.number(maxBytes))).toEqual(expected(Number));
      }),
      { numRuns: 3000 },
    );
  });
});

describe("writing", () => {
  it("gives the model's bytes for any 64-bit number", () => {
    fc.assert(
      fc.property(anyValue(64), (value) => {
        const bytes = new Uint8Array(11);
        const end = writeVarint(bytes, 1, Number(value % 2n ** 32n), Number(value >> 32n));
        expect([...bytes.subarray(1, end)]).toEqual(modelWrite(value));
      }),
      { numRuns: 1000 },
    );
  });

  it("gives the model's bytes for safe integers and for exact values", () => {
    fc.assert(
      fc.property(anyValue(53), anyValue(63), (safe, exact) => {
        const out = new ByteWriter(1);
        out.integer(Number(safe));
        out.exact(Number(exact % 2n ** 52n), Number(exact >> 52n));
        expect([...out.written()]).toEqual([...modelWrite(safe), ...modelWrite(exact)]);
      }),
      { numRuns: 1000 },
    );
  });
});
