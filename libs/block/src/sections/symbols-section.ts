import { heap, type Memory } from "@hearth/columns";
import { DataLossError } from "@hearth/errors";
import {
  checkSymbols,
  type FunctionColumns,
  type LineColumns,
  type LocationColumns,
  type MappingColumns,
  type StacktraceColumns,
  type StringColumn,
  type Symbols,
} from "@hearth/symbols";

import type { DatasetMeta } from "../block-meta.ts";
import { SectionReader, SectionWriter } from "../codec/section-codec.ts";

/*
 * Function names are stored at the start of the `names` section, and all other symbol data in the
 * `symbols` section. The two sections share one string numbering, with the function names first.
 */

/**
 * Encodes a dataset's `symbols` section.
 *
 * @param symbols - the output of `arrangeSymbols`, in which the first `nameCount` strings are
 *   function names and the locations are sorted by address.
 * @returns the encoded section, which is only valid until `memory` is reset.
 */
export function encodeSymbols(symbols: Symbols, nameCount: number, memory: Memory = heap): Uint8Array {
  const writer = new SectionWriter(memory);
  writer.uint(nameCount);
  writeStrings(writer, stringsFrom(symbols.strings, nameCount, memory));
  writeMappings(writer, symbols.mappings);
  writeFunctions(writer, symbols.functions);
  writeLocations(writer, symbols.locations);
  writeLines(writer, symbols.lines, symbols.functions);
  writeStacktraces(writer, symbols.stacktraces);
  return writer.written();
}

/**
 * Decodes a dataset's `symbols` section.
 *
 * @param names - the dataset's decoded `names` section, which supplies the function names. It may
 *   also contain names that no function uses.
 * @param memory - the allocator for the decoded symbols.
 * @throws {DataLossError} if the section is corrupt, or an index is out of range.
 */
export function decodeSymbols(bytes: Uint8Array, names: StringColumn, memory: Memory = heap): Symbols {
  const reader = new SectionReader(bytes, "symbols");
  const strings = joinStrings(names, reader.uint(), readStrings(reader, memory), memory);
  const mappings = readMappings(reader, memory);
  const functions = readFunctions(reader, memory);
  const locations = readLocations(reader, memory);
  const lines = readLines(reader, functions, memory);
  const stacktraces = readStacktraces(reader, memory);
  reader.end();
  const symbols = { strings, mappings, functions, locations, lines, stacktraces };
  checkSymbols(symbols);
  return symbols;
}

/** Returns the counts of symbols for a dataset's metadata, added up over its batches. */
export function symbolCounts(
  parts: readonly { readonly symbols: Symbols }[],
): Pick<DatasetMeta, "stacktraceCount" | "symbolBytes"> {
  const counts = { stacktraceCount: 0, symbolBytes: 0 };
  for (const { symbols } of parts) {
    const { strings, mappings, functions, locations, lines, stacktraces } = symbols;
    counts.stacktraceCount += stacktraces.parent.length;
    for (const table of [strings, mappings, functions, locations, lines])
      for (const column of Object.values(table) as ArrayBufferView[]) counts.symbolBytes += column.byteLength;
  }
  return counts;
}

function stringsFrom({ bytes, offsets }: StringColumn, first: number, memory: Memory): StringColumn {
  const start = offsets[first]!;
  const moved = memory.uint32(offsets.length - first);
  for (let i = 0; i < moved.length; i++) moved[i] = offsets[first + i]! - start;
  return { bytes: bytes.subarray(start), offsets: moved };
}

function joinStrings(
  names: StringColumn,
  nameCount: number,
  rest: StringColumn,
  memory: Memory,
): StringColumn {
  const count = Math.min(nameCount, names.offsets.length - 1);
  const nameBytes = names.offsets[count]!;
  const bytes = memory.uint8(nameBytes + rest.bytes.length);
  bytes.set(names.bytes.subarray(0, nameBytes));
  bytes.set(rest.bytes, nameBytes);
  const offsets = memory.uint32(count + rest.offsets.length);
  offsets.set(names.offsets.subarray(0, count));
  for (let i = 0; i < rest.offsets.length; i++) offsets[count + i] = nameBytes + rest.offsets[i]!;
  return { bytes, offsets };
}

function writeMappings(writer: SectionWriter, mappings: MappingColumns): void {
  writer.uint(mappings.filename.length);
  for (let i = 1; i < mappings.filename.length; i++) {
    writer.uint(mappings.startLow[i]!);
    writer.uint(mappings.startHigh[i]!);
    writer.uint(mappings.limitLow[i]!);
    writer.uint(mappings.limitHigh[i]!);
    writer.uint(mappings.offsetLow[i]!);
    writer.uint(mappings.offsetHigh[i]!);
    writer.uint(mappings.filename[i]!);
    writer.uint(mappings.buildId[i]!);
    writer.uint(mappings.flags[i]!);
  }
}

function readMappings(reader: SectionReader, memory: Memory): MappingColumns {
  const count = reader.count();
  const mappings = {
    startLow: memory.uint32(count),
    startHigh: memory.uint32(count),
    limitLow: memory.uint32(count),
    limitHigh: memory.uint32(count),
    offsetLow: memory.uint32(count),
    offsetHigh: memory.uint32(count),
    filename: memory.uint32(count),
    buildId: memory.uint32(count),
    flags: memory.uint8(count),
  };
  for (let i = 1; i < count; i++) for (const column of Object.values(mappings)) column[i] = reader.uint();
  return mappings;
}

function writeFunctions(
  writer: SectionWriter,
  { name, systemName, filename, startLine }: FunctionColumns,
): void {
  const count = name.length;
  writer.uint(count);
  for (let i = 1; i < count; i++) writer.int(name[i]! - name[i - 1]!);
  for (let i = 1; i < count; i++) writer.int(systemName[i]! - name[i]!);
  for (let i = 1; i < count; i++) writer.int(filename[i]! - filename[i - 1]!);
  for (let i = 1; i < count; i++) writer.int(startLine[i]!);
}

function readFunctions(reader: SectionReader, memory: Memory): FunctionColumns {
  const count = reader.count();
  const name = memory.uint32(count);
  const systemName = memory.uint32(count);
  const filename = memory.uint32(count);
  const startLine = memory.int32(count);
  for (let i = 1; i < count; i++) name[i] = name[i - 1]! + reader.int();
  for (let i = 1; i < count; i++) systemName[i] = name[i]! + reader.int();
  for (let i = 1; i < count; i++) filename[i] = filename[i - 1]! + reader.int();
  for (let i = 1; i < count; i++) startLine[i] = reader.int();
  return { name, systemName, filename, startLine };
}

/** Addresses are delta-encoded. The deltas are small, because locations are sorted by address. */
function writeLocations(writer: SectionWriter, locations: LocationColumns): void {
  const { mapping, addressLow, addressHigh, firstLine, isFolded } = locations;
  const count = mapping.length;
  writer.uint(count);
  for (let i = 1; i < count; i++) writer.int(mapping[i]! - mapping[i - 1]!);
  for (let i = 1; i < count; i++) writer.int((addressHigh[i]! - addressHigh[i - 1]!) | 0);
  for (let i = 1; i < count; i++) writer.int((addressLow[i]! - addressLow[i - 1]!) | 0);
  for (let i = 1; i < count; i++) writer.uint((firstLine[i + 1]! - firstLine[i]!) * 2 + isFolded[i]!);
}

function readLocations(reader: SectionReader, memory: Memory): LocationColumns {
  const count = reader.count();
  const mapping = memory.uint32(count);
  const addressLow = memory.uint32(count);
  const addressHigh = memory.uint32(count);
  const firstLine = memory.uint32(count + 1);
  const isFolded = memory.uint8(count);
  for (let i = 1; i < count; i++) mapping[i] = mapping[i - 1]! + reader.int();
  for (let i = 1; i < count; i++) addressHigh[i] = addressHigh[i - 1]! + reader.int();
  for (let i = 1; i < count; i++) addressLow[i] = addressLow[i - 1]! + reader.int();
  for (let i = 1; i < count; i++) {
    const packed = reader.uint();
    firstLine[i + 1] = firstLine[i]! + (packed >>> 1);
    isFolded[i] = packed & 1;
  }
  return { mapping, addressLow, addressHigh, firstLine, isFolded };
}

/** Writes the line table. Each line number is stored relative to the first line of its function. */
function writeLines(
  writer: SectionWriter,
  { functionIndex, line }: LineColumns,
  { startLine }: FunctionColumns,
): void {
  writer.uint(line.length);
  for (let i = 0; i < line.length; i++) writer.uint(functionIndex[i]!);
  for (let i = 0; i < line.length; i++) writer.int((line[i]! - startLine[functionIndex[i]!]!) | 0);
}

function readLines(reader: SectionReader, { startLine }: FunctionColumns, memory: Memory): LineColumns {
  const count = reader.count();
  const functionIndex = memory.uint32(count);
  const line = memory.int32(count);
  for (let i = 0; i < count; i++) functionIndex[i] = reader.uint();
  for (let i = 0; i < count; i++) line[i] = (startLine[functionIndex[i]!] ?? 0) + reader.int();
  return { functionIndex, line };
}

/**
 * Writes the stack traces, each of which consists of a parent stack trace and one more location.
 * The parent is stored as a relative index, which is small because most stack traces directly
 * follow their parent.
 */
function writeStacktraces(writer: SectionWriter, { parent, location }: StacktraceColumns): void {
  writer.uint(parent.length);
  for (let i = 1; i < parent.length; i++) writer.uint(i - parent[i]!);
  for (let i = 1; i < parent.length; i++) writer.uint(location[i]!);
}

function readStacktraces(reader: SectionReader, memory: Memory): StacktraceColumns {
  const count = reader.count();
  const parent = memory.uint32(count);
  const location = memory.uint32(count);
  for (let i = 1; i < count; i++) parent[i] = i - reader.uint();
  for (let i = 1; i < count; i++) location[i] = reader.uint();
  return { parent, location };
}

/** Encodes a dataset's `names` section. */
export function encodeNames(names: StringColumn, memory: Memory = heap): Uint8Array {
  const writer = new SectionWriter(memory);
  writeStrings(writer, names);
  return writer.written();
}

/**
 * Decodes a dataset's `names` section. The returned names point into `bytes` and are not copied.
 *
 * @param memory - the allocator for the string offsets.
 * @throws {DataLossError} if the section is corrupt.
 */
export function decodeNames(bytes: Uint8Array, memory: Memory = heap): StringColumn {
  const reader = new SectionReader(bytes, "names");
  const names = readStrings(reader, memory);
  reader.end();
  return names;
}

/** Writes a list of strings: the count, each string's length, and the concatenated bytes. */
export function writeStrings(writer: SectionWriter, { bytes, offsets }: StringColumn): void {
  writer.uint(offsets.length - 1);
  for (let i = 1; i < offsets.length; i++) writer.uint(offsets[i]! - offsets[i - 1]!);
  writer.bytes(bytes);
}

/**
 * Reads a list of strings that was written by {@link writeStrings}.
 *
 * @throws {DataLossError} if the list is truncated.
 */
export function readStrings(reader: SectionReader, memory: Memory = heap): StringColumn {
  const count = reader.count();
  const offsets = memory.uint32(count + 1);
  let end = 0;
  for (let i = 1; i <= count; i++) {
    end += reader.uint();
    if (end > 0xffffffff) throw new DataLossError("block: strings take more than 4 GiB");
    offsets[i] = end;
  }
  return { bytes: reader.bytes(end), offsets };
}
