/** Runs the program that assigns source lines to addresses. Source: DWARF 5, section 6.2.5. */
import { posix } from "node:path";
import type { CodeMap } from "../code-map.ts";
import type { Cursor } from "../cursor.ts";
import { Table } from "../table.ts";
import { Attr } from "./abbreviations.ts";
import type { Unit } from "./dwarf-file.ts";
import { Form, readExtent, readForm, sizeOfForm, type Encoding } from "./forms.ts";

const Opcode = {
  extended: 0,
  copy: 1,
  advanceAddress: 2,
  advanceLine: 3,
  setFile: 4,
  advanceByConstant: 8,
  advanceByFixed: 9,
} as const;
const END_SEQUENCE = 1;
const SET_ADDRESS = 2;

/** Holds the lines of one compilation unit at a time. */
export class LineProgram {
  /**
   * Each row is [code offset from `CodeMap.base`, file index, line]. Offsets do not decrease within
   * a sequence.
   */
  readonly rows: Table;
  /** Contiguous pieces of code, each as [first row, end row (exclusive), end offset]. */
  readonly sequences: Table;
  readonly #map: CodeMap;
  /** The first row of the current sequence, and its address. */
  #firstRow = 0;
  #start: number | undefined;

  constructor(map: CodeMap) {
    this.rows = new Table(3, map.budget);
    this.sequences = new Table(3, map.budget);
    this.#map = map;
  }

  run(input: Cursor, header: LineHeader): void {
    const { end, stepBytes, lineBase, lineRange, argumentCounts } = header;
    const opcodeBase = argumentCounts.length + 1;
    let address = 0;
    let file = 1;
    let line = 1;
    this.rows.count = this.sequences.count = this.#firstRow = 0;
    this.#start = undefined;
    for (input.seek(header.start); input.position < end;) {
      const opcode = input.uint8();
      if (opcode >= opcodeBase) {
        address += Math.trunc((opcode - opcodeBase) / lineRange) * stepBytes;
        line = (line + lineBase + ((opcode - opcodeBase) % lineRange)) | 0;
        this.#addRow(address, file, line);
      } else if (opcode === Opcode.copy) this.#addRow(address, file, line);
      else if (opcode === Opcode.advanceLine) line = (line + input.signed()) | 0;
      else if (opcode === Opcode.setFile) file = input.unsigned();
      else if (opcode === Opcode.advanceAddress) address += input.unsigned() * stepBytes;
      else if (opcode === Opcode.advanceByFixed) address += input.uint(2);
      else if (opcode === Opcode.advanceByConstant)
        address += Math.trunc((255 - opcodeBase) / lineRange) * stepBytes;
      else if (opcode === Opcode.extended) {
        const next = input.unsigned() + input.position;
        const kind = input.position < next ? input.uint8() : 0;
        if (kind === SET_ADDRESS) address = input.address();
        if (kind === END_SEQUENCE) {
          this.#endSequence(address);
          [address, file, line] = [0, 1, 1];
        }
        input.seek(next);
      } else for (let i = argumentCounts[opcode - 1]!; i > 0; i--) input.unsigned();
    }
  }

  #addRow(address: number, file: number, line: number): void {
    const { rows } = this;
    const offset = address - this.#map.base;
    this.#start ??= address;
    const lowest = rows.count > this.#firstRow ? rows.get(rows.count - 1, 0) : 0;
    if (offset >= lowest && offset < 2 ** 32) rows.add(offset, file, Math.max(0, line));
  }

  #endSequence(end: number): void {
    const { rows } = this;
    if (this.#start !== undefined && this.#map.isCode(this.#start, end))
      this.sequences.add(this.#firstRow, rows.count, end - this.#map.base);
    else rows.count = this.#firstRow;
    this.#firstRow = rows.count;
    this.#start = undefined;
  }
}

/* The header of a line program, which lists a compilation unit's files. Source: DWARF 5, 6.2.4. */

/** A file or a folder. Its path is looked up only if it is needed. */
interface PathEntry {
  readonly form: number;
  readonly value: number;
  readonly folder: number;
}

const CONTENT_PATH = 1;
const CONTENT_FOLDER = 2;
const MAX_PATHS = 1 << 18;
/** Before DWARF 5, files and folders count from 1, and folder 0 is the unit's own directory. */
const NO_PATH: PathEntry = { form: 0, value: 0, folder: 0 };

const decoder = new TextDecoder();

export class LineHeader implements Encoding {
  readonly version: number;
  readonly offsetBytes: 4 | 8;
  /** The offsets of the program's instructions in `.debug_line`. */
  readonly start: number;
  readonly end: number;
  /** The size of the shortest machine instruction, in multiples of which addresses advance. */
  readonly stepBytes: number;
  readonly lineBase: number;
  readonly lineRange: number;
  /** The number of arguments of each standard opcode, starting at opcode 1. */
  readonly argumentCounts: Uint8Array;
  readonly #unit: Unit;
  readonly #map: CodeMap;
  readonly #folders: readonly PathEntry[];
  readonly #files: readonly PathEntry[];
  readonly #paths: Uint32Array;

  constructor(unit: Unit, map: CodeMap) {
    const first = unit.root.get(Attr.lineProgram);
    const input = unit.file.sections.line.seek(first);
    this.#unit = unit;
    this.#map = map;
    ({ end: this.end, offsetBytes: this.offsetBytes } = readExtent(input));
    map.budget.step(this.end - first);
    this.version = input.uint(2);
    if (this.version < 2 || this.version > 5) throw input.corrupt(`a table has the version ${this.version}`);
    if (this.version === 5) input.skip(2);
    this.start = input.uint(this.offsetBytes) + input.position;
    this.stepBytes = input.uint8();
    input.skip(this.version < 4 ? 1 : 2);
    this.lineBase = (input.uint8() << 24) >> 24;
    this.lineRange = input.uint8();
    const opcodeBase = input.uint8();
    if (this.lineRange === 0 || opcodeBase === 0) throw input.corrupt("a table has invalid opcodes");
    this.argumentCounts = input.bytes.subarray(input.skip(opcodeBase - 1), input.position);
    this.#folders = this.version === 5 ? this.#readPaths(input) : this.#readOldPaths(input, 0);
    this.#files = this.version === 5 ? this.#readPaths(input) : this.#readOldPaths(input, 3);
    this.#paths = new Uint32Array(this.#files.length);
  }

  /** Returns a file's full path as an ID in `CodeMap.strings`, or 0 if there is no such file. */
  path(index: number): number {
    if (!(index >= 0 && index < this.#paths.length)) return 0;
    return (this.#paths[index] ||= this.#join(this.#files[index]!));
  }

  #join(file: PathEntry): number {
    let path = this.#text(file);
    if (path === "") return 0;
    if (!path.startsWith("/")) path = posix.join(this.#text(this.#folders[file.folder] ?? NO_PATH), path);
    // In DWARF 5, the folder 0 already is that of the unit.
    if (!path.startsWith("/") && (this.version < 5 || file.folder !== 0))
      path = posix.join(decoder.decode(this.#unit.textOf(this.#unit.root, Attr.directory)), path);
    return this.#map.intern(Buffer.from(path));
  }

  #text({ form, value }: PathEntry): string {
    return decoder.decode(this.#unit.text(form, value, this.#unit.file.sections.line));
  }

  #readPaths(input: Cursor): PathEntry[] {
    const fields = Array.from({ length: input.uint8() }, () => {
      const [content, form] = [input.unsigned(), input.unsigned()];
      return { content, form, size: sizeOfForm(form, this) };
    });
    const length = input.unsigned();
    if (length > MAX_PATHS) throw input.corrupt(`a table lists ${length} files`);
    this.#map.budget.step(length * (1 + fields.length));
    return Array.from({ length }, () => {
      const entry = { ...NO_PATH };
      for (const { content, form, size } of fields) {
        const value = readForm(input, form, size);
        if (content === CONTENT_FOLDER) entry.folder = value;
        if (content !== CONTENT_PATH) continue;
        entry.form = form;
        entry.value = value;
      }
      return entry;
    });
  }

  /** @param numberCount - how many numbers follow each path. The first is its folder. */
  #readOldPaths(input: Cursor, numberCount: number): PathEntry[] {
    const entries = [NO_PATH];
    for (let value = input.skipText(); input.position > value + 1; value = input.skipText()) {
      if (input.position > this.end || entries.length > MAX_PATHS) throw input.corrupt("a list has no end");
      entries.push({ form: Form.string, value, folder: numberCount > 0 ? input.unsigned() : 0 });
      for (let i = 1; i < numberCount; i++) input.unsigned();
    }
    return entries;
  }
}
