import { joinHalves, type ChunkReader } from "./chunk-reader.ts";
import { Encoding, integerWidth, type Field, type JfrType } from "./metadata.ts";

const MAX_NESTING = 8;

/**
 * A reusable buffer for the fields of events or constants of one type. Each field has a column that
 * holds its value if it is a number or constant ID, and its offset in the chunk otherwise.
 *
 * The buffer may have several rows, one per event. A row is identified by the index of its first
 * value, so a field's value is at index `row + column`.
 */
export class Struct {
  readonly fields: readonly Field[];
  /** The number of columns in a row. */
  readonly width: number;
  /** The lower and upper 32 bits of each value. */
  readonly low: Int32Array;
  readonly high: Int32Array;
  /** The columns of the fields that are not single integers. */
  readonly #otherColumns: number[] = [];

  /** Creates a buffer with as many rows as fit in `maxValues`, but at least one. */
  constructor(type: JfrType, maxValues = 0) {
    this.fields = type.fields;
    this.width = this.fields.length + 1;
    this.low = new Int32Array(Math.max(this.width, maxValues - (maxValues % this.width)));
    this.high = new Int32Array(this.low.length);
    for (const [column, field] of this.fields.entries())
      if (integerWidth(field) === 0) this.#otherColumns.push(column);
  }

  /** Returns a field's column. Missing fields share an extra column whose value is always 0. */
  column(name: string): number {
    const index = this.fields.findIndex((field) => field.name === name);
    return index < 0 ? this.fields.length : index;
  }

  /** Fills a row with the struct at the reader's position. */
  read(reader: ChunkReader, row = 0): void {
    const others = this.#otherColumns;
    let start = 0;
    for (let index = 0; index < others.length; index++) {
      const column = others[index]!;
      this.#readIntegers(reader, row, start, column);
      readOther(reader, this.fields[column]!);
      this.low[row + column] = reader.low;
      this.high[row + column] = reader.high;
      start = column + 1;
    }
    this.#readIntegers(reader, row, start, this.width - 1);
  }

  long(index: number): number {
    return joinHalves(this.low[index]!, this.high[index]!);
  }

  #readIntegers(reader: ChunkReader, row: number, start: number, end: number): void {
    if (reader.isCompressed) return reader.compressedIntegers(row + start, row + end, this.low, this.high);
    for (let column = start; column < end; column++) {
      reader.fixed(integerWidth(this.fields[column]!));
      this.low[row + column] = reader.low;
      this.high[row + column] = reader.high;
    }
  }
}

/**
 * Moves the reader past a value.
 *
 * @throws {CorruptionError} if the value is corrupt, or its type contains itself.
 */
export function skipValue(reader: ChunkReader, type: JfrType, depth = 0): void {
  if (type.encoding === Encoding.integer) return reader.integer(type.widthBytes);
  if (type.encoding === Encoding.fixed) return reader.fixed(type.widthBytes);
  if (type.encoding === Encoding.string) return reader.skipString();
  if (type.hasOnlyIntegers && reader.isCompressed) return reader.skipIntegers(type.fields.length, 8);
  // Every nested value must take up at least one byte. Otherwise, a few types could describe
  // billions of values.
  if (depth > MAX_NESTING || (depth > 0 && type.fields.length === 0))
    throw reader.corrupt("a field has an undeclared, empty or recursive type");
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
