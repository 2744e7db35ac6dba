/** Runs the program that assigns source lines to addresses. Source: DWARF 5, section 6.2.5. */
import type { CodeMap } from "../code-map.ts";
import type { Cursor } from "../cursor.ts";
import { Table } from "../table.ts";
import type { LineHeader } from "./line-header.ts";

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
  /** Rows of offset, index of the file, and line. Offsets do not decrease within a sequence. */
  readonly rows: Table;
  /** Contiguous pieces of code, as rows of first row, end row and end offset. */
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
