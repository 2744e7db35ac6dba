import { heap, type Memory } from "@hearth/columns";
import { DataLossError } from "@hearth/errors";
import type { ParquetColumns } from "./parquet-reader.ts";
import type { ParquetColumn, ParquetEncoding } from "./parquet-writer.ts";

/**
 * Returns the 32-bit integer column with the given name.
 *
 * @throws {DataLossError} if the column is missing or has a different type.
 */
export function int32(columns: ParquetColumns, name: string): Int32Array {
  return column(columns, name, 4) as Int32Array;
}

/**
 * Returns the column of doubles with the given name.
 *
 * @throws {DataLossError} if the column is missing or has a different type.
 */
export function float64(columns: ParquetColumns, name: string): Float64Array {
  return column(columns, name, 8) as Float64Array;
}

/**
 * Returns the column with the given name as doubles, whether it is stored as doubles or integers.
 *
 * @throws {DataLossError} if the column is missing.
 */
export function widened(columns: ParquetColumns, name: string, memory: Memory): Float64Array {
  const integers = columns.get(name);
  if (!(integers instanceof Int32Array)) return float64(columns, name);
  const doubles = memory.float64(integers.length);
  doubles.set(integers);
  return doubles;
}

/** Returns a view of the array as signed integers, without copying it. */
export function asInt32({ buffer, byteOffset, length }: Uint32Array): Int32Array {
  return new Int32Array(buffer, byteOffset, length);
}

/** Returns a view of the array as unsigned integers, without copying it. */
export function asUint32({ buffer, byteOffset, length }: Int32Array): Uint32Array {
  return new Uint32Array(buffer, byteOffset, length);
}

/**
 * Splits fixed-size IDs into 32-bit columns named `<name>_0`, `<name>_1`, and so on. `words` is the
 * number of 32-bit words in each ID.
 */
export function idColumns(
  name: string,
  ids: Uint8Array,
  words: number,
  encoding: ParquetEncoding,
): ParquetColumn[] {
  const view = new DataView(ids.buffer, ids.byteOffset, ids.byteLength);
  const count = ids.length / (words * 4);
  return Array.from({ length: words }, (_, word) => {
    const data = new Int32Array(count);
    for (let i = 0; i < count; i++) data[i] = view.getInt32((i * words + word) * 4, true);
    return { name: `${name}_${word}`, data, encoding };
  });
}

/** Reassembles IDs that {@link idColumns} split into 32-bit columns. */
export function joinIds(
  columns: ParquetColumns,
  name: string,
  words: number,
  memory: Memory = heap,
): Uint8Array {
  const parts = Array.from({ length: words }, (_, word) => int32(columns, `${name}_${word}`));
  const count = parts[0]!.length;
  // All supported processors are little-endian, like the stored words.
  const ids = memory.int32(count * words);
  parts.forEach((part, word) => {
    for (let i = 0; i < count; i++) ids[i * words + word] = part[i]!;
  });
  return new Uint8Array(ids.buffer, ids.byteOffset, ids.byteLength);
}

function column(columns: ParquetColumns, name: string, elementSize: number): Int32Array | Float64Array {
  const data = columns.get(name);
  if (data?.BYTES_PER_ELEMENT !== elementSize)
    throw new DataLossError(`block: column is missing or has the wrong type: column=${name}`);
  return data;
}
