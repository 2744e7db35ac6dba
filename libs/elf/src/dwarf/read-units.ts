/** Adds the lines and the inlined calls of DWARF's compilation units to a code map. */
import { grown } from "@hearth/columns";
import { InvalidArgumentError } from "@hearth/errors";
import { PairInterner } from "@hearth/symbols";
import { addressOf } from "../addresses.ts";
import { MAX_FRAMES, type CodeMap } from "../code-map.ts";
import { NestedRanges } from "../nested-ranges.ts";
import type { Table } from "../table.ts";
import { Attr, Attributes, Kind } from "./abbreviations.ts";
import type { DwarfFile, Unit } from "./dwarf-file.ts";
import { Form } from "./forms.ts";
import { LineHeader, LineProgram } from "./line-program.ts";

const LANGUAGE_GO = 0x16;
/** The deepest nesting of entries. */
const MAX_DEPTH = 4096;
/** After this many corrupt units, we assume that the others are corrupt too. */
const MAX_CORRUPT_UNITS = 100;

/**
 * Reads all units. A corrupt one is left out.
 *
 * @param skipsGo - whether Go's own tables have already described the Go code.
 * @returns why units were left out, if any were.
 */
export function readUnits(
  file: DwarfFile,
  map: CodeMap,
  { skipsGo }: { skipsGo: boolean },
): string | undefined {
  const reader = new UnitReader(file, map);
  let problem: string | undefined;
  let corruptCount = 0;
  for (let index = 0; index < file.unitCount && corruptCount < MAX_CORRUPT_UNITS; index++) {
    try {
      const unit = file.unit(index);
      // The inlined calls are in the .dwo file. Without them, lines would get the wrong functions.
      if (unit.root.has(Attr.splitFile))
        problem ??= "its DWARF is split into .dwo files, which cannot be uploaded";
      else if (!skipsGo || unit.root.get(Attr.language) !== LANGUAGE_GO) reader.read(unit);
    } catch (error) {
      if (!(error instanceof InvalidArgumentError)) throw error;
      map.dropRun();
      if (corruptCount++ === 0) problem = error.message;
    }
  }
  return problem;
}

class UnitReader {
  readonly #map: CodeMap;
  readonly #names: FunctionNames;
  readonly #lines: LineProgram;
  readonly #ranges: NestedRanges;
  readonly #entry = new Attributes();
  /** For each level of entries, the innermost call around it and its number of frames. */
  readonly #calls = new Uint32Array(MAX_DEPTH);
  readonly #frameCounts = new Uint8Array(MAX_DEPTH);
  #hasRanges = false;

  constructor(file: DwarfFile, map: CodeMap) {
    this.#map = map;
    this.#names = new FunctionNames(file, map);
    this.#lines = new LineProgram(map);
    this.#ranges = new NestedRanges(map.budget);
  }

  read(unit: Unit): void {
    const { root } = unit;
    // Units that only hold types or shared declarations may name the line program of another.
    if (!root.has(Attr.lineProgram) || !(root.has(Attr.lowPc) || root.has(Attr.ranges))) return;
    const header = new LineHeader(unit, this.#map);
    this.#lines.run(unit.file.sections.line, header);
    if (this.#lines.sequences.count === 0) return;
    this.#ranges.clear();
    this.#readEntries(unit, header);
    const calls = this.#ranges.flatten();
    for (let sequence = 0; sequence < this.#lines.sequences.count; sequence++)
      this.#addSequence(sequence, calls, header);
  }

  #readEntries(unit: Unit, header: LineHeader): void {
    const { abbreviations, end } = unit;
    const input = unit.file.sections.info.seek(unit.firstChild);
    for (let depth = 0; depth >= 0 && input.position < end;) {
      const abbreviation = abbreviations.next(input);
      if (abbreviation === 0) {
        depth--;
        continue;
      }
      const kind = abbreviations.kind(abbreviation);
      const isFunction = kind === Kind.function || kind === Kind.declaration;
      let call = isFunction ? 0 : this.#calls[depth]!;
      let frameCount = isFunction ? 0 : this.#frameCounts[depth]!;
      // The calls in a function that the linker removed have addresses near 0, which may look like
      // code. Such a function has `call === 0`, so its inlined calls are skipped.
      if (kind === Kind.function || (kind === Kind.inlinedCall && call !== 0 && frameCount < MAX_FRAMES)) {
        abbreviations.read(input, abbreviation, this.#entry);
        const next = input.position;
        call = this.#addCall(unit, call, header);
        frameCount++;
        input.position = next;
      } else abbreviations.skip(input, abbreviation);
      if (!abbreviations.hasChildren(abbreviation)) continue;
      if (++depth === MAX_DEPTH) throw input.corrupt("its entries are nested too deeply");
      this.#calls[depth] = call;
      this.#frameCounts[depth] = frameCount;
    }
  }

  /** Adds the current entry as a call, and returns it. A function without code yields 0. */
  #addCall(unit: Unit, caller: number, header: LineHeader): number {
    const entry = this.#entry;
    this.#hasRanges = false;
    this.#map.budget.step(forEachRange(unit, entry, this.#addRange));
    if (!this.#hasRanges && caller === 0) return 0;
    const file = entry.has(Attr.callFile) ? header.path(entry.get(Attr.callFile)) : 0;
    return this.#map.calls.add(caller, this.#names.of(unit, entry), file, entry.get(Attr.callLine));
  }

  /** Adds a range of the call that will be added next. */
  readonly #addRange = (start: number, end: number): void => {
    const map = this.#map;
    if (!map.isCode(start, end)) return;
    this.#ranges.add(start - map.base, end - map.base, map.calls.count);
    this.#hasRanges = true;
  };

  /** Adds a row wherever the line or the innermost call changes. */
  #addSequence(sequence: number, calls: Table, header: LineHeader): void {
    const map = this.#map;
    const { rows, sequences } = this.#lines;
    const firstRow = sequences.get(sequence, 0);
    const endRow = sequences.get(sequence, 1);
    const end = sequences.get(sequence, 2);
    // Each entry of `calls` is [offset, the innermost call from there on]. `step` is the entry that
    // covers the current offset, or -1 before the first.
    let step = calls.lastAtMost(rows.get(firstRow, 0));
    const firstStep = step;
    for (let row = firstRow; row < endRow; row++) {
      const start = rows.get(row, 0);
      const next = row + 1 < endRow ? Math.min(end, rows.get(row + 1, 0)) : end;
      if (start >= next) continue;
      const file = header.path(rows.get(row, 1));
      const line = rows.get(row, 2);
      map.addRow(start, step < 0 ? 0 : calls.get(step, 1), file, line);
      while (step + 1 < calls.count && calls.get(step + 1, 0) < next)
        map.addRow(Math.max(start, calls.get(++step, 0)), calls.get(step, 1), file, line);
    }
    map.endRun(end);
    map.budget.step(step - firstStep);
  }
}

/* Reads which code a DWARF entry covers. Source: DWARF 5, section 2.17, and DWARF 4, 2.17.3. */

type RangeVisitor = (start: number, end: number) => void;

/** The kinds of entries in a DWARF 5 range list (`DW_RLE_*`). */
const Entry = {
  end: 0,
  baseIndex: 1,
  indexAndIndex: 2,
  indexAndLength: 3,
  offsets: 4,
  base: 5,
  startAndEnd: 6,
  startAndLength: 7,
} as const;

/** In `.debug_ranges`, a pair with this start sets the base address. */
const BASE_ADDRESS_MARKER = addressOf(0xffffffff, 0xffffffff);

/** Visits the ranges of an entry, including empty ones. Returns the size of its list in bytes. */
function forEachRange(unit: Unit, entry: Attributes, visit: RangeVisitor): number {
  if (entry.has(Attr.ranges)) {
    const base = unit.addressOf(unit.root, Attr.lowPc) ?? 0;
    return (unit.version < 5 ? visitPairs : visitList)(unit, entry, base, visit);
  }
  const start = unit.addressOf(entry, Attr.lowPc) ?? 0;
  visit(start, unit.addressOf(entry, Attr.highPc) ?? start + entry.get(Attr.highPc));
  return 0;
}

function visitPairs(unit: Unit, entry: Attributes, unitBase: number, visit: RangeVisitor): number {
  const first = entry.get(Attr.ranges);
  const input = unit.file.sections.ranges.seek(first);
  for (let base = unitBase; ;) {
    const start = input.address();
    const end = input.address();
    if (start === 0 && end === 0) return input.position - first;
    if (start === BASE_ADDRESS_MARKER) base = end;
    else visit(base + start, base + end);
  }
}

function visitList(unit: Unit, entry: Attributes, unitBase: number, visit: RangeVisitor): number {
  const input = unit.file.sections.rnglists;
  let first = entry.get(Attr.ranges);
  if (entry.forms[Attr.ranges] === Form.rnglistx) {
    const table = unit.root.get(Attr.rangeListsBase);
    first = table + input.seek(table + first * unit.offsetBytes).uint(unit.offsetBytes);
  }
  input.seek(first);
  for (let base = unitBase; ;) {
    const kind = input.uint8();
    if (kind === Entry.end) return input.position - first;
    if (kind === Entry.offsets) visit(base + input.unsigned(), base + input.unsigned());
    else if (kind === Entry.base) base = input.address();
    else if (kind === Entry.baseIndex) base = unit.indexedAddress(input.unsigned());
    else if (kind === Entry.startAndEnd) visit(input.address(), input.address());
    else if (kind === Entry.indexAndIndex)
      visit(unit.indexedAddress(input.unsigned()), unit.indexedAddress(input.unsigned()));
    else if (kind === Entry.startAndLength || kind === Entry.indexAndLength) {
      const start = kind === Entry.startAndLength ? input.address() : unit.indexedAddress(input.unsigned());
      visit(start, start + input.unsigned());
    } else throw input.corrupt(`a range has the unknown kind ${kind}`);
  }
}

/** Real DWARF needs up to three references to reach a name. Crafted references may form a loop. */
const MAX_LINKS = 8;

/**
 * Finds the names of functions. An entry with code rarely has a name itself. It refers to an
 * abstract function, which may refer to a declaration, possibly in another compilation unit or
 * file.
 */
class FunctionNames {
  readonly #map: CodeMap;
  readonly #main: DwarfFile;
  /** Numbers the entries that were referred to, by file and offset. */
  readonly #entries: PairInterner;
  #names = new Uint32Array(0);
  readonly #linked = new Attributes();

  constructor(main: DwarfFile, map: CodeMap) {
    this.#map = map;
    this.#main = main;
    this.#entries = new PairInterner(64, map.budget);
  }

  /**
   * Returns the linkage name of an entry if there is one, and otherwise its plain name, as an ID in
   * `CodeMap.strings`. This moves the cursor of `.debug_info`.
   */
  of(unit: Unit, entry: Attributes): number {
    const isNamed = entry.has(Attr.linkageName) || entry.has(Attr.name);
    const link = isNamed ? undefined : linkOf(unit, entry);
    if (!link) return this.#follow(unit, entry);
    const id = this.#entries.intern(link.file === this.#main ? 0 : 1, link.offset >>> 0);
    if (id >= this.#names.length) this.#names = grown(this.#names, id + 1, this.#map.budget);
    return (this.#names[id] ||= this.#follow(unit, entry));
  }

  #follow(firstUnit: Unit, first: Attributes): number {
    let [unit, entry] = [firstUnit, first];
    let plain: Uint8Array | undefined;
    for (let links = 0; links < MAX_LINKS; links++) {
      const linkageName = unit.textOf(entry, Attr.linkageName);
      if (linkageName) return this.#map.intern(linkageName);
      plain ??= unit.textOf(entry, Attr.name);
      const link = linkOf(unit, entry);
      if (!link) break;
      const isNear = link.file === unit.file && link.offset >= unit.start && link.offset < unit.end;
      if (!isNear) unit = link.file.unitAt(link.offset);
      const input = link.file.sections.info.seek(link.offset);
      unit.abbreviations.read(input, unit.abbreviations.next(input), (entry = this.#linked));
      this.#map.budget.step(input.position - link.offset);
    }
    return plain ? this.#map.intern(plain) : 0;
  }
}

function linkOf(unit: Unit, entry: Attributes): { file: DwarfFile; offset: number } | undefined {
  const attr = entry.has(Attr.abstractOrigin) ? Attr.abstractOrigin : Attr.specification;
  const form = entry.forms[attr]!;
  const value = entry.get(attr);
  const { file } = unit;
  if (form >= Form.ref1 && form <= Form.refUdata) return { file, offset: unit.start + value };
  if (form === Form.refAddr) return { file, offset: value };
  const isShared = form === Form.gnuRefAlt || form === Form.refSup4 || form === Form.refSup8;
  return isShared && file.supplement ? { file: file.supplement, offset: value } : undefined;
}
