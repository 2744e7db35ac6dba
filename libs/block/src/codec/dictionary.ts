import { grown, heap } from "@hearth/columns";
import { finish, mix, SlotTable } from "@hearth/symbols";

type Values = Int32Array | Float64Array;

/**
 * A dictionary-encoded column. `distinct` lists each value once, and `indexes` holds an index into
 * that list for every row.
 */
export interface Dictionary<T extends Values> {
  readonly distinct: T;
  readonly indexes: Uint32Array;
}

/**
 * Dictionary-encodes a column. The distinct values are listed in order of first occurrence.
 *
 * @returns the dictionary, or undefined if the column has more than `maxDistinct` distinct values.
 */
export function buildDictionary<T extends Values>(
  values: T,
  maxDistinct = Infinity,
): Dictionary<T> | undefined {
  const table = new SlotTable();
  const indexes = new Uint32Array(values.length);
  // Compare bits instead of numbers, so that 0 and -0 stay distinct.
  const words = new Int32Array(values.buffer, values.byteOffset, values.byteLength / 4);
  const width = values.BYTES_PER_ELEMENT / 4;
  let firsts = new Uint32Array(16);
  for (let i = 0, at = 0; i < values.length; i++, at += width) {
    const low = words[at]!;
    const high = words[at + width - 1]!;
    if (i > 0 && low === words[at - width] && high === words[at - 1]) {
      indexes[i] = indexes[i - 1]!;
      continue;
    }
    const hash = finish(mix(mix(0, low), high));
    let id = table.firstWith(hash);
    while (id >= 0 && (words[firsts[id]!] !== low || words[firsts[id]! + width - 1] !== high)) {
      id = table.nextWith(hash);
    }
    if (id < 0) {
      if (table.count === maxDistinct) return undefined;
      id = table.add(hash);
      firsts = grown(firsts, table.count, heap);
      firsts[id] = at;
    }
    indexes[i] = id;
  }
  const distinct = values.slice(0, table.count) as T;
  for (let id = 0; id < distinct.length; id++) distinct[id] = values[firsts[id]! / width]!;
  return { distinct, indexes };
}
