/**
 * Finds the tables that the Go runtime uses for stack traces, which survive stripping. Source:
 * `pcHeader` and `moduledata` in Go's `runtime/symtab.go`, from Go 1.18 on.
 */
import { addressOf } from "../addresses.ts";
import type { Budget } from "../budget.ts";
import { Cursor } from "../cursor.ts";
import { findSection, SectionType, type ElfFile, type Section } from "../elf/elf-file.ts";
import { loadSection } from "../elf/sections.ts";

export interface GoModule {
  /** Whether the tables have the layout of Go 1.18 and 1.19. */
  readonly isOld: boolean;
  /** The size of the shortest machine instruction, in multiples of which addresses advance. */
  readonly stepBytes: number;
  readonly functionCount: number;
  /** The address that the offsets of functions refer to. */
  readonly textStart: number;
  readonly names: Cursor;
  /** `cutab`: for each compilation unit, the offsets in `files` of its source paths. */
  readonly unitFiles: Cursor;
  readonly files: Cursor;
  /** `pctab`: the tables that map a function's addresses to values, such as line numbers. */
  readonly values: Cursor;
  readonly functions: Cursor;
  /** Possible addresses of `gofunc`, the data that holds the inlined calls. */
  readonly dataCandidates: readonly number[];
}

const WORD_BYTES = 8;
const MAGIC_1_18 = 0xfffffff0;
const MAGIC_1_20 = 0xfffffff1;
const HEADER_BYTES = 72;
/**
 * The positions of `text` and `gofunc` in `moduledata`, in words. Go releases keep adding fields
 * before `gofunc`, so it has several possible positions.
 */
const TEXT_FIELD = 22;
const DATA_FIELDS = [40, 38, 39, 41, 42, 43, 44, 45, 46];
const MODULE_BYTES = 47 * WORD_BYTES;
/** `R_X86_64_RELATIVE` and `R_AARCH64_RELATIVE`. */
const RELATIVE_TYPES = new Set([8, 1027]);
const RELOCATION_BYTES = 24;

/** Loads the sections of a binary, each at most once. */
export class LoadedSections {
  readonly elf: ElfFile;
  readonly #budget: Budget;
  readonly #loaded = new Map<Section, Buffer>();

  constructor(elf: ElfFile, budget: Budget) {
    this.elf = elf;
    this.#budget = budget;
  }

  async load(section: Section): Promise<Buffer> {
    const bytes = this.#loaded.get(section) ?? (await loadSection(this.elf, section, this.#budget));
    this.#loaded.set(section, bytes);
    return bytes;
  }

  /** Returns the bytes from an address to the end of its section. */
  async from(address: number): Promise<Buffer | undefined> {
    const section = this.elf.sections.find(
      (each) => each.address > 0 && address >= each.address && address < each.address + each.fileBytes,
    );
    return section && (await this.load(section)).subarray(address - section.address);
  }
}

/**
 * Returns undefined if the file has no such tables, or they are too old.
 *
 * @throws {InvalidArgumentError} if they are corrupt.
 */
export async function findGoModule(sections: LoadedSections): Promise<GoModule | undefined> {
  const found = await findTable(sections);
  if (!found) return undefined;
  const { bytes, address } = found;
  const header = new Cursor(bytes, ".gopclntab");
  const word = (index: number): number => header.seek(index * WORD_BYTES).uint(WORD_BYTES);
  const part = (index: number): Cursor =>
    new Cursor(bytes.subarray(header.seek(word(index)).position), ".gopclntab");
  const module = await findModuleData(sections, [address, address + word(4)]);
  const field = (index: number): number => module?.seek(index * WORD_BYTES).address() ?? 0;
  // Since Go 1.26, word 3 of the header is 0. With cgo, `.text` starts with C code, so its address
  // is only the last resort.
  const textStart = field(TEXT_FIELD) || word(3) || ownTextStart(sections.elf);
  if (textStart === 0) throw header.corrupt("nothing tells where its code starts");
  return {
    isOld: bytes.readUInt32LE(0) === MAGIC_1_18,
    stepBytes: bytes[6]!,
    functionCount: word(1),
    textStart,
    names: part(4),
    unitFiles: part(5),
    files: part(6),
    values: part(7),
    functions: part(8),
    dataCandidates: DATA_FIELDS.map(field),
  };
}

/** Returns the address of `.text` if Go's own linker made the file, and otherwise 0. */
function ownTextStart({ sections }: ElfFile): number {
  const hasCRuntime = sections.some(({ name }) =>
    [".init", ".init_array", ".eh_frame", ".comment"].includes(name),
  );
  return hasCRuntime ? 0 : (sections.find(({ name }) => name === ".text")?.address ?? 0);
}

async function findTable(sections: LoadedSections): Promise<{ bytes: Buffer; address: number } | undefined> {
  const { elf } = sections;
  // In position-independent binaries, the C linker merges the table into a larger section.
  const section =
    findSection(elf, ".gopclntab", ".data.rel.ro.gopclntab") ??
    (findSection(elf, ".go.buildinfo") && findSection(elf, ".data.rel.ro"));
  if (!section) return undefined;
  const bytes = await sections.load(section);
  for (let at = 0; at + HEADER_BYTES <= bytes.length; at += WORD_BYTES) {
    const magic = bytes.readUInt32LE(at);
    if (magic !== MAGIC_1_20 && magic !== MAGIC_1_18) continue;
    // Two zero bytes, the instruction size (`stepBytes`) and the pointer size follow the magic.
    if (bytes.readUInt16LE(at + 4) === 0 && [1, 4].includes(bytes[at + 6]!) && bytes[at + 7] === WORD_BYTES)
      return { bytes: bytes.subarray(at), address: section.address + at };
  }
  return undefined;
}

/** Finds `moduledata`, which starts with the addresses of the table and of its names. */
async function findModuleData(
  sections: LoadedSections,
  start: readonly number[],
): Promise<Cursor | undefined> {
  const pattern = Buffer.from(BigUint64Array.from(start, (address) => BigInt(address)).buffer);
  for (const name of [".go.module", ".noptrdata", ".data"]) {
    const section = findSection(sections.elf, name);
    if (!section) continue;
    let bytes = await sections.load(section);
    if (!bytes.includes(pattern)) bytes = await relocated(sections, section);
    const at = bytes.indexOf(pattern);
    if (at >= 0 && at + MODULE_BYTES <= bytes.length) return new Cursor(bytes.subarray(at), name);
  }
  return undefined;
}

/** Fills in the pointers that some linkers leave to the loader. */
async function relocated(sections: LoadedSections, section: Section): Promise<Buffer> {
  const table = sections.elf.sections.find(
    ({ type, name }) => type === SectionType.relocations && name !== ".rela.plt",
  );
  const bytes = Buffer.from(await sections.load(section));
  const rows = table ? await sections.load(table) : Buffer.alloc(0);
  for (let at = 0; at + RELOCATION_BYTES <= rows.length; at += RELOCATION_BYTES) {
    const target = addressOf(rows.readUInt32LE(at), rows.readUInt32LE(at + 4)) - section.address;
    if (target >= 0 && target < bytes.length && RELATIVE_TYPES.has(rows.readUInt32LE(at + 8)))
      rows.copy(bytes, target, at + 16, at + RELOCATION_BYTES);
  }
  return bytes;
}
