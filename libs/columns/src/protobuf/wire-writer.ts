import { grown } from "../arrays.ts";
import { MAX_VARINT_BYTES, MAX_VARINT32_BYTES, writeVarint } from "../varint.ts";
import { bytesTag, fixedTag, numberTag } from "./wire-type.ts";

const TWO_32 = 2 ** 32;
const scratch = new DataView(new ArrayBuffer(8));
const encoder = new TextEncoder();

/**
 * Writes the protobuf wire format into a growable buffer. As in proto3, numeric fields with the
 * value 0 are omitted.
 */
export class WireWriter {
  readonly #checkSize: ((sizeBytes: number) => void) | undefined;
  #bytes: Uint8Array<ArrayBuffer>;
  #position = 0;
  /** The length of `#bytes`, which is slow to read until V8 has fully optimized the caller. */
  #capacity = 0;

  /** @param checkSize - gets the size so far when the buffer must grow, and may throw. */
  constructor(capacity = 1024, checkSize?: (sizeBytes: number) => void) {
    this.#checkSize = checkSize;
    this.#bytes = new Uint8Array(capacity);
  }

  get sizeBytes(): number {
    return this.#position;
  }

  /** Writes an unsigned integer field below 2^53, or nothing if the value is 0. */
  number(field: number, value: number): void {
    this.wide(field, value >>> 0, value < TWO_32 ? 0 : Math.floor(value / TWO_32));
  }

  /** Writes a signed 32-bit number unless it is 0. */
  int32(field: number, value: number): void {
    this.wide(field, value >>> 0, value < 0 ? TWO_32 - 1 : 0);
  }

  /** Writes a signed 64-bit integer field. The field is omitted if the value is 0. */
  int64(field: number, value: bigint): void {
    const unsigned = BigInt.asUintN(64, value);
    this.wide(field, Number(unsigned & 0xff_ff_ff_ffn), Number(unsigned >> 32n));
  }

  /** Writes a 64-bit integer field from its two 32-bit halves, or nothing if the value is 0. */
  wide(field: number, low: number, high: number): void {
    if (low === 0 && high === 0) return;
    this.#reserve(2 * MAX_VARINT_BYTES);
    this.#varint(numberTag(field), 0);
    this.#varint(low, high);
  }

  bytes(field: number, content: Uint8Array): void {
    this.#reserve(2 * MAX_VARINT_BYTES + content.length);
    this.#varint(bytesTag(field), 0);
    this.#varint(content.length, 0);
    this.#bytes.set(content, this.#position);
    this.#position += content.length;
  }

  /** Writes a string field, or nothing if the string is empty. */
  string(field: number, text: string): void {
    if (text === "") return;
    const start = this.begin(field);
    this.#reserve(text.length);
    const bytes = this.#bytes;
    let allBits = 0;
    // Most strings are short and ASCII. Copying them is much faster than calling the encoder.
    for (let i = 0; i < text.length; i++) allBits |= bytes[start + i] = text.charCodeAt(i);
    if (allBits < 0x80) this.#position += text.length;
    else {
      const utf8 = encoder.encode(text);
      this.#reserve(utf8.length);
      this.#bytes.set(utf8, start);
      this.#position += utf8.length;
    }
    this.end(start);
  }

  /** Writes a double field, or nothing if the value is 0. */
  double(field: number, value: number): void {
    if (value === 0) return;
    this.#reserve(MAX_VARINT_BYTES + 8);
    this.#varint(fixedTag(field), 0);
    scratch.setFloat64(0, value, true);
    for (let i = 0; i < 8; i++) this.#bytes[this.#position++] = scratch.getUint8(i);
  }

  /** Writes a packed field of doubles, or nothing if there are none. */
  doubles(field: number, values: readonly number[]): void {
    if (values.length === 0) return;
    this.#reserve(2 * MAX_VARINT_BYTES + 8 * values.length);
    this.#varint(bytesTag(field), 0);
    this.#varint(8 * values.length, 0);
    const view = new DataView(this.#bytes.buffer, this.#bytes.byteOffset + this.#position);
    for (let index = 0; index < values.length; index++) view.setFloat64(8 * index, values[index]!, true);
    this.#position += 8 * values.length;
  }

  /**
   * Appends a 64-bit integer, given as two 32-bit halves, to the packed field opened by `begin`.
   */
  element(low: number, high: number): void {
    this.#reserve(MAX_VARINT_BYTES);
    this.#varint(low, high);
  }

  /** Appends the first `count` of `values` to the packed field that was opened with `begin`. */
  elements(values: Uint32Array, count: number): void {
    this.#reserve(count * MAX_VARINT32_BYTES);
    const bytes = this.#bytes;
    let position = this.#position;
    for (let index = 0; index < count; index++) {
      // Stacks make up most of a profile, so this loop avoids the call to `writeVarint`.
      let rest = values[index]!;
      for (; rest >= 0x80; rest >>>= 7) bytes[position++] = rest | 0x80;
      bytes[position++] = rest;
    }
    this.#position = position;
  }

  /** Opens a nested message or packed field. Pass the returned position to `end` to close it. */
  begin(field: number): number {
    this.#reserve(MAX_VARINT_BYTES + 1);
    this.#varint(bytesTag(field), 0);
    // Reserve one byte for the length. `end` makes more room if necessary.
    this.#position++;
    return this.#position;
  }

  end(start: number): void {
    const length = this.#position - start;
    const lengthBytes = length < 0x80 ? 1 : Math.ceil((32 - Math.clz32(length)) / 7);
    if (lengthBytes > 1) {
      this.#reserve(lengthBytes);
      this.#bytes.copyWithin(start + lengthBytes - 1, start, this.#position);
    }
    this.#position = start - 1;
    this.#varint(length, 0);
    this.#position += length;
  }

  /** Returns a view of the bytes written so far, without copying them. */
  finish(): Uint8Array<ArrayBuffer> {
    return this.#bytes.subarray(0, this.#position);
  }

  #reserve(sizeBytes: number): void {
    const length = this.#position + sizeBytes;
    if (length <= this.#capacity) return;
    this.#checkSize?.(this.#position);
    this.#bytes = grown(this.#bytes, length);
    this.#capacity = this.#bytes.length;
  }

  #varint(low: number, high: number): void {
    this.#position = writeVarint(this.#bytes, this.#position, low, high);
  }
}
