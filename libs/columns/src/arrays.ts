import { heap, type Memory } from "./arena.ts";

type TypedArray = Uint8Array | Uint32Array | Int32Array | Float64Array;

/** The minimum length that an empty array grows to. */
const FIRST_LENGTH = 16;

/**
 * Returns an array with space for at least `length` elements. Each reallocation at least doubles
 * the array's size, so appending takes amortized constant time.
 *
 * @returns `array` itself if it is long enough, otherwise a longer copy.
 */
export function grown<T extends TypedArray>(array: T, length: number, memory: Memory = heap): T {
  if (array.length >= length) return array;
  const longer = allocate(
    array[Symbol.toStringTag],
    Math.max(length, array.length * 2 || FIRST_LENGTH),
    memory,
  );
  longer.set(array);
  return longer as T;
}

/** Returns a copy of `array` that is allocated from `memory`. */
export function copied<T extends TypedArray>(array: T, memory: Memory): T {
  const copy = allocate(array[Symbol.toStringTag], array.length, memory);
  copy.set(array);
  return copy as T;
}

function allocate(kind: TypedArray[typeof Symbol.toStringTag], length: number, memory: Memory): TypedArray {
  switch (kind) {
    case "Uint8Array":
      return memory.uint8(length);
    case "Uint32Array":
      return memory.uint32(length);
    case "Int32Array":
      return memory.int32(length);
    default:
      return memory.float64(length);
  }
}

/** Returns the entries of a column at `indexes`, and 0 for an index beyond its end. */
export function picked(column: Uint32Array, indexes: Uint32Array): Uint32Array {
  const values = new Uint32Array(indexes.length);
  for (let i = 0; i < values.length; i++) values[i] = column[indexes[i]!] ?? 0;
  return values;
}
