/** Reads the names of functions from `.symtab`, `.dynsym` and MiniDebugInfo. */
import { DomainError, InvalidArgumentError } from "@hearth/errors";
import xz from "xz-decompress";
import type { Budget } from "../budget.ts";
import type { CodeMap } from "../code-map.ts";
import { Cursor } from "../cursor.ts";
import { sourceOf } from "../range-source.ts";
import { Table } from "../table.ts";
import { findSection, readElf, SectionType, type ElfFile } from "./elf-file.ts";
import { loadSection } from "./sections.ts";

const SYMBOL_BYTES = 24;
/** `STT_NOTYPE`, which assembly code often has, `STT_FUNC` and `STT_GNU_IFUNC`. */
const CODE_TYPES = new Set([0, 2, 10]);
const STB_LOCAL = 0;
const UNDERSCORE = 0x5f;
/** Separates a name from its version, as in `memcpy@GLIBC_2.14`. */
const AT_SIGN = 0x40;

/**
 * Collects functions from several symbol tables. If a function has several names (aliases), we keep
 * the one with the lowest `rankOf`.
 */
export class FunctionSymbols {
  readonly #map: CodeMap;
  /** Rows of start, end, name and rank. */
  readonly #found: Table;

  constructor(map: CodeMap) {
    this.#map = map;
    this.#found = new Table(4, map.budget);
  }

  /** @throws {InvalidArgumentError} if the table is corrupt. Its earlier symbols are kept. */
  async read(elf: ElfFile, type: number): Promise<void> {
    const section = elf.sections.find((each) => each.type === type && each.fileBytes > 0);
    const strings = section && elf.sections[section.link];
    if (!strings) return;
    const table = new Cursor(await loadSection(elf, section, this.#map.budget), section.name);
    const names = new Cursor(await loadSection(elf, strings, this.#map.budget), strings.name);
    for (let at = 0; at + SYMBOL_BYTES <= table.bytes.length; at += SYMBOL_BYTES)
      this.#readSymbol(table.seek(at), names);
  }

  /** Reads the symbol table that Fedora and RHEL keep, compressed, in their stripped binaries. */
  async readMiniDebugInfo(elf: ElfFile): Promise<void> {
    const section = findSection(elf, ".gnu_debugdata");
    if (!section) return;
    const { budget } = this.#map;
    const inner = await decompressXz(await loadSection(elf, section, budget), budget);
    await this.read(await readElf(sourceOf(inner)), SectionType.symbols);
  }

  /** Adds the functions to the map. A symbol only ever names the code within its size. */
  finish(): void {
    const found = this.#found;
    const order = this.#map.budget.uint32(found.count);
    for (let row = 0; row < order.length; row++) order[row] = row;
    const compare = (a: number, b: number, field: number): number =>
      found.get(a, field) - found.get(b, field);
    // Sort by start, then by descending end, then by rank.
    order.sort((a, b) => compare(a, b, 0) || compare(b, a, 1) || compare(a, b, 3) || a - b);
    let previous = -1;
    for (const row of order) {
      const isAlias = previous >= 0 && compare(previous, row, 0) === 0 && compare(previous, row, 1) === 0;
      if (!isAlias) this.#map.symbols.add(found.get(row, 0), found.get(row, 1), found.get(row, 2));
      previous = row;
    }
  }

  #readSymbol(table: Cursor, names: Cursor): void {
    const map = this.#map;
    const nameOffset = table.uint32();
    const info = table.uint8();
    table.skip(1);
    const isDefined = table.uint(2) !== 0;
    const start = table.address();
    const end = start + table.uint(8);
    if (!isDefined || !CODE_TYPES.has(info & 0xf) || !map.isCode(start, end)) return;
    const versioned = names.textAt(nameOffset);
    const versionStart = versioned.indexOf(AT_SIGN);
    const name = versionStart > 0 ? versioned.subarray(0, versionStart) : versioned;
    if (name.length > 0)
      this.#found.add(start - map.base, end - map.base, map.intern(name), rankOf(name, info >> 4));
  }
}

/**
 * Ranks the aliases of a function, lowest first: non-local names, then fewer leading underscores,
 * then shorter names. So `malloc` comes before `__libc_malloc`.
 */
function rankOf(name: Uint8Array, binding: number): number {
  let underscores = 0;
  while (underscores < 3 && name[underscores] === UNDERSCORE) underscores++;
  return ((binding === STB_LOCAL ? 4 : 0) + underscores) * 2 ** 16 + name.length;
}

async function decompressXz(compressed: Buffer, budget: Budget): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  try {
    for await (const chunk of new xz.XzReadableStream(new Blob([new Uint8Array(compressed)]).stream())) {
      // The chunks are copied when we join them.
      budget.take(2 * chunk.length);
      chunks.push(chunk);
    }
  } catch (cause) {
    if (cause instanceof DomainError) throw cause;
    throw new InvalidArgumentError("the section .gnu_debugdata is corrupt: it cannot be decompressed", {
      cause,
    });
  }
  return Buffer.concat(chunks);
}
