import { grown } from "../arrays.ts";

const COMMA = 0x2c;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const SPACE = 0x20;
/** The maximum size of a 64-bit integer in a JSON list: 20 digits, two quotes and a comma. */
const MAX_ELEMENT_BYTES = 23;
const ZERO = 0x30;
const TWO_32 = 2 ** 32;
const BILLION = 1e9;
const BILLION_DIGITS = 9;

/**
 * Writes protobuf's JSON format into a growable buffer. As the format specifies, 64-bit integers
 * are written as strings, and fields with the value 0 are omitted. Field names must be plain ASCII.
 */
export class JsonWriter {
  readonly #checkSize: ((sizeBytes: number) => void) | undefined;
  #bytes: Uint8Array<ArrayBuffer>;
  #position = 0;
  /** Whether the next element needs a comma before it. */
  #follows = false;

  /** @param checkSize - gets the size so far when the buffer must grow, and may throw. */
  constructor(capacity = 1024, checkSize?: (sizeBytes: number) => void) {
    this.#checkSize = checkSize;
    this.#bytes = new Uint8Array(capacity);
  }

  beginObject(): void {
    this.#begin(0x7b);
  }

  endObject(): void {
    this.#end(0x7d);
  }

  /** Starts a field whose value is a list. Call `endList` to close it. */
  beginList(name: string): void {
    this.#name(name);
    this.#begin(0x5b);
  }

  endList(): void {
    this.#end(0x5d);
  }

  /** Starts a field whose value is an object. Call `endObject` to close it. */
  beginMember(name: string): void {
    this.#name(name);
    this.#begin(0x7b);
  }

  /** Writes a 64-bit integer field between -2^53 and 2^53, or nothing if the value is 0. */
  number(name: string, value: number): void {
    if (value === 0) return;
    this.#name(name);
    this.element(value);
  }

  /** Writes an unsigned 64-bit field from its two 32-bit halves, or nothing if the value is 0. */
  wide(name: string, low: number, high: number): void {
    if (high === 0) return this.number(name, low);
    this.#name(name);
    const isSafe = high < 2 ** 21;
    this.#quoted(isSafe ? String(high * TWO_32 + low) : String((BigInt(high) << 32n) | BigInt(low)));
  }

  /** Writes a signed 64-bit integer field, or nothing if the value is 0. */
  int64(name: string, value: bigint): void {
    if (value === 0n) return;
    this.#name(name);
    this.#quoted(String(value));
  }

  /** Writes a boolean field, or nothing if the value is false. */
  flag(name: string, value: boolean): void {
    if (!value) return;
    this.#name(name);
    this.#reserve(4);
    this.#ascii("true");
    this.#follows = true;
  }

  /** Writes a 64-bit integer as a list element. From ±2^53 on, pass a bigint. */
  element(value: number | bigint): void {
    if (typeof value === "bigint" || value < 0) return this.#quoted(String(value));
    this.#reserve(MAX_ELEMENT_BYTES);
    this.#comma();
    this.#position = writeElement(this.#bytes, this.#position, value);
    this.#follows = true;
  }

  /**
   * Writes `values[first, end)` as list elements, which is much faster than calling {@link element}
   * for each value. The values must not be negative.
   */
  elements(values: Float64Array, first: number, end: number): void {
    if (first === end) return;
    this.#reserve(MAX_ELEMENT_BYTES * (end - first));
    this.#comma();
    // Keep the buffer and position in local variables for speed. This loop is hot, because JSON
    // responses consist almost entirely of numbers.
    const bytes = this.#bytes;
    let position = this.#position;
    for (let i = first; i < end; i++) {
      if (i > first) bytes[position++] = COMMA;
      position = writeElement(bytes, position, values[i]!);
    }
    this.#position = position;
    this.#follows = true;
  }

  /** Writes a UTF-8 encoded string as a list element. */
  text(utf8: Uint8Array): void {
    this.#reserve(utf8.length + 3);
    this.#comma();
    const start = this.#position;
    const bytes = this.#bytes;
    let at = start;
    bytes[at++] = QUOTE;
    for (let i = 0; i < utf8.length; i++) {
      const byte = utf8[i]!;
      if (byte < SPACE || byte === QUOTE || byte === BACKSLASH) return this.#escaped(utf8);
      bytes[at++] = byte;
    }
    bytes[at++] = QUOTE;
    this.#position = at;
    this.#follows = true;
  }

  /** Returns a view of the bytes written so far, without copying them. */
  finish(): Uint8Array<ArrayBuffer> {
    return this.#bytes.subarray(0, this.#position);
  }

  #escaped(utf8: Uint8Array): void {
    const quoted = Buffer.from(JSON.stringify(Buffer.from(utf8).toString("utf8")));
    this.#reserve(quoted.length);
    this.#bytes.set(quoted, this.#position);
    this.#position += quoted.length;
    this.#follows = true;
  }

  #begin(bracket: number): void {
    this.#reserve(2);
    this.#comma();
    this.#bytes[this.#position++] = bracket;
    this.#follows = false;
  }

  #end(bracket: number): void {
    this.#reserve(1);
    this.#bytes[this.#position++] = bracket;
    this.#follows = true;
  }

  #name(name: string): void {
    this.#reserve(name.length + 4);
    this.#comma();
    this.#bytes[this.#position++] = QUOTE;
    this.#ascii(name);
    this.#bytes[this.#position++] = QUOTE;
    this.#bytes[this.#position++] = 0x3a;
    this.#follows = false;
  }

  #quoted(text: string): void {
    this.#reserve(text.length + 3);
    this.#comma();
    this.#bytes[this.#position++] = QUOTE;
    this.#ascii(text);
    this.#bytes[this.#position++] = QUOTE;
    this.#follows = true;
  }

  #comma(): void {
    if (this.#follows) this.#bytes[this.#position++] = COMMA;
  }

  #ascii(text: string): void {
    for (let i = 0; i < text.length; i++) this.#bytes[this.#position++] = text.charCodeAt(i);
  }

  #reserve(sizeBytes: number): void {
    if (this.#position + sizeBytes <= this.#bytes.length) return;
    this.#checkSize?.(this.#position);
    this.#bytes = grown(this.#bytes, this.#position + sizeBytes);
  }
}

/**
 * Writes `value` as a quoted integer and returns the position after the closing quote. The value
 * must be between 0 and 2^53.
 */
function writeElement(bytes: Uint8Array, start: number, value: number): number {
  bytes[start] = QUOTE;
  const end = writeNumber(bytes, start + 1, value);
  bytes[end] = QUOTE;
  return end + 1;
}

/** Writes `value` in decimal at `start`, and returns the position after the last digit. */
function writeNumber(bytes: Uint8Array, start: number, value: number): number {
  if (value < BILLION) return writeDigits(bytes, start, start + digitCount(value), value);
  const billions = Math.floor(value / BILLION);
  const end = writeDigits(bytes, start, start + digitCount(billions), billions);
  return writeDigits(bytes, end, end + BILLION_DIGITS, value - billions * BILLION);
}

/**
 * Fills `bytes[start, end)` with the decimal digits of `value`, padded with leading zeros, and
 * returns `end`. The value must be below 2^31.
 */
function writeDigits(bytes: Uint8Array, start: number, end: number, value: number): number {
  for (let at = end - 1, rest = value | 0; at >= start; at--) {
    const tenth = (rest / 10) | 0;
    bytes[at] = ZERO + rest - tenth * 10;
    rest = tenth;
  }
  return end;
}

/** Counts the digits of a number below 2^31. */
function digitCount(value: number): number {
  let count = 1;
  for (let bound = 10; bound <= value; bound *= 10) count++;
  return count;
}
