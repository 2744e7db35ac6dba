import { InvalidArgumentError } from "@hearth/errors";
import { StringInterner } from "@hearth/symbols";
import type { CodeRange } from "./addresses.ts";
import type { Budget } from "./budget.ts";
import { NestedRanges } from "./nested-ranges.ts";
import { Table } from "./table.ts";

/** Calls that are inlined more deeply than this are left out. */
export const MAX_FRAMES = 128;

/**
 * Receives what is known about the code from `offset` on. `symbol` and `file` are IDs in
 * `CodeMap.strings`, and `call` is a row of `CodeMap.calls`. These and `line` are 0 if unknown.
 */
export type SpanVisitor = (offset: number, symbol: number, call: number, file: number, line: number) => void;

/**
 * Collects what the readers of symbol tables, DWARF and Go's tables find out about a binary. Code
 * is identified by its offset from the lowest executable address, which fits into 32 bits.
 */
export class CodeMap {
  readonly base: number;
  readonly budget: Budget;
  /** Source paths, and function names as the binary has them (not demangled). */
  readonly strings: StringInterner;
  /** The ranges of functions, with their names as values. */
  readonly symbols: NestedRanges;
  /**
   * Rows of caller, name, file and line. A row without a caller is a function. Any other is an
   * inlined call, and its file and line tell where the caller makes it. Row 0 is unused.
   */
  readonly calls: Table;
  readonly #code: readonly CodeRange[];
  /**
   * Rows of offset, innermost call, file and line. A row describes the code up to the next row of
   * its run (see `#runs`).
   */
  readonly #rows: Table;
  /** The runs (contiguous pieces of code), as rows of start, end, first row and end row. */
  readonly #runs: Table;
  #runFirstRow = 0;

  /** @throws {InvalidArgumentError} if there is no code, or it is spread too widely. */
  constructor(code: readonly CodeRange[], budget: Budget) {
    if (code.length === 0) throw new InvalidArgumentError("the file has no executable code");
    this.base = Math.min(...code.map(({ address }) => address));
    if (code.some(({ address, sizeBytes }) => address + sizeBytes - this.base >= 2 ** 32))
      throw new InvalidArgumentError("the code of the file spans more than 4 GiB");
    this.#code = code.toSorted((a, b) => b.sizeBytes - a.sizeBytes);
    this.budget = budget;
    this.strings = new StringInterner(budget);
    this.symbols = new NestedRanges(budget);
    this.calls = new Table(4, budget);
    this.calls.add(0, 0);
    this.#rows = new Table(4, budget);
    this.#runs = new Table(4, budget);
  }

  get codeBytes(): number {
    return this.#code.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  }

  /**
   * Returns whether a range is not empty and starts in executable code. Functions that the linker
   * has removed keep their debug information, but at the address 0 or -1.
   */
  isCode(start: number, end: number): boolean {
    if (!(end > start && end - this.base < 2 ** 32)) return false;
    for (const { address, sizeBytes } of this.#code)
      if (start >= address && start < address + sizeBytes) return true;
    return false;
  }

  intern(text: Uint8Array): number {
    this.budget.step(text.length >>> 4);
    return this.strings.intern(text, 0, text.length);
  }

  /** Adds a row to the current run. Offsets must not decrease, and the last of equal ones wins. */
  addRow(offset: number, call: number, file: number, line: number): void {
    const rows = this.#rows;
    if (rows.count > this.#runFirstRow && rows.get(rows.count - 1, 0) === offset) rows.count--;
    const last = rows.count - 1;
    const isSame =
      last >= this.#runFirstRow &&
      rows.get(last, 3) === line &&
      rows.get(last, 1) === call &&
      rows.get(last, 2) === file;
    if (!isSame) rows.add(offset, call, file, line);
  }

  /** Ends the current run at the offset `end`. */
  endRun(end: number): void {
    const first = this.#runFirstRow;
    if (this.#rows.count > first) this.#runs.add(this.#rows.get(first, 0), end, first, this.#rows.count);
    this.#runFirstRow = this.#rows.count;
  }

  /** Forgets the rows of the current run, after its source has turned out to be corrupt. */
  dropRun(): void {
    this.#rows.count = this.#runFirstRow;
  }

  /**
   * Visits all code in order. An offset may be visited repeatedly, and the last visit counts. If
   * runs overlap, the one that starts first wins.
   */
  forEachSpan(visit: SpanVisitor): void {
    const [rows, runs, symbols] = [this.#rows, this.#runs, this.symbols.flatten()];
    const order = this.budget.uint32(runs.count);
    for (let run = 0; run < order.length; run++) order[run] = run;
    order.sort((a, b) => runs.get(a, 0) - runs.get(b, 0) || a - b);
    let [nextSymbol, symbol, call, file, line] = [0, 0, 0, 0, 0];
    const visitSymbolsUpTo = (offset: number): void => {
      for (; nextSymbol < symbols.count && symbols.get(nextSymbol, 0) <= offset; nextSymbol++) {
        symbol = symbols.get(nextSymbol, 1);
        visit(symbols.get(nextSymbol, 0), symbol, call, file, line);
      }
    };
    let covered = 0;
    for (const run of order) {
      const end = runs.get(run, 1);
      if (end <= covered) continue;
      for (let row = runs.get(run, 2); row < runs.get(run, 3) && rows.get(row, 0) < end; row++) {
        const offset = Math.max(covered, rows.get(row, 0));
        visitSymbolsUpTo(offset);
        call = rows.get(row, 1);
        file = rows.get(row, 2);
        line = rows.get(row, 3);
        visit(offset, symbol, call, file, line);
      }
      visitSymbolsUpTo(end);
      call = file = line = 0;
      visit((covered = end), symbol, 0, 0, 0);
    }
    visitSymbolsUpTo(Infinity);
  }
}
