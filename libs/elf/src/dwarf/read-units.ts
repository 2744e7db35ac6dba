/** Adds the lines and the inlined calls of DWARF's compilation units to a code map. */
import { InvalidArgumentError } from "@hearth/errors";
import { MAX_FRAMES, type CodeMap } from "../code-map.ts";
import { NestedRanges } from "../nested-ranges.ts";
import type { Table } from "../table.ts";
import { Attributes, Kind, Attr } from "./abbreviations.ts";
import { forEachRange } from "./address-ranges.ts";
import type { DwarfFile, Unit } from "./dwarf-file.ts";
import { FunctionNames } from "./function-names.ts";
import { LineHeader } from "./line-header.ts";
import { LineProgram } from "./line-program.ts";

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
