// Varints (LEB128) store seven bits per byte, lowest first, and set the top bit of all bytes but
// the last. Protobuf, LevelDB and our own formats use them, each with its own length limit
// and errors. JFR's differ in their ninth byte, so its parser has a reader of its own.

import { keepHiddenClass } from "./keep-hidden-class.ts";

/** The length of the longest varint, which holds 64 bits. */
export const MAX_VARINT_BYTES = 10;
/** Five bytes hold any 32-bit number. */
export const MAX_VARINT32_BYTES = 5;
/** Eight bytes hold any safe integer. */
export const MAX_VARINT53_BYTES = 8;

const TWO_32 = 2 ** 32;

export type VarintProblem = "truncated" | "too long";

/** A cursor that reads unsigned varints. Callers read other data from `bytes` and move it along. */
export class VarintReader {
  readonly bytes: Uint8Array;
  position = 0;
  /** The result of the last call to {@link varint}, as two unsigned 32-bit halves. */
  low = 0;
  high = 0;
  readonly #errorFor: (problem: VarintProblem) => Error;

  /** @param errorFor - creates the error for an invalid varint, at which `position` then stays. */
  constructor(bytes: Uint8Array, errorFor: (problem: VarintProblem) => Error) {
    this.bytes = bytes;
    this.#errorFor = errorFor;
  }

  /**
   * Reads a varint of at most `maxBytes`, from 5 to 10, into `low` and `high`. Bits beyond the 64th
   * are ignored, as protobuf requires.
   */
  varint(maxBytes = MAX_VARINT_BYTES): void {
    // Past the end, bytes read as `undefined`. That ends no varint, so we need no bounds checks.
    const bytes = this.bytes;
    let position = this.position;
    let low = 0;
    for (let shift = 0; shift < 28; shift += 7) {
      const byte = bytes[position++]!;
      low |= (byte & 0x7f) << shift;
      if (byte < 0x80) return this.#end(position, low, 0);
    }
    const middle = bytes[position++]!;
    low |= (middle & 0x0f) << 28;
    let high = (middle & 0x70) >> 4;
    if (middle < 0x80) return this.#end(position, low, high);
    const end = this.position + maxBytes;
    for (let shift = 3; position < end; shift += 7) {
      const byte = bytes[position++]!;
      high |= (byte & 0x7f) << shift;
      if (byte < 0x80) return this.#end(position, low, high);
    }
    throw this.#errorFor(end > bytes.length ? "truncated" : "too long");
  }

  /** Reads a varint like {@link varint}, but returns it. Values above 2^53 are rounded. */
  number(maxBytes: number): number {
    const { bytes, position } = this;
    const first = bytes[position]!;
    if (first < 0x80) {
      this.position = position + 1;
      return first;
    }
    const second = bytes[position + 1]!;
    if (second < 0x80) {
      this.position = position + 2;
      return (first & 0x7f) | (second << 7);
    }
    return this.#longNumber(maxBytes);
  }

  #longNumber(maxBytes: number): number {
    this.varint(maxBytes);
    const { low, high } = this;
    // Return an integer if possible. A float would spread to the positions computed from it.
    return high === 0 && low < 2 ** 30 ? low | 0 : high * TWO_32 + low;
  }

  #end(position: number, low: number, high: number): void {
    this.position = position;
    this.low = low >>> 0;
    this.high = high >>> 0;
  }
}

// V8 gives readers a new hidden class once `low` or `high` exceeds 31 bits. Keep that one alive.
const widened = new VarintReader(new Uint8Array(0), (problem) => new RangeError(problem));
widened.low = widened.high = TWO_32 - 1;
keepHiddenClass(widened);

/**
 * Writes the number with the unsigned 32-bit halves `low` and `high`. The caller must have made
 * room for it.
 *
 * @returns the position after the varint.
 */
export function writeVarint(bytes: Uint8Array, start: number, low: number, high = 0): number {
  let position = start;
  let restLow = low;
  for (let restHigh = high; restHigh !== 0; restHigh >>>= 7) {
    bytes[position++] = (restLow & 0x7f) | 0x80;
    restLow = ((restLow >>> 7) | (restHigh << 25)) >>> 0;
  }
  for (; restLow >= 0x80; restLow >>>= 7) bytes[position++] = (restLow & 0x7f) | 0x80;
  bytes[position] = restLow;
  return position + 1;
}
