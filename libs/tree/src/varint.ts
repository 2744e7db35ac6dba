import { grown, WORD } from "@hearth/columns";
import { DataLossError } from "@hearth/errors";

const TWO_POW_28 = 2 ** 28;
const TWO_POW_24 = 2 ** 24;

/**
 * Writes unsigned varints into a growable buffer. The encoding is little-endian base 128, as in
 * protobuf and Go.
 */
export class VarintWriter {
  #bytes: Uint8Array = new Uint8Array(1024);
  #length = 0;

  /** Writes a non-negative integer below 2^53. */
  uint(value: number): void {
    this.#reserve(10);
    let rest = value;
    while (rest >= TWO_POW_28) {
      this.#bytes[this.#length++] = (rest % 128) | 128;
      rest = Math.floor(rest / 128);
    }
    this.#small(rest);
  }

  /** Writes `high · 2^52 + low`, which must be below 2^63. */
  exact(low: number, high: number): void {
    if (high === 0) return this.uint(low);
    this.#reserve(10);
    // The value may be too large for a JavaScript number, so we write it in two parts. The lowest
    // 28 bits fill exactly four varint bytes, and the remaining bits are small enough to pass to
    // `uint`.
    const bottom = low % TWO_POW_28;
    const top = Math.floor(low / TWO_POW_28) + high * TWO_POW_24;
    for (let shift = 0; shift < 28; shift += 7)
      this.#bytes[this.#length++] = ((bottom >>> shift) & 127) | 128;
    this.uint(top);
  }

  bytes(bytes: Uint8Array): void {
    this.#reserve(bytes.length);
    this.#bytes.set(bytes, this.#length);
    this.#length += bytes.length;
  }

  /** Returns a copy of the written bytes. */
  finish(): Uint8Array<ArrayBuffer> {
    return Uint8Array.from(this.#bytes.subarray(0, this.#length));
  }

  #small(value: number): void {
    let rest = value;
    while (rest >= 128) {
      this.#bytes[this.#length++] = (rest & 127) | 128;
      rest >>>= 7;
    }
    this.#bytes[this.#length++] = rest;
  }

  #reserve(sizeBytes: number): void {
    this.#bytes = grown(this.#bytes, this.#length + sizeBytes);
  }
}

/** Reads the output of {@link VarintWriter}. Throws {@link DataLossError} for invalid bytes. */
export class VarintReader {
  /** The high part of the most recently read number, whose full value is `high · 2^52 + low`. */
  high = 0;
  readonly #bytes: Uint8Array;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  get remaining(): number {
    return this.#bytes.length - this.#at;
  }

  /** Reads a non-negative integer, and throws unless it is below `limit`. */
  uint(limit: number): number {
    const low = this.exact();
    // The product would turn every result into a float, and with it the reader's position.
    const value = this.high === 0 ? low : low + this.high * WORD;
    if (value >= limit)
      throw new DataLossError(`damaged data: number out of range: value=${value} limit=${limit}`);
    return value;
  }

  /** Reads an integer below 2^63. Returns its low part and leaves the high part in {@link high}. */
  exact(): number {
    this.high = 0;
    let value = 0;
    for (let shift = 0; shift < 28; shift += 7) {
      const byte = this.#byte();
      value |= (byte & 127) << shift;
      if (byte < 128) return value;
    }
    return this.#wide(value);
  }

  bytes(length: number): Uint8Array {
    if (length > this.remaining) throw new DataLossError("damaged data: unexpected end");
    this.#at += length;
    return this.#bytes.subarray(this.#at - length, this.#at);
  }

  /**
   * Finishes reading a varint that is longer than four bytes. `bottom` holds the 28 bits read so
   * far, and up to 35 more bits may follow.
   */
  #wide(bottom: number): number {
    let top = 0;
    let scale = 1;
    for (let count = 4; ; count++, scale *= 128) {
      const byte = this.#byte();
      top += (byte & 127) * scale;
      if (byte < 128) break;
      if (count === 9) throw new DataLossError("damaged data: number exceeds 63 bits");
    }
    if (top >= 2 ** 35) throw new DataLossError("damaged data: number exceeds 63 bits");
    this.high = Math.floor(top / TWO_POW_24);
    return bottom + (top % TWO_POW_24) * TWO_POW_28;
  }

  #byte(): number {
    if (this.#at >= this.#bytes.length) throw new DataLossError("damaged data: unexpected end");
    return this.#bytes[this.#at++]!;
  }
}
