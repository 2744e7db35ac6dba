/** Reads the header and the tables of an ELF file. Source: System V ABI, chapters 4 and 5. */
import { InvalidArgumentError } from "@hearth/errors";
import { addressOf } from "../addresses.ts";
import type { RangeSource } from "../range-source.ts";

export interface ElfFile {
  readonly source: RangeSource;
  readonly is64Bit: boolean;
  readonly isLittleEndian: boolean;
  /** Whether this is an object file or a kernel module, whose addresses are not final. */
  readonly isRelocatable: boolean;
  readonly sections: readonly Section[];
  readonly segments: readonly Region[];
}

/** A section or a program segment. */
export interface Region {
  readonly type: number;
  readonly flags: number;
  readonly address: number;
  readonly offset: number;
  /** The size in the file, which is 0 if the contents are missing. */
  readonly fileBytes: number;
  /** The size in memory. */
  readonly sizeBytes: number;
  readonly alignment: number;
}

export interface Section extends Region {
  readonly name: string;
  /** The index of a related section, such as the strings of a symbol table. */
  readonly link: number;
}

export const SectionType = {
  null: 0,
  symbols: 2,
  relocations: 4,
  notes: 7,
  noBits: 8,
  dynamicSymbols: 11,
} as const;
export const SectionFlag = { writable: 1, allocated: 2, executable: 4, compressed: 0x800 } as const;
export const SegmentType = { load: 1, notes: 4 } as const;
export const SegmentFlag = { executable: 1 } as const;

/** The byte offset of a field in a 32-bit file and in a 64-bit file. */
type Position = readonly [number, number];

/**
 * The positions of the header fields that describe a table. `expected` is no position, but the size
 * of an entry in a 32-bit and in a 64-bit file.
 */
const SECTION_TABLE = {
  offset: [32, 40],
  entryBytes: [46, 58],
  count: [48, 60],
  expected: [40, 64],
} as const;
const SEGMENT_TABLE = {
  offset: [28, 32],
  entryBytes: [42, 54],
  count: [44, 56],
  expected: [32, 56],
} as const;

const HEADER_BYTES = 64;
const ET_REL = 1;
const NOTE_HEADER_BYTES = 12;
const NT_GNU_BUILD_ID = 3;
/** These limits bound the work that a crafted file can cause. Linked files are far below them. */
const MAX_REGIONS = 4096;
const MAX_NAMES_BYTES = 1 << 20;
const MAX_NAME_BYTES = 64;
const MAX_NOTE_REGIONS = 16;
const MAX_NOTE_BYTES = 64 << 10;

/** @throws {InvalidArgumentError} unless `start` has at least the first 64 bytes of an ELF file. */
export function checkElfStart(start: Buffer): void {
  if (start.toString("latin1", 0, 4) !== "\u007FELF") {
    const found = start.length === 0 ? "is empty" : `starts with ${start.toString("hex", 0, 4)}`;
    throw new InvalidArgumentError(
      `not an ELF file: expected the bytes 7f454c46, but the body ${found}; send a Linux executable, library or debug file as the whole body, without compression`,
    );
  }
  if (start.length < HEADER_BYTES) throw corrupt("its header is incomplete");
  if (!start.subarray(4, 6).every((byte) => byte === 1 || byte === 2))
    throw corrupt("its header has an unknown word size or byte order");
}

/** @throws {InvalidArgumentError} if this is not an ELF file, or it is truncated. */
export async function readElf(source: RangeSource): Promise<ElfFile> {
  const start = await source.read(0, Math.min(HEADER_BYTES, source.sizeBytes));
  checkElfStart(start);
  const layout = { is64Bit: start[4] === 2, isLittleEndian: start[5] === 1 };
  const header = new Fields(start, layout);
  const sections = await readSections(source, header);
  const segments = (await readTable(source, header, SEGMENT_TABLE)).map(segmentOf);
  // A separate debug file keeps the program headers of its binary, but not the data behind them.
  for (const { offset, fileBytes } of sections.length > 0 ? sections : segments)
    if (fileBytes > 0) checkEnd(source, offset + fileBytes);
  return { source, ...layout, isRelocatable: header.uint16([16, 16]) === ET_REL, sections, segments };
}

/** Finds a section whose contents are in the file. */
export function findSection({ sections }: ElfFile, ...names: readonly string[]): Section | undefined {
  return sections.find(({ name, fileBytes }) => fileBytes > 0 && names.includes(name));
}

/** Returns the file's GNU build IDs in hexadecimal. There is normally one or none. */
export async function readBuildIds(elf: ElfFile): Promise<string[]> {
  const [regions, type] =
    elf.sections.length > 0 ? [elf.sections, SectionType.notes] : [elf.segments, SegmentType.notes];
  const notes = regions.filter((region) => region.type === type && region.fileBytes > 0);
  const found: string[] = [];
  for (const { offset, fileBytes, alignment } of notes.slice(0, MAX_NOTE_REGIONS)) {
    const bytes = await elf.source.read(offset, Math.min(fileBytes, MAX_NOTE_BYTES));
    found.push(...buildIdsIn(bytes, elf, alignment === 8 ? 8 : 4));
  }
  return found;
}

async function readSections(source: RangeSource, header: Fields): Promise<Section[]> {
  const rows = await readTable(source, header, SECTION_TABLE);
  const regions = rows.map(sectionOf);
  // The header's `e_shstrndx` is the index of the section that holds the sections' names.
  const { offset = 0, fileBytes = 0 } = regions[header.uint16([50, 62])] ?? {};
  let names: Buffer = Buffer.alloc(0);
  if (fileBytes > 0) {
    checkEnd(source, offset + fileBytes);
    names = await source.read(offset, Math.min(fileBytes, MAX_NAMES_BYTES));
  }
  return rows.map((row, index) => {
    const at = row.uint32([0, 0]);
    const [name = ""] = names
      .subarray(at, at + MAX_NAME_BYTES)
      .toString("latin1")
      .split("\0", 1);
    return { ...regions[index]!, name, link: row.uint32([24, 40]) };
  });
}

function sectionOf(row: Fields): Region {
  const type = row.uint32([4, 4]);
  const sizeBytes = row.word([20, 32]);
  return {
    type,
    flags: row.word([8, 8]),
    address: row.address([12, 16]),
    offset: row.word([16, 24]),
    fileBytes: type === SectionType.null || type === SectionType.noBits ? 0 : sizeBytes,
    sizeBytes,
    alignment: row.word([32, 48]),
  };
}

function segmentOf(row: Fields): Region {
  const type = row.uint32([0, 0]);
  return {
    type,
    flags: row.uint32([24, 4]),
    address: row.address([8, 16]),
    offset: row.word([4, 8]),
    fileBytes: type === 0 ? 0 : row.word([16, 32]),
    sizeBytes: row.word([20, 40]),
    alignment: row.word([28, 48]),
  };
}

async function readTable(
  source: RangeSource,
  header: Fields,
  table: typeof SECTION_TABLE | typeof SEGMENT_TABLE,
): Promise<Fields[]> {
  const count = header.uint16(table.count);
  if (count === 0) return [];
  const entryBytes = header.uint16(table.entryBytes);
  if (entryBytes !== header.at(table.expected)) throw corrupt(`its table has entries of ${entryBytes} bytes`);
  checkEnd(source, header.word(table.offset) + count * entryBytes);
  const length = Math.min(count, MAX_REGIONS);
  const bytes = await source.read(header.word(table.offset), length * entryBytes);
  return Array.from({ length }, (_, row) => new Fields(bytes.subarray(row * entryBytes), header));
}

function* buildIdsIn(notes: Buffer, layout: Layout, alignment: number): Generator<string> {
  const aligned = (offset: number): number => Math.ceil(offset / alignment) * alignment;
  const fields = new Fields(notes, layout);
  const uint32 = (offset: number): number => fields.uint32([offset, offset]);
  for (let at = 0; at + NOTE_HEADER_BYTES <= notes.length;) {
    const nameEnd = at + NOTE_HEADER_BYTES + uint32(at);
    const end = aligned(nameEnd) + uint32(at + 4);
    if (end > notes.length) return;
    const name = notes.toString("latin1", at + NOTE_HEADER_BYTES, nameEnd);
    if (name === "GNU\0" && uint32(at + 8) === NT_GNU_BUILD_ID)
      yield notes.toString("hex", aligned(nameEnd), end);
    at = aligned(end);
  }
}

function checkEnd({ sizeBytes }: RangeSource, end: number): void {
  if (end > sizeBytes) throw corrupt(`it has ${sizeBytes} bytes, but its headers describe at least ${end}`);
}

function corrupt(problem: string): InvalidArgumentError {
  return new InvalidArgumentError(
    `the ELF file is truncated or corrupt: ${problem}; check it with readelf -S`,
  );
}

type Layout = Pick<ElfFile, "is64Bit" | "isLittleEndian">;

/** Reads numbers with the word size and the byte order of a file. */
class Fields implements Layout {
  readonly is64Bit: boolean;
  readonly isLittleEndian: boolean;
  readonly #view: DataView;

  constructor(bytes: Buffer, { is64Bit, isLittleEndian }: Layout) {
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    this.is64Bit = is64Bit;
    this.isLittleEndian = isLittleEndian;
  }

  at(position: Position): number {
    return position[this.is64Bit ? 1 : 0];
  }

  uint16(position: Position): number {
    return this.#view.getUint16(this.at(position), this.isLittleEndian);
  }

  uint32(position: Position): number {
    return this.#view.getUint32(this.at(position), this.isLittleEndian);
  }

  word(position: Position): number {
    return this.#halves(position, (low, high) => high * 2 ** 32 + low);
  }

  address(position: Position): number {
    return this.#halves(position, addressOf);
  }

  #halves(position: Position, join: (low: number, high: number) => number): number {
    const first = this.uint32(position);
    if (!this.is64Bit) return first;
    const second = this.#view.getUint32(position[1] + 4, this.isLittleEndian);
    return this.isLittleEndian ? join(first, second) : join(second, first);
  }
}

/** How much a file can tell about its code. A higher value means more detail. */
export const DebugInfoLevel = { none: 0, exportedNames: 1, names: 2, goTable: 3, dwarf: 4 } as const;
export type DebugInfoLevel = (typeof DebugInfoLevel)[keyof typeof DebugInfoLevel];

/** Classifies a file by the names of its sections, without reading them. */
export function debugInfoLevelOf(elf: ElfFile): DebugInfoLevel {
  if (findSection(elf, ".debug_info", ".zdebug_info")) return DebugInfoLevel.dwarf;
  if (findSection(elf, ".gopclntab", ".go.buildinfo"))
    return hasData(elf) ? DebugInfoLevel.goTable : DebugInfoLevel.names;
  if (findSection(elf, ".symtab", ".gnu_debugdata")) return DebugInfoLevel.names;
  return findSection(elf, ".dynsym") ? DebugInfoLevel.exportedNames : DebugInfoLevel.none;
}

/** Tells whether a file has its data sections. Alloy and Parca strip them along with the code. */
export function hasData(elf: ElfFile): boolean {
  return findSection(elf, ".noptrdata", ".data") !== undefined;
}
