/** The DWARF sections of a file, divided into compilation units. Source: DWARF 5, section 7.5.1. */
import type { Budget } from "../budget.ts";
import { Cursor } from "../cursor.ts";
import { findSection, type ElfFile } from "../elf/elf-file.ts";
import { loadSection, memoryFor } from "../elf/sections.ts";
import { lastAtMost, Table } from "../table.ts";
import { Abbreviations, Attributes, Attr } from "./abbreviations.ts";
import { ADDRESS_BYTES, Form, readExtent, type Encoding } from "./forms.ts";

const SECTIONS = [
  "info",
  "abbrev",
  "str",
  "line_str",
  "str_offsets",
  "addr",
  "line",
  "ranges",
  "rnglists",
] as const;
export type DwarfSections = Readonly<Record<(typeof SECTIONS)[number], Cursor>>;

/**
 * The bytes that a unit of DWARF 5 has after the common header, by its type: `DW_UT_type` (2),
 * `DW_UT_skeleton` (4), `DW_UT_split_compile` (5) and `DW_UT_split_type` (6).
 */
const EXTRA_HEADER_BYTES: Readonly<Record<number, (offsetBytes: number) => number>> = {
  2: (offsetBytes) => 8 + offsetBytes,
  4: () => 8,
  5: () => 8,
  6: (offsetBytes) => 8 + offsetBytes,
};
/** The estimated memory of a `Unit` object, which is charged to the budget. */
const UNIT_BYTES = 1024;

/** @throws {ResourceExhaustedError} before reading anything, if the sections exceed the budget. */
export async function loadDwarfSections(elf: ElfFile, budget: Budget): Promise<DwarfSections> {
  const found = SECTIONS.map((name) => findSection(elf, `.debug_${name}`, `.zdebug_${name}`));
  let totalBytes = 0;
  for (const section of found) if (section) totalBytes += await memoryFor(elf, section);
  budget.check(totalBytes);
  const cursors: [string, Cursor][] = [];
  for (const [index, section] of found.entries()) {
    const bytes = section ? await loadSection(elf, section, budget) : Buffer.alloc(0);
    cursors.push([SECTIONS[index]!, new Cursor(bytes, `.debug_${SECTIONS[index]}`)]);
  }
  return Object.fromEntries(cursors) as DwarfSections;
}

export class DwarfFile {
  readonly sections: DwarfSections;
  /** The file into which the tool dwz has moved the DWARF that several files share. */
  readonly supplement: DwarfFile | undefined;
  readonly #budget: Budget;
  readonly #starts: number[] = [];
  readonly #units = new Map<number, Unit>();
  readonly #abbreviations = new Map<string, Abbreviations>();
  readonly #scratch: Table;

  /** @throws {InvalidArgumentError} if the section cannot be divided into units. */
  constructor(sections: DwarfSections, budget: Budget, supplement?: DwarfFile) {
    this.sections = sections;
    this.supplement = supplement;
    this.#budget = budget;
    this.#scratch = new Table(2, budget);
    const { info } = sections;
    for (let start = 0; start < info.bytes.length; start = readExtent(info.seek(start)).end) {
      budget.take(UNIT_BYTES);
      this.#starts.push(start);
    }
  }

  get unitCount(): number {
    return this.#starts.length;
  }

  unit(index: number): Unit {
    let unit = this.#units.get(index);
    if (!unit) this.#units.set(index, (unit = new Unit(this, this.#starts[index]!)));
    return unit;
  }

  /** Returns the unit that contains an offset in `.debug_info`. */
  unitAt(offset: number): Unit {
    const index = lastAtMost(this.#starts, offset);
    if (index < 0) throw this.sections.info.corrupt("an entry refers to a missing unit");
    return this.unit(index);
  }

  abbreviations(offset: number, encoding: Encoding): Abbreviations {
    const key = `${offset}/${encoding.version}/${encoding.offsetBytes}`;
    let table = this.#abbreviations.get(key);
    if (table) return table;
    const input = this.sections.abbrev.seek(offset);
    try {
      table = new Abbreviations(input, encoding, this.#scratch, this.#budget);
    } finally {
      this.#budget.step(input.position - offset);
    }
    this.#abbreviations.set(key, table);
    return table;
  }
}

/** A compilation unit. It resolves the values that refer to other sections. */
export class Unit implements Encoding {
  readonly file: DwarfFile;
  readonly version: number;
  readonly offsetBytes: 4 | 8;
  readonly start: number;
  readonly end: number;
  /** The offset of the entry after the root. */
  readonly firstChild: number;
  readonly abbreviations: Abbreviations;
  readonly root = new Attributes();

  constructor(file: DwarfFile, start: number) {
    const input = file.sections.info.seek(start);
    this.file = file;
    this.start = start;
    ({ end: this.end, offsetBytes: this.offsetBytes } = readExtent(input));
    this.version = input.uint(2);
    if (this.version < 2 || this.version > 5) throw input.corrupt(`a unit has the version ${this.version}`);
    const type = this.version === 5 ? input.uint8() : 0;
    let addressBytes = this.version === 5 ? input.uint8() : 0;
    const abbreviationsOffset = input.uint(this.offsetBytes);
    if (this.version < 5) addressBytes = input.uint8();
    if (addressBytes !== ADDRESS_BYTES) throw input.corrupt(`a unit has addresses of ${addressBytes} bytes`);
    input.skip(EXTRA_HEADER_BYTES[type]?.(this.offsetBytes) ?? 0);
    this.abbreviations = file.abbreviations(abbreviationsOffset, this);
    this.abbreviations.read(input, this.abbreviations.next(input), this.root);
    this.firstChild = input.position;
  }

  /** Returns a string attribute, or undefined if it is missing. */
  textOf({ forms, values }: Attributes, attr: number): Uint8Array | undefined {
    return this.text(forms[attr]!, values[attr]!, this.file.sections.info);
  }

  /** @param own - the section that has the value, and the string itself if it is stored inline. */
  text(form: number, value: number, own: Cursor): Uint8Array | undefined {
    const { sections, supplement } = this.file;
    if (form === Form.strp) return sections.str.textAt(value);
    if (form === Form.string) return own.textAt(value);
    if (form === Form.lineStrp) return sections.line_str.textAt(value);
    if (form === Form.gnuStrpAlt || form === Form.strpSup) return supplement?.sections.str.textAt(value);
    if (form !== Form.strx && (form < Form.strx1 || form > Form.strx4)) return undefined;
    const position = this.root.get(Attr.stringOffsetsBase) + value * this.offsetBytes;
    return sections.str.textAt(sections.str_offsets.seek(position).uint(this.offsetBytes));
  }

  /** Returns an address attribute, or undefined if it is missing or has another kind of value. */
  addressOf({ forms, values }: Attributes, attr: number): number | undefined {
    const form = forms[attr]!;
    if (form === Form.addr) return values[attr]!;
    const isIndexed = form === Form.addrx || (form >= Form.addrx1 && form <= Form.addrx4);
    return isIndexed ? this.indexedAddress(values[attr]!) : undefined;
  }

  indexedAddress(index: number): number {
    return this.file.sections.addr.seek(this.root.get(Attr.addressesBase) + index * ADDRESS_BYTES).address();
  }
}

const MAX_ID_BYTES = 20;

/**
 * Returns the ID of the supplementary file into which dwz has moved a part of the DWARF, if any.
 * The section also has that file's path, which means nothing on another machine.
 */
export async function supplementIdOf(elf: ElfFile, budget: Budget): Promise<string | undefined> {
  const section = findSection(elf, ".gnu_debugaltlink", ".debug_sup");
  if (!section) return undefined;
  const bytes = await loadSection(elf, section, budget);
  const input = new Cursor(bytes, section.name);
  const isStandard = section.name === ".debug_sup";
  // Source: DWARF 5, section 7.3.6. A nonzero byte here means that this file is the supplement.
  if (isStandard && input.seek(2).uint8() !== 0) return undefined;
  input.skipText();
  const length = isStandard ? input.unsigned() : bytes.length - input.position;
  if (length === 0 || length > MAX_ID_BYTES) throw input.corrupt(`it has an ID of ${length} bytes`);
  return bytes.toString("hex", input.skip(length), input.position);
}
