import { MAX_VARINT_BYTES, VarintReader } from "@hearth/columns";
import { DataLossError } from "@hearth/errors";

/** Reads the numbers of an encoded tree. Throws {@link DataLossError} if one is out of range. */
export class CheckedReader {
  /** The high part of the last result of {@link exact}, whose value is `high · 2^52 + low`. */
  high = 0;
  readonly #input: VarintReader;

  constructor(bytes: Uint8Array) {
    this.#input = new VarintReader(bytes, (problem) =>
      problem === "truncated" ? unexpectedEnd() : tooLarge(),
    );
  }

  get remaining(): number {
    return this.#input.bytes.length - this.#input.position;
  }

  /** Reads a non-negative integer, and throws unless it is below `limit`. */
  uint(limit: number): number {
    const start = this.#input.position;
    const value = this.#input.number(MAX_VARINT_BYTES);
    this.#check63Bits(start);
    if (value >= limit)
      throw new DataLossError(`corrupt data: number out of range: value=${value} limit=${limit}`);
    return value;
  }

  /** Reads an integer below 2^63. Returns its low part and leaves the high part in {@link high}. */
  exact(): number {
    const input = this.#input;
    const start = input.position;
    input.varint();
    this.#check63Bits(start);
    this.high = input.high >>> 20;
    return (input.high & 0xf_ff_ff) * 2 ** 32 + input.low;
  }

  bytes(length: number): Uint8Array {
    if (length > this.remaining) throw unexpectedEnd();
    const end = (this.#input.position += length);
    return this.#input.bytes.subarray(end - length, end);
  }

  /** Nine bytes hold 63 bits, so a tenth must add nothing. */
  #check63Bits(start: number): void {
    const { bytes, position } = this.#input;
    if (position - start === MAX_VARINT_BYTES && bytes[position - 1] !== 0) throw tooLarge();
  }
}

function unexpectedEnd(): DataLossError {
  return new DataLossError("corrupt data: unexpected end");
}

function tooLarge(): DataLossError {
  return new DataLossError("corrupt data: number exceeds 63 bits");
}
