/** Returns the entries of a column at `indexes`, and 0 for an index beyond its end. */
export function picked(column: Uint32Array, indexes: Uint32Array): Uint32Array {
  const values = new Uint32Array(indexes.length);
  for (let i = 0; i < values.length; i++) values[i] = column[indexes[i]!] ?? 0;
  return values;
}
