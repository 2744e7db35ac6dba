import { DataLossError } from "@hearth/errors";

/**
 * Writes numbers and strings in the compact binary encoding of the Raft log and the metastore's
 * state. Numbers must be integers with `0 <= n < 2^53`, and are encoded as LEB128 (seven bits per
 * byte, low bits first).
 */
export class ByteWriter {
  #bytes: Uint8Array;
  #length = 0;

  constructor(capacity = 256) {
    this.#bytes = new Uint8Array(capacity);
  }

  get length(): number {
    return this.#length;
  }

  /** A view of the written bytes, valid until the next write. */
  written(): Uint8Array {
    return this.#bytes.subarray(0, this.#length);
  }

  /** Discards the written bytes but keeps the buffer. */
  clear(): void {
    this.#length = 0;
  }

  integer(value: number): void {
    this.#reserve(8);
    let rest = value;
    while (rest >= 0x80) {
      this.#bytes[this.#length++] = (rest & 0x7f) | 0x80;
      rest = rest > 0x7fffffff ? Math.floor(rest / 0x80) : rest >>> 7;
    }
    this.#bytes[this.#length++] = rest;
  }

  uint32(value: number): void {
    this.#reserve(4);
    for (let shift = 0; shift < 32; shift += 8) this.#bytes[this.#length++] = value >>> shift;
  }

  bytes(value: Uint8Array): void {
    this.#reserve(value.length);
    this.#bytes.set(value, this.#length);
    this.#length += value.length;
  }

  string(value: string): void {
    const utf8 = encoder.encode(value);
    this.integer(utf8.length);
    this.bytes(utf8);
  }

  #reserve(count: number): void {
    const needed = this.#length + count;
    if (needed <= this.#bytes.length) return;
    const larger = new Uint8Array(Math.max(needed, this.#bytes.length * 2));
    larger.set(this.written());
    this.#bytes = larger;
  }
}

/**
 * Decodes data written by {@link ByteWriter}. Reading past the end throws a {@link DataLossError}.
 */
export class ByteReader {
  readonly #bytes: Uint8Array;
  readonly #end: number;
  #at: number;

  constructor(bytes: Uint8Array, start = 0, end = bytes.length) {
    this.#bytes = bytes;
    this.#at = start;
    this.#end = end;
  }

  get offset(): number {
    return this.#at;
  }

  get isAtEnd(): boolean {
    return this.#at >= this.#end;
  }

  integer(): number {
    const first = this.#at < this.#end ? this.#bytes[this.#at]! : 0x80;
    if (first < 0x80) {
      this.#at++;
      return first;
    }
    return this.#longInteger();
  }

  #longInteger(): number {
    let value = 0;
    let unit = 1;
    for (;;) {
      if (this.#at >= this.#end || unit > Number.MAX_SAFE_INTEGER) throw truncated();
      const byte = this.#bytes[this.#at++]!;
      value += (byte & 0x7f) * unit;
      if (byte < 0x80) return value;
      unit *= 0x80;
    }
  }

  uint32(): number {
    const at = this.#advance(4);
    const bytes = this.#bytes;
    return (bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24)) >>> 0;
  }

  /** Reads the next `count` bytes. The result is a view into the input rather than a copy. */
  bytes(count: number): Uint8Array {
    const at = this.#advance(count);
    return this.#bytes.subarray(at, at + count);
  }

  string(): string {
    return decoder.decode(this.bytes(this.integer()));
  }

  skip(count: number): void {
    this.#advance(count);
  }

  #advance(count: number): number {
    const at = this.#at;
    if (count > this.#end - at) throw truncated();
    this.#at = at + count;
    return at;
  }
}

const encoder = new TextEncoder();
// Throw on invalid UTF-8, because substituting replacement characters would silently alter the
// data.
const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

function truncated(): DataLossError {
  return new DataLossError("unexpected end of data");
}
