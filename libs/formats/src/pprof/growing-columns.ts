import { grown, type Memory, type ExactColumn } from "@hearth/columns";
import type { WireReader } from "@hearth/columns/protobuf";

const TWO_32 = 2 ** 32;
const MIN_CAPACITY = 64;
const MAX_FIRST_CAPACITY = 4096;

/**
 * Returns the initial capacity for the columns of a table. It follows the size of the profile, so
 * that few columns have to grow and those of a tiny profile stay tiny.
 */
export function tableCapacity({ bytes }: WireReader): number {
  return Math.min(MIN_CAPACITY + (bytes.length >>> 6), MAX_FIRST_CAPACITY);
}

/** A growable column of unsigned 32-bit integers. */
export class Uint32Builder {
  readonly #memory: Memory;
  #items: Uint32Array;
  count = 0;

  constructor(memory: Memory, capacity = MIN_CAPACITY) {
    this.#memory = memory;
    this.#items = memory.uint32(capacity);
  }

  append(item: number): void {
    if (this.count === this.#items.length) this.#grow();
    this.#items[this.count++] = item;
  }

  /** Returns a view of the items, without copying them. */
  finish(): Uint32Array {
    return this.#items.subarray(0, this.count);
  }

  #grow(): void {
    this.#items = grown(this.#items, this.count + 1, this.#memory);
  }
}

/**
 * A growable column of unsigned 64-bit integers, stored as two arrays of 32-bit halves. The array
 * of upper halves is allocated only when a value doesn't fit in 32 bits.
 */
export class Uint64Builder {
  readonly #memory: Memory;
  #low: Uint32Array;
  #high: Uint32Array | undefined;
  count = 0;

  constructor(memory: Memory, capacity = MIN_CAPACITY) {
    this.#memory = memory;
    this.#low = memory.uint32(capacity);
  }

  append(low: number, high: number): void {
    this.reserve(1);
    this.#store(low, high);
  }

  /** Makes room for `count` more items. */
  reserve(count: number): void {
    const needed = this.count + count;
    if (needed <= this.#low.length) return;
    this.#low = grown(this.#low, needed, this.#memory);
    if (this.#high !== undefined) this.#high = grown(this.#high, needed, this.#memory);
  }

  /** Appends the varints in `[reader.position, end)`. */
  appendPacked(reader: WireReader, end: number): void {
    const bytes = reader.bytes;
    let position = reader.position;
    if (this.count + end - position > this.#low.length) {
      // Assume that the rest of the input is like its start. Doubling would copy the stacks of a
      // large profile several times. No more items than bytes can follow.
      const expected = Math.floor((this.count / position) * (bytes.length - position));
      this.reserve(Math.max(end - position, Math.min(expected, bytes.length - position)));
    }
    const low = this.#low;
    let count = this.count;
    // Nearly all IDs take up to three bytes. Reading those here keeps the position in a register.
    while (position < end) {
      const a = bytes[position]!;
      if (a < 0x80) {
        low[count++] = a;
        position++;
        continue;
      }
      const b = bytes[position + 1]!;
      if (b < 0x80) {
        low[count++] = (a & 0x7f) | (b << 7);
        position += 2;
        continue;
      }
      const c = bytes[position + 2]!;
      if (c < 0x80) {
        low[count++] = (a & 0x7f) | ((b & 0x7f) << 7) | (c << 14);
        position += 3;
        continue;
      }
      reader.position = position;
      reader.varint();
      position = reader.position;
      this.count = count;
      this.#store(reader.low, reader.high);
      count = this.count;
    }
    this.count = count;
    reader.position = position;
  }

  #store(low: number, high: number): void {
    this.#low[this.count] = low;
    if (high !== 0) {
      this.#high ??= this.#memory.uint32(this.#low.length);
      this.#high[this.count] = high;
    }
    this.count++;
  }

  /** Replaces the contents with a copy of another column. */
  copyFrom(other: { readonly low: Uint32Array; readonly high: Uint32Array | undefined }): void {
    this.#low = other.low.slice();
    this.#high = other.high?.slice();
    this.count = other.low.length;
  }

  get low(): Uint32Array {
    return this.#low.subarray(0, this.count);
  }

  get high(): Uint32Array | undefined {
    return this.#high?.subarray(0, this.count);
  }
}

/**
 * A growable column of signed 64-bit integers. As in an `ExactColumn`, each value is stored as
 * `high * 2^52 + low`. For a negative value, `low` is always negative (`-2^52 <= low < 0`) and
 * `high` is at most 0, so checking `low` is enough to tell the sign.
 */
export class Int64Builder {
  readonly #memory: Memory;
  #low: Float64Array;
  #high: Float64Array | undefined;
  count = 0;

  constructor(memory: Memory, capacity = MIN_CAPACITY) {
    this.#memory = memory;
    this.#low = memory.float64(capacity);
  }

  append(low: number, high: number): void {
    this.reserve(1);
    this.#store(low, high);
  }

  /** Makes room for `count` more items. */
  reserve(count: number): void {
    const needed = this.count + count;
    if (needed <= this.#low.length) return;
    this.#low = grown(this.#low, needed, this.#memory);
    if (this.#high !== undefined) this.#high = grown(this.#high, needed, this.#memory);
  }

  /** Appends the varints in `[reader.position, end)`. */
  appendPacked(reader: WireReader, end: number): void {
    this.reserve(end - reader.position);
    while (reader.position < end) {
      const byte = reader.bytes[reader.position]!;
      if (byte < 0x80) {
        reader.position++;
        this.#low[this.count++] = byte;
        continue;
      }
      reader.varint();
      this.#store(reader.low, reader.high);
    }
  }

  #store(low: number, high: number): void {
    if (high < 0x10_00_00) {
      this.#low[this.count++] = high * TWO_32 + low;
    } else if (high >= 0x80_00_00_00) {
      // The value is negative, so its magnitude is the bitwise complement plus 1. We add the 1 to
      // the low part and never carry into the high part. This keeps the low part nonzero, so it can
      // hold the sign.
      const complement = ~high >>> 0;
      this.#storeParts(-(complement >>> 20), -((complement & 0x0f_ff_ff) * TWO_32 + (~low >>> 0) + 1));
    } else {
      this.#storeParts(high >>> 20, (high & 0x0f_ff_ff) * TWO_32 + low);
    }
  }

  #storeParts(high: number, low: number): void {
    if (high !== 0) {
      this.#high ??= this.#memory.float64(this.#low.length);
      this.#high[this.count] = high;
    }
    this.#low[this.count++] = low;
  }

  finish(): ExactColumn {
    return { low: this.#low.subarray(0, this.count), high: this.#high?.subarray(0, this.count) };
  }
}
