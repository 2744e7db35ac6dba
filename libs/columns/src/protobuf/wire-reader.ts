import { InvalidArgumentError } from "@hearth/errors";
import { VarintReader } from "../varint.ts";
import {
  WIRE_BYTES,
  WIRE_FIXED32,
  WIRE_FIXED64,
  WIRE_GROUP_END,
  WIRE_GROUP_START,
  WIRE_VARINT,
} from "./wire-type.ts";

/** `WireReader.uint32` returns this for a varint that is negative or exceeds 32 bits. */
export const SATURATED = 0xff_ff_ff_ff;

export interface WireReaderOptions {
  /** Error messages use this name for the input. It defaults to `profile`. */
  readonly subject?: string;
  /**
   * The maximum number of table entries, as counted by {@link WireReader.countEntry}. A built-in
   * limit based on the input size applies as well.
   */
  readonly maxEntryCount?: number;
  /** The maximum number of elements in all repeated numeric fields. See `countListed`. */
  readonly maxListedCount?: number;
}

const MAX_GROUP_DEPTH = 100;

/**
 * Reads the protobuf wire format without copying bytes or allocating objects.
 *
 * Bounds are checked once per message instead of once per byte, so callers must call `closeAt`
 * after reading a message's last field. Reading past the end of the input is harmless: the missing
 * bytes read as `undefined`, so a truncated varint fails after at most ten bytes.
 *
 * @throws {InvalidArgumentError} from its methods, if the input is malformed or exceeds a limit.
 */
export class WireReader extends VarintReader {
  readonly #subject: string;
  readonly #maxEntryCount: number;
  readonly #maxListedCount: number;
  #entryCount = 0;
  #listedCount = 0;

  constructor(bytes: Uint8Array, options: WireReaderOptions = {}) {
    super(bytes, () => this.malformed("a number is truncated or longer than ten bytes"));
    const { subject = "profile", maxEntryCount = Infinity, maxListedCount = Infinity } = options;
    this.#subject = subject;
    this.#maxEntryCount = Math.min(maxEntryCount, 1024 + bytes.length / 4);
    this.#maxListedCount = maxListedCount;
  }

  /**
   * Counts one table entry, and throws if the input has too many entries. Without a limit, an input
   * full of empty entries could take many times its own size in memory. We allow about one entry
   * per four bytes of input, since a real entry takes at least four bytes.
   */
  countEntry(): void {
    if (++this.#entryCount > this.#maxEntryCount) throw this.malformed("it has too many entries");
  }

  /** Counts one element of a repeated numeric field, and throws beyond `maxListedCount`. */
  countListed(): void {
    if (++this.#listedCount > this.#maxListedCount) throw this.malformed("its lists are too long");
  }

  /** Reads eight bytes, little-endian, into `low` and `high`. */
  fixed64(): void {
    const { bytes, position } = this;
    let low = 0;
    let high = 0;
    for (let i = 0; i < 4; i++) {
      low |= bytes[position + i]! << (8 * i);
      high |= bytes[position + 4 + i]! << (8 * i);
    }
    this.position = position + 8;
    this.low = low >>> 0;
    this.high = high >>> 0;
  }

  /** Reads an unsigned number. Returns {@link SATURATED} if it does not fit in 32 bits. */
  uint32(): number {
    // This repeats the shortcut in `number`, since one more call slows pprof decoding by a tenth.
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
    this.varint();
    return this.high === 0 ? this.low : SATURATED;
  }

  /** Reads a signed number, clamped to 32 bits. */
  int32(): number {
    this.varint();
    const high = this.high | 0;
    if (high === 0) return Math.min(this.low, 0x7f_ff_ff_ff);
    if (high > 0) return 0x7f_ff_ff_ff;
    return high === -1 && this.low >= 0x80_00_00_00 ? this.low | 0 : -0x80_00_00_00;
  }

  /** Reads a signed 64-bit integer, as a number if it is a safe integer, and else as a bigint. */
  exactInt64(): number | bigint {
    this.varint();
    const number = (this.high | 0) * 2 ** 32 + this.low;
    return Number.isSafeInteger(number) ? number : BigInt.asIntN(64, this.#wide());
  }

  int64(): bigint {
    return BigInt.asIntN(64, this.uint64());
  }

  uint64(): bigint {
    this.varint();
    return this.#wide();
  }

  fixed64Value(): bigint {
    this.fixed64();
    return this.#wide();
  }

  bool(): boolean {
    this.varint();
    return (this.low | this.high) !== 0;
  }

  #wide(): bigint {
    return (BigInt(this.high) << 32n) | BigInt(this.low);
  }

  /**
   * Reads the length of a nested message, string or packed list.
   *
   * @param limit - end of the surrounding message.
   * @returns the end position of the nested value.
   */
  nestedEnd(limit: number): number {
    const length = this.uint32();
    const end = this.position + length;
    if (end > limit) throw this.malformed("a length extends past the end of its message");
    return end;
  }

  /** Finishes reading a message, and throws unless the reader is exactly at the message's `end`. */
  closeAt(end: number): void {
    if (this.position !== end) throw this.malformed("a field extends past the end of its message");
  }

  /** Skips an unknown field, including nested groups. */
  skip(tag: number, limit: number): void {
    let depth = 0;
    let current = tag;
    for (;;) {
      depth += this.#skipValue(current, limit);
      if (depth === 0) return;
      if (depth < 0) throw this.malformed("a group ends without having begun");
      if (depth > MAX_GROUP_DEPTH) throw this.malformed("groups are nested too deeply");
      if (this.position >= limit) throw this.malformed("a group does not end");
      current = this.uint32();
    }
  }

  /** Skips one field value. Returns 1 if the tag opens a group, -1 if it closes one, or else 0. */
  #skipValue(tag: number, limit: number): number {
    if (tag >>> 3 === 0) throw this.malformed("a field has the invalid number 0");
    switch (tag & 7) {
      case WIRE_VARINT:
        this.varint();
        return 0;
      case WIRE_FIXED64:
        this.position += 8;
        return 0;
      case WIRE_BYTES:
        this.position = this.nestedEnd(limit);
        return 0;
      case WIRE_GROUP_START:
        return 1;
      case WIRE_GROUP_END:
        return -1;
      case WIRE_FIXED32:
        this.position += 4;
        return 0;
      default:
        throw this.malformed("a field has an invalid wire type");
    }
  }

  malformed(reason: string): InvalidArgumentError {
    const place = `offset=${this.position} size=${this.bytes.length}`;
    return new InvalidArgumentError(`${this.#subject} is not valid protobuf: ${reason}, ${place}`);
  }
}
