/** The header of a line program, which lists a compilation unit's files. Source: DWARF 5, 6.2.4. */
import { posix } from "node:path";
import type { CodeMap } from "../code-map.ts";
import type { Cursor } from "../cursor.ts";
import { Attr } from "./abbreviations.ts";
import type { Unit } from "./dwarf-file.ts";
import { Form, readExtent, readForm, sizeOfForm, type Encoding } from "./forms.ts";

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
