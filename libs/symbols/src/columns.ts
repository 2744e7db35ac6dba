/**
 * The columnar representation of symbols, which are the building blocks of stack traces. Using
 * columns avoids allocating a JavaScript object or string for each symbol.
 *
 * Tables refer to each other by index. Entry 0 of each table is empty, and in the stack trace table
 * it serves as the root of the tree. 64-bit numbers are split into two 32-bit columns.
 */

/**
 * A list of strings stored in one buffer. String `i` consists of the UTF-8 bytes in the range
 * `[offsets[i], offsets[i + 1])`. String 0 is always empty.
 */
export interface StringColumn {
  readonly bytes: Uint8Array;
  /** Where each string starts in `bytes`, followed by the end of the last one. */
  readonly offsets: Uint32Array;
}

/** The table of mappings. Each mapping describes a binary or a shared library. */
export interface MappingColumns {
  readonly startLow: Uint32Array;
  readonly startHigh: Uint32Array;
  readonly limitLow: Uint32Array;
  readonly limitHigh: Uint32Array;
  readonly offsetLow: Uint32Array;
  readonly offsetHigh: Uint32Array;
  /** The file name of each mapping, as an index into the string table. */
  readonly filename: Uint32Array;
  /** The build ID of each mapping, as an index into the string table. */
  readonly buildId: Uint32Array;
  /**
   * The bit flags of each mapping: `has_functions` (1), `has_filenames` (2), `has_line_numbers` (4)
   * and `has_inline_frames` (8).
   */
  readonly flags: Uint8Array;
}

/** The flags of a mapping with functions, file names, lines and inlined calls. */
export const ALL_MAPPING_FLAGS = 15;

export interface FunctionColumns {
  /** `name`, `systemName` and `filename` hold indexes into the string table. */
  readonly name: Uint32Array;
  readonly systemName: Uint32Array;
  readonly filename: Uint32Array;
  /** The source line on which each function starts. Line numbers are limited to 32 bits. */
  readonly startLine: Int32Array;
}

/**
 * The table of locations. A location is a position in the profiled code. The source lines of
 * location `i` are entries `[firstLine[i], firstLine[i + 1])` of the line table, with the innermost
 * inlined call first.
 */
export interface LocationColumns {
  /** The mapping of each location, as an index into the mapping table. */
  readonly mapping: Uint32Array;
  readonly addressLow: Uint32Array;
  readonly addressHigh: Uint32Array;
  /**
   * The index of each location's first entry in the line table, in ascending order. One extra entry
   * marks the end of the last location's lines.
   */
  readonly firstLine: Uint32Array;
  /** For each location, 1 if several locations were folded into it, and 0 otherwise. */
  readonly isFolded: Uint8Array;
}

export interface LineColumns {
  /** The function that contains each line, as an index into the function table. */
  readonly functionIndex: Uint32Array;
  /** The source line numbers, limited to 32 bits. */
  readonly line: Int32Array;
}

/**
 * The table of stack traces, stored as a tree. Each stack trace consists of its parent's frames
 * plus one leaf location.
 */
export interface StacktraceColumns {
  /**
   * The index of each stack trace's parent. Parents come before their children (`parent[i] < i`),
   * except that the root at index 0 is its own parent.
   */
  readonly parent: Uint32Array;
  /** The leaf frame of each stack trace, as an index into the location table. */
  readonly location: Uint32Array;
}

export interface Symbols {
  readonly strings: StringColumn;
  readonly mappings: MappingColumns;
  readonly functions: FunctionColumns;
  readonly locations: LocationColumns;
  readonly lines: LineColumns;
  readonly stacktraces: StacktraceColumns;
}
