/** Source: `_func` in Go's `runtime/runtime2.go`, and `pcvalue` in `runtime/symtab.go`. */
import type { Budget } from "../budget.ts";
import { Table } from "../table.ts";
import type { GoModule } from "./go-module.ts";

/** A value of -1 in Go's tables. */
export const NONE = 0xffffffff;

const PCDATA_INLINE_INDEX = 2;
const FUNCDATA_INLINE_TREE = 3;

/** A function's row. Its tables are offsets into `GoModule.values`, or 0 if they are missing. */
export interface GoFunction {
  readonly address: number;
  readonly name: number;
  readonly fileTable: number;
  readonly lineTable: number;
  readonly callTable: number;
  /** The index of the first file of the function's package in `GoModule.unitFiles`. */
  readonly firstFile: number;
  /** The offset of the function's inlined calls from `gofunc`, or {@link NONE}. */
  readonly inlinedCalls: number;
}

export function readGoFunction({ functions, textStart, isOld }: GoModule, index: number): GoFunction {
  const row = functions.seek(8 * index + 4).uint32();
  const field = (offset: number): number => functions.seek(row + offset).uint32();
  const fixedBytes = isOld ? 40 : 44;
  const tableCount = field(28);
  const dataCount = field(fixedBytes - 4) >>> 24;
  return {
    address: textStart + field(0),
    name: field(4),
    fileTable: field(20),
    lineTable: field(24),
    callTable: tableCount > PCDATA_INLINE_INDEX ? field(fixedBytes + 4 * PCDATA_INLINE_INDEX) : 0,
    firstFile: field(32),
    inlinedCalls:
      dataCount > FUNCDATA_INLINE_TREE ? field(fixedBytes + 4 * (tableCount + FUNCDATA_INLINE_TREE)) : NONE,
  };
}

/** A value for each instruction of a function. The object is reused for many functions. */
export class ValueTable {
  /** Rows of an offset in the function, and the value from there on. The last is {@link NONE}. */
  readonly steps: Table;
  readonly #module: GoModule;
  readonly #budget: Budget;

  constructor(module: GoModule, budget: Budget) {
    this.steps = new Table(2, budget);
    this.#module = module;
    this.#budget = budget;
  }

  /** The offset at which the values end. */
  get end(): number {
    return this.steps.get(this.steps.count - 1, 0);
  }

  decode(table: number): void {
    const { steps } = this;
    const input = this.#module.values.seek(table);
    let offset = 0;
    steps.count = 0;
    if (table === 0) return void steps.add(0, NONE);
    for (let value = -1; ;) {
      const change = input.unsigned();
      if (change === 0 && steps.count > 0) break;
      value = (value + ((change >>> 1) ^ -(change & 1))) | 0;
      steps.add(offset, value);
      offset += input.unsigned() * this.#module.stepBytes;
      if (offset >= 2 ** 31) throw input.corrupt("a function is too long");
    }
    steps.add(offset, NONE);
    this.#budget.step(steps.count);
  }

  at(offset: number): number {
    return this.steps.get(this.steps.lastAtMost(offset), 1);
  }
}
