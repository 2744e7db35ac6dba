import { DataLossError } from "@hearth/errors";
import type { Symbols } from "./columns.ts";

/**
 * Validates symbol tables so that other code can index into them without bounds checks. Every index
 * must be in range, offsets must be ascending, and every stack trace must come after its parent.
 *
 * @throws {DataLossError} if a check fails. The message identifies the column and the entry.
 */
export function checkSymbols(symbols: Symbols): void {
  const { strings, mappings, functions, locations, lines, stacktraces } = symbols;
  const stringCount = checkOffsets("strings.offsets", strings.offsets, strings.bytes.length);
  checkBelow("mappings.filename", mappings.filename, stringCount);
  checkBelow("mappings.build_id", mappings.buildId, stringCount);
  checkBelow("functions.name", functions.name, stringCount);
  checkBelow("functions.system_name", functions.systemName, stringCount);
  checkBelow("functions.filename", functions.filename, stringCount);
  checkBelow("locations.mapping", locations.mapping, mappings.filename.length);
  checkSame(
    "locations.first_line",
    checkOffsets("locations.first_line", locations.firstLine, lines.line.length),
    locations.mapping.length,
  );
  checkBelow("lines.function", lines.functionIndex, functions.name.length);
  checkBelow("stacktraces.location", stacktraces.location, locations.mapping.length);
  checkParents("stacktraces.parent", stacktraces.parent);
  checkTableLengths(symbols);
}

/**
 * Checks that every table has its reserved entry at index 0, and that all columns within a table
 * have the same length.
 *
 * @throws {DataLossError} if a check fails.
 */
function checkTableLengths({ mappings, functions, locations, lines, stacktraces }: Symbols): void {
  for (const column of Object.values(mappings))
    checkSame("mappings", column.length, mappings.filename.length);
  for (const column of Object.values(functions)) checkSame("functions", column.length, functions.name.length);
  checkSame("locations.address_low", locations.addressLow.length, locations.mapping.length);
  checkSame("locations.address_high", locations.addressHigh.length, locations.mapping.length);
  checkSame("locations.is_folded", locations.isFolded.length, locations.mapping.length);
  checkSame("lines.function", lines.functionIndex.length, lines.line.length);
  checkSame("stacktraces.location", stacktraces.location.length, stacktraces.parent.length);
  const tables = { mappings: mappings.filename, functions: functions.name, locations: locations.mapping };
  for (const [name, column] of Object.entries({ ...tables, stacktraces: stacktraces.parent })) {
    if (column.length === 0) throw new DataLossError(`symbols: table has no entry 0: table=${name}`);
  }
}

/**
 * Checks that the offsets start at 0, never decrease, and finish at `end`. Returns the number of
 * entries that they delimit.
 */
function checkOffsets(name: string, offsets: Uint32Array, end: number): number {
  if (offsets.length === 0 || offsets[0] !== 0)
    throw new DataLossError(`symbols: offsets do not start at 0: column=${name}`);
  for (let i = 1, length = offsets.length; i < length; i++) {
    if (offsets[i]! < offsets[i - 1]!)
      throw new DataLossError(`symbols: offsets are not in ascending order: column=${name} index=${i}`);
  }
  checkSame(name, offsets[offsets.length - 1]!, end);
  return offsets.length - 1;
}

/**
 * Checks that every entry of a column is below `bound`.
 *
 * @param name - the column name to use in the error message.
 * @throws {DataLossError} if an entry is out of range.
 */
export function checkBelow(name: string, column: Uint32Array, bound: number): void {
  for (let i = 0, length = column.length; i < length; i++) {
    if (column[i]! >= bound)
      throw new DataLossError(`symbols: index out of range: column=${name} index=${i}`);
  }
}

/** Checks that parents precede their children, and that the root is its own parent. */
export function checkParents(name: string, parent: Uint32Array): void {
  if (parent[0] !== 0) throw new DataLossError(`symbols: root has a parent: column=${name}`);
  for (let i = 1, length = parent.length; i < length; i++) {
    if (parent[i]! >= i)
      throw new DataLossError(`symbols: parent does not precede its child: column=${name} index=${i}`);
  }
}

function checkSame(name: string, actual: number, expected: number): void {
  if (actual !== expected) {
    throw new DataLossError(`symbols: wrong length: column=${name} actual=${actual} expected=${expected}`);
  }
}
