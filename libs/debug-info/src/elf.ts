/**
 * Checks just enough of an ELF file to catch the usual mistakes: a different kind of file, a
 * truncated file, or the wrong binary. Only the header, one table and the notes are read.
 * Source: System V ABI, chapters 4 and 5.
 */
import { InvalidArgumentError } from "@hearth/errors";

export interface ElfSource {
  readonly sizeBytes: number;
  /** Reads a range that lies within the file. */
  read(offset: number, length: number): Promise<Buffer>;
}

/** A section or a program segment. */
interface Region {
  readonly isNotes: boolean;
  readonly offset: number;
  readonly length: number;
  readonly alignment: number;
}

/** The byte offset of a field in a 32-bit file and in a 64-bit file. */
type Position = readonly [number, number];

const SECTIONS = {
  header: { offset: [32, 40], entryBytes: [46, 58], count: [48, 60] },
  entry: { type: [4, 4], offset: [16, 24], length: [20, 32], alignment: [32, 48], end: [40, 64] },
  noteType: 7,
  /** SHT_NULL and SHT_NOBITS take no space in the file. */
  emptyTypes: new Set<number>([0, 8]),
} as const;

const SEGMENTS = {
  header: { offset: [28, 32], entryBytes: [42, 54], count: [44, 56] },
  entry: { type: [0, 0], offset: [4, 8], length: [16, 32], alignment: [28, 48], end: [32, 56] },
  noteType: 4,
  emptyTypes: new Set<number>([0]),
} as const;

const HEADER_BYTES = 64;
const NOTE_HEADER_BYTES = 12;
const NT_GNU_BUILD_ID = 3;
/**
 * These limits bound the work that a crafted file can cause. Real files are not affected, because
 * linkers put the build ID among the first sections.
 */
const MAX_REGIONS = 4096;
const MAX_NOTE_REGIONS = 16;
const MAX_NOTE_BYTES = 64 << 10;

/** @throws {InvalidArgumentError} unless `start` is the beginning of an ELF file. */
export function checkElfStart(start: Buffer): void {
  if (start.toString("latin1", 0, 4) !== "\u007FELF") {
    const found = start.length === 0 ? "is empty" : `starts with ${start.toString("hex", 0, 4)}`;
    throw new InvalidArgumentError(
      `not an ELF file: expected the bytes 7f454c46, but the body ${found}; send a Linux executable, library or debug file as the whole body, without compression`,
    );
  }
  if (start.length < HEADER_BYTES) throw damaged("its header is incomplete");
  if (!start.subarray(4, 6).every((byte) => byte === 1 || byte === 2))
    throw damaged("its header has an unknown word size or byte order");
}

/**
 * Checks that `file` is a complete ELF file with the given build ID. A file without a build ID note
 * passes, because some agents identify such a file by a hash that they compute themselves.
 *
 * @throws {InvalidArgumentError} if the check fails.
 */
export async function checkElf(file: ElfSource, buildId: string): Promise<void> {
  const start = await file.read(0, Math.min(HEADER_BYTES, file.sizeBytes));
  checkElfStart(start);
  const header = new Fields(start, start);
  // Prefer the section table. A separate debug file keeps the program headers of its binary, but
  // not the data that those headers point to.
  const table = header.uint16(SECTIONS.header.count) > 0 ? SECTIONS : SEGMENTS;
  const notes = (await readRegions(file, start, table)).filter(({ isNotes }) => isNotes);
  const found: string[] = [];
  for (const { offset, length, alignment } of notes.slice(0, MAX_NOTE_REGIONS)) {
    const bytes = await file.read(offset, Math.min(length, MAX_NOTE_BYTES));
    found.push(...buildIdsIn(bytes, start, alignment === 8 ? 8 : 4));
  }
  if (found.length > 0 && !found.includes(buildId)) {
    throw new InvalidArgumentError(
      `the file has a different build ID: expected=${buildId} found=${found[0]?.slice(0, 128)}; upload it under the ID that readelf -n shows`,
    );
  }
}

async function readRegions(
  file: ElfSource,
  start: Buffer,
  { header, entry, noteType, emptyTypes }: typeof SECTIONS | typeof SEGMENTS,
): Promise<Region[]> {
  const fields = new Fields(start, start);
  const count = fields.uint16(header.count);
  if (count === 0) return [];
  const entryBytes = fields.uint16(header.entryBytes);
  if (entryBytes !== fields.at(entry.end)) throw damaged(`its table has entries of ${entryBytes} bytes`);
  checkEnd(file, fields.word(header.offset) + count * entryBytes);
  const table = await file.read(fields.word(header.offset), Math.min(count, MAX_REGIONS) * entryBytes);
  const regions: Region[] = [];
  for (let at = 0; at < table.length; at += entryBytes) {
    const row = new Fields(table.subarray(at), start);
    const [type, offset, length] = [row.uint32(entry.type), row.word(entry.offset), row.word(entry.length)];
    if (length === 0 || emptyTypes.has(type)) continue;
    checkEnd(file, offset + length);
    regions.push({ isNotes: type === noteType, offset, length, alignment: row.word(entry.alignment) });
  }
  return regions;
}

function* buildIdsIn(notes: Buffer, start: Buffer, alignment: number): Generator<string> {
  const aligned = (offset: number): number => Math.ceil(offset / alignment) * alignment;
  const fields = new Fields(notes, start);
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

function checkEnd({ sizeBytes }: ElfSource, end: number): void {
  if (end > sizeBytes) throw damaged(`it has ${sizeBytes} bytes, but its headers describe at least ${end}`);
}

function damaged(problem: string): InvalidArgumentError {
  return new InvalidArgumentError(
    `the ELF file is truncated or damaged: ${problem}; check it with readelf -S`,
  );
}

/**
 * Reads numbers from `bytes`, using the word size and byte order that the ELF header in `start`
 * declares.
 */
class Fields {
  readonly #view: DataView;
  readonly #is64Bit: boolean;
  readonly #isLittleEndian: boolean;

  constructor(bytes: Buffer, start: Buffer) {
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    this.#is64Bit = start[4] === 2;
    this.#isLittleEndian = start[5] === 1;
  }

  at(position: Position): number {
    return position[this.#is64Bit ? 1 : 0];
  }

  uint16(position: Position): number {
    return this.#view.getUint16(this.at(position), this.#isLittleEndian);
  }

  uint32(position: Position): number {
    return this.#view.getUint32(this.at(position), this.#isLittleEndian);
  }

  word(position: Position): number {
    if (!this.#is64Bit) return this.uint32(position);
    return Number(this.#view.getBigUint64(this.at(position), this.#isLittleEndian));
  }
}
