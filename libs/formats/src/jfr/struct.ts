import { joinHalves, type ChunkReader } from "./chunk-reader.ts";
import { Encoding, integerWidth, type Field, type JfrType } from "./metadata.ts";

const MAX_NESTING = 8;

/**
 * A reusable buffer for the fields of an event or constant. Each field has a slot that holds its
 * value if it is a number or constant ID, and its offset in the chunk otherwise.
 */
export class Struct {
  readonly fields: readonly Field[];
  readonly low: Int32Array;
  readonly high: Int32Array;
  /** The slots of the fields that are not single integers. */
  readonly #otherSlots: number[] = [];

  constructor(type: JfrType) {
    this.fields = type.fields;
    this.low = new Int32Array(this.fields.length + 1);
    this.high = new Int32Array(this.fields.length + 1);
    for (const [slot, field] of this.fields.entries())
      if (integerWidth(field) === 0) this.#otherSlots.push(slot);
  }

  /** Returns a field's slot. Missing fields share an extra slot whose value is always 0. */
  slot(name: string): number {
    const index = this.fields.findIndex((field) => field.name === name);
    return index < 0 ? this.fields.length : index;
  }

  /** Fills the slots with the struct at the reader's position. */
  read(reader: ChunkReader): void {
    const { low, high } = this;
    const others = this.#otherSlots;
    let start = 0;
    for (let index = 0; index < others.length; index++) {
      const slot = others[index]!;
      this.#readIntegers(reader, start, slot);
      readOther(reader, this.fields[slot]!);
      low[slot] = reader.low;
      high[slot] = reader.high;
      start = slot + 1;
    }
    this.#readIntegers(reader, start, this.fields.length);
  }

  long(slot: number): number {
    return joinHalves(this.low[slot]!, this.high[slot]!);
  }

  #readIntegers(reader: ChunkReader, start: number, end: number): void {
    if (reader.isCompressed) return reader.compressedIntegers(start, end, this.low, this.high);
    for (let slot = start; slot < end; slot++) {
      reader.fixed(integerWidth(this.fields[slot]!));
      this.low[slot] = reader.low;
      this.high[slot] = reader.high;
    }
  }
}

/**
 * Moves the reader past a value.
 *
 * @throws {DamageError} if the value is corrupt, or its type contains itself.
 */
export function skipValue(reader: ChunkReader, type: JfrType, depth = 0): void {
  if (type.encoding === Encoding.integer) return reader.integer(type.widthBytes);
  if (type.encoding === Encoding.fixed) return reader.fixed(type.widthBytes);
  if (type.encoding === Encoding.string) return reader.skipString();
  if (type.hasOnlyIntegers && reader.isCompressed) return reader.skipIntegers(type.fields.length, 8);
  // Every nested value must take up at least one byte. Otherwise, a few types could describe
  // billions of values.
  if (depth > MAX_NESTING || (depth > 0 && type.fields.length === 0))
    throw reader.damaged("a field has an undeclared, empty or recursive type");
  for (const field of type.fields) skipField(reader, field, depth);
  reader.checkEnd(reader.bytes.length);
}

function skipField(reader: ChunkReader, { type, isArray, isConstant }: Field, depth: number): void {
  const count = isArray ? reader.count() : 1;
  if (isConstant) reader.skipIntegers(count, 8);
  else if (type.encoding === Encoding.integer) reader.skipIntegers(count, type.widthBytes);
  else if (type.hasOnlyIntegers && reader.isCompressed) reader.skipIntegers(count * type.fields.length, 8);
  else for (let index = 0; index < count; index++) skipValue(reader, type, depth + 1);
}

function readOther(reader: ChunkReader, field: Field): void {
  if (!field.isArray && field.type.encoding === Encoding.fixed) return reader.fixed(field.type.widthBytes);
  const offset = reader.position;
  skipField(reader, field, 0);
  reader.low = offset;
  reader.high = 0;
}
