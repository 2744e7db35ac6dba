import { FormatError } from "../../parsed/format-error.ts";
import type { Chunk } from "./chunks.ts";

/** The first byte of a string, which says how the rest is encoded. */
export const StringTag = { null: 0, empty: 1, constant: 2, utf8: 3, chars: 4, latin1: 5 } as const;

/**
 * The length of the longest name that the JVM allows. Longer strings are truncated, which is safe
 * because we only need names and short settings.
 */
const MAX_STRING_LENGTH = 65_535;
const CONTINUATION_BITS = 0x80_80_80_80 | 0;
const TWO_32 = 2 ** 32;

/** Thrown when part of a chunk is corrupt. The other parts may still be readable. */
export class CorruptionError extends FormatError {}

/**
 * Reads primitive values from a chunk of a JFR file. For speed, integer reads are not
 * bounds-checked: callers use {@link checkEnd} once per record.
 */
export class ChunkReader {
  readonly bytes: Uint8Array;
  /** Whether integers have a variable length, with seven bits per byte, instead of a fixed one. */
  readonly isCompressed: boolean;
  position = 0;
  /** The two halves of the last integer read, as signed 32-bit values. */
  low = 0;
  high = 0;
  readonly #view: DataView;
  readonly #chunkNumber: number;

  constructor(chunk: Chunk) {
    this.bytes = chunk.bytes;
    this.#view = chunk.view;
    this.#chunkNumber = chunk.number;
    this.isCompressed = chunk.hasCompressedIntegers;
  }

  /**
   * Reads an integer into {@link low} and {@link high}.
   *
   * @param widthBytes - the integer's size when it is not compressed.
   */
  integer(widthBytes: number): void {
    if (!this.isCompressed) return this.fixed(widthBytes);
    const bytes = this.bytes;
    let position = this.position;
    let byte = bytes[position++]!;
    let low = byte & 0x7f;
    for (let shift = 7; byte >= 0x80 && shift < 28; shift += 7) {
      byte = bytes[position++]!;
      low |= (byte & 0x7f) << shift;
    }
    this.position = position;
    this.low = low;
    this.high = 0;
    if (byte >= 0x80) this.#upperBits();
  }

  /** Reads a big-endian integer into {@link low} and {@link high}. */
  fixed(widthBytes: number): void {
    let low = 0;
    let high = 0;
    for (let index = 0; index < widthBytes; index++) {
      high = (high << 8) | (low >>> 24);
      low = (low << 8) | this.bytes[this.position++]!;
    }
    this.low = low;
    this.high = high;
  }

  int(): number {
    this.integer(4);
    return this.low;
  }

  /** Reads a signed 64-bit integer. Values beyond 2^53 are rounded. */
  long(): number {
    this.integer(8);
    return joinHalves(this.low, this.high);
  }

  /** Reads the length of a list, and checks that the chunk has room for that many elements. */
  count(): number {
    const count = this.int();
    if (count < 0 || count > this.bytes.length - this.position) throw this.corrupt("a list is too long");
    return count;
  }

  /** Moves to the event at `offset`, reads its size, and returns the offset at which it ends. */
  openEvent(offset: number): number {
    // Offsets may come from 64-bit fields. If one were stored as a float, V8 would box `position`
    // in every reader from then on.
    this.position = Math.min(offset, this.bytes.length) | 0;
    const end = this.position + this.int();
    if (end <= this.position || end > this.bytes.length) throw this.corrupt("an event has an invalid size");
    return end;
  }

  checkEnd(end: number): void {
    if (this.position > end) throw this.corrupt("an event is longer than its declared size");
  }

  skipIntegers(count: number, widthBytes: number): void {
    if (!this.isCompressed) {
      this.position += count * widthBytes;
      return;
    }
    const view = this.#view;
    const safeEnd = this.bytes.length - 4;
    for (let rest = count; rest > 0 && this.position <= this.bytes.length;) {
      let position = this.position;
      while (rest >= 4 && position <= safeEnd) {
        const ends = ~view.getInt32(position, true) & CONTINUATION_BITS;
        if (ends === 0) break;
        // Skip all integers that end within the next four bytes. `ends` has one bit set for each of
        // them, and the multiplication adds up those bits in the top byte.
        position += 4 - (Math.clz32(ends) >> 3);
        rest -= Math.imul(ends >>> 7, 0x01_01_01_01) >>> 24;
      }
      this.position = position;
      if (rest-- > 0) this.integer(widthBytes);
    }
  }

  /**
   * Reads consecutive compressed integers into `[start, end)` of both arrays. Most of a recording
   * goes through this loop, so it is unrolled, which helps the processor to predict each length.
   */
  compressedIntegers(start: number, end: number, lows: Int32Array, highs: Int32Array): void {
    const bytes = this.bytes;
    let position = this.position;
    for (let index = start; index < end; index++) {
      let byte = bytes[position++]!;
      let low = byte & 0x7f;
      let high = 0;
      if (byte >= 0x80) {
        low |= ((byte = bytes[position++]!) & 0x7f) << 7;
        if (byte >= 0x80) {
          low |= ((byte = bytes[position++]!) & 0x7f) << 14;
          if (byte >= 0x80) {
            low |= ((byte = bytes[position++]!) & 0x7f) << 21;
            if (byte >= 0x80) {
              low |= (byte = bytes[position++]!) << 28;
              high = (byte & 0x7f) >> 4;
              for (let shift = 3; byte >= 0x80 && shift < 24; shift += 7) {
                byte = bytes[position++]!;
                high |= (byte & 0x7f) << shift;
              }
              if (byte >= 0x80) high |= bytes[position++]! << 24;
            }
          }
        }
      }
      lows[index] = low;
      highs[index] = high;
    }
    this.position = position;
  }

  skipString(): void {
    const tag = this.bytes[this.position++];
    if (tag === StringTag.null || tag === StringTag.empty) return;
    if (tag === StringTag.constant) return this.integer(8);
    if (tag === StringTag.chars) return this.skipIntegers(this.count(), 2);
    if (tag !== StringTag.utf8 && tag !== StringTag.latin1) throw this.corrupt("a string has no valid tag");
    const length = this.count();
    this.position += length;
  }

  /**
   * Decodes the string at `offset` without moving the reader. Returns an empty string for null and
   * for references to the constant pool.
   */
  stringAt(offset: number): string {
    const tag = this.bytes[offset]!;
    if (tag < StringTag.utf8) return "";
    const utf8 = this.utf8At(offset);
    if (utf8 !== undefined) return decodeModifiedUtf8(utf8);
    const { position } = this;
    this.position = offset + 1;
    const text = this.#characters(tag, Math.min(this.count(), MAX_STRING_LENGTH));
    this.position = position;
    return text;
  }

  /**
   * Returns the unchecked bytes of the string at `offset` without moving the reader, or undefined
   * if the string is not stored as UTF-8.
   */
  utf8At(offset: number): Uint8Array | undefined {
    if (this.bytes[offset] !== StringTag.utf8) return undefined;
    const { position } = this;
    this.position = offset + 1;
    const length = Math.min(this.count(), MAX_STRING_LENGTH);
    const start = this.position;
    this.position = position;
    return this.bytes.subarray(start, start + length);
  }

  /** Creates an error that gives the position but no content, which might include secrets. */
  corrupt(problem: string): CorruptionError {
    return new CorruptionError(
      `jfr: chunk ${this.#chunkNumber} is corrupt at byte ${this.position}: ${problem}`,
    );
  }

  #characters(tag: number, length: number): string {
    const codes: number[] = [];
    while (codes.length < length) {
      if (tag === StringTag.chars) this.integer(2);
      else this.fixed(1);
      codes.push(this.low);
    }
    return String.fromCharCode(...codes);
  }

  /**
   * Reads bytes five to nine of a compressed integer. Unlike in LEB128, the ninth byte has no
   * continuation bit, so all its eight bits are data.
   */
  #upperBits(): void {
    const bytes = this.bytes;
    let position = this.position;
    let byte = bytes[position++]!;
    this.low |= byte << 28;
    let high = (byte & 0x7f) >> 4;
    for (let shift = 3; byte >= 0x80 && shift < 24; shift += 7) {
      byte = bytes[position++]!;
      high |= (byte & 0x7f) << shift;
    }
    if (byte >= 0x80) high |= bytes[position++]! << 24;
    this.position = position;
    this.high = high;
  }
}

export function joinHalves(low: number, high: number): number {
  return high * TWO_32 + (low >>> 0);
}

const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

/**
 * Decodes standard UTF-8 or the JVM's variant of it (JVMS §4.4.7), in which NUL takes two bytes and
 * each half of a surrogate pair takes three. Invalid bytes become U+FFFD.
 */
export function decodeModifiedUtf8(bytes: Uint8Array): string {
  const standard = decoder.decode(bytes);
  return standard.includes("\ufffd") ? decoder.decode(standardize(bytes)) : standard;
}

function standardize(bytes: Uint8Array): Uint8Array {
  const output = new Uint8Array(bytes.length);
  let length = 0;
  for (let at = 0; at < bytes.length;) {
    if (bytes[at] === 0xc0 && bytes[at + 1] === 0x80) {
      output[length++] = 0;
      at += 2;
    } else if (isSurrogate(bytes, at, 0xa0) && isSurrogate(bytes, at + 3, 0xb0)) {
      const codePoint = 0x1_00_00 + (surrogateBits(bytes, at) << 10) + surrogateBits(bytes, at + 3);
      output[length++] = 0xf0 | (codePoint >> 18);
      for (let shift = 12; shift >= 0; shift -= 6) output[length++] = 0x80 | ((codePoint >> shift) & 0x3f);
      at += 6;
    } else {
      output[length++] = bytes[at++]!;
    }
  }
  return output.subarray(0, length);
}

function isSurrogate(bytes: Uint8Array, at: number, half: 0xa0 | 0xb0): boolean {
  return bytes[at] === 0xed && (bytes[at + 1]! & 0xf0) === half && (bytes[at + 2]! & 0xc0) === 0x80;
}

function surrogateBits(bytes: Uint8Array, at: number): number {
  return ((bytes[at + 1]! & 0x0f) << 6) | (bytes[at + 2]! & 0x3f);
}
