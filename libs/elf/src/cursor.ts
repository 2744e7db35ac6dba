import { MAX_VARINT_BYTES, VarintReader } from "@hearth/columns";
import { InvalidArgumentError } from "@hearth/errors";
import { addressOf } from "./addresses.ts";

/** Longer names and paths are cut. The longest real names have about 7 KB. */
const MAX_TEXT_BYTES = 16 << 10;

/**
 * Reads little-endian data from an ELF section. Reading past its end throws `InvalidArgumentError`.
 */
export class Cursor extends VarintReader {
  readonly #section: string;

  constructor(bytes: Uint8Array, section: string) {
    super(bytes, (problem) => corruptSection(section, `a number is ${problem}`));
    this.#section = section;
  }

  corrupt(problem: string): InvalidArgumentError {
    return corruptSection(this.#section, problem);
  }

  seek(offset: number): this {
    if (!(offset >= 0 && offset <= this.bytes.length)) throw this.corrupt("it ends too early");
    this.position = offset | 0;
    return this;
  }

  /** Moves on by `count` bytes, and returns the position before them. */
  skip(count: number): number {
    const { position } = this;
    if (count > this.bytes.length - position) throw this.corrupt("it ends too early");
    this.position = (position + count) | 0;
    return position;
  }

  uint8(): number {
    return this.bytes[this.skip(1)]!;
  }

  uint32(): number {
    const { bytes } = this;
    const at = this.skip(4);
    return (bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24)) >>> 0;
  }

  /** Reads an unsigned number of any width. Values above 2^53 are rounded. */
  uint(sizeBytes: number): number {
    if (sizeBytes === 4) return this.uint32();
    const at = this.skip(sizeBytes);
    let value = 0;
    for (let i = sizeBytes - 1; i >= 0; i--) value = value * 256 + this.bytes[at + i]!;
    return value;
  }

  address(): number {
    return addressOf(this.uint32(), this.uint32());
  }

  /** Reads an unsigned LEB128 number. */
  unsigned(): number {
    return this.number(MAX_VARINT_BYTES);
  }

  /** Reads the low 32 bits of a signed LEB128 number. */
  signed(): number {
    const start = this.position;
    this.varint();
    const unusedBits = Math.max(0, 32 - 7 * (this.position - start));
    return (this.low << unusedBits) >> unusedBits;
  }

  /** Moves past a string that ends with a zero byte, and returns where it starts. */
  skipText(): number {
    const { bytes, position } = this;
    let end = position;
    while (end < bytes.length && bytes[end] !== 0) end++;
    return this.skip(end + 1 - position);
  }

  /** Returns the string at `offset`, without its zero byte and without moving. */
  textAt(offset: number): Uint8Array {
    if (!(offset >= 0 && offset < this.bytes.length)) throw this.corrupt("a string lies outside of it");
    const rest = this.bytes.subarray(offset, offset + MAX_TEXT_BYTES);
    const end = rest.indexOf(0);
    return end < 0 ? rest : rest.subarray(0, end);
  }
}

function corruptSection(section: string, problem: string): InvalidArgumentError {
  return new InvalidArgumentError(`the section ${section} is corrupt: ${problem}`);
}
