/** Adds the functions, lines and inlined calls of Go's own tables to a code map. */
import type { Budget } from "../budget.ts";
import { MAX_FRAMES, type CodeMap } from "../code-map.ts";
import { Cursor } from "../cursor.ts";
import type { ElfFile } from "../elf/elf-file.ts";
import { Table } from "../table.ts";
import { findGoModule, LoadedSections, type GoModule } from "./go-module.ts";

export interface GoCode {
  /** The number of bytes from the first function to the end of the last. */
  readonly sizeBytes: number;
  /** The names of the Go functions, as IDs in `CodeMap.strings`. */
  readonly names: ReadonlySet<number>;
}

/**
 * The size of an inlined call, and the byte offsets of its name and of its position in the calling
 * function. Source: `inlinedCall` in Go's runtime, before and since Go 1.20.
 */
const CALL_LAYOUTS = {
  old: { sizeBytes: 20, name: 12, position: 16 },
  current: { sizeBytes: 16, name: 4, position: 8 },
} as const;
/** We have to guess where the inlined calls are stored, and test a guess on this many functions. */
const CHECKED_FUNCTIONS = 16;
/** The memory for remembering a string that is already in the map. */
const MAP_ENTRY_BYTES = 128;

/**
 * Returns undefined if the file has no tables of Go 1.18 or later.
 *
 * @throws {InvalidArgumentError} if they are corrupt. The functions before the corruption are kept.
 */
export async function readGo(elf: ElfFile, map: CodeMap): Promise<GoCode | undefined> {
  const sections = new LoadedSections(elf, map.budget);
  const module = await findGoModule(sections);
  if (!module) return undefined;
  let inlined: Cursor | undefined;
  for (const address of module.dataCandidates) {
    const bytes = await sections.from(address);
    const candidate = bytes && new Cursor(bytes, ".gopclntab");
    if (!candidate || !hasInlinedCalls(candidate, module, map)) continue;
    inlined = candidate;
    break;
  }
  const reader = new GoReader(module, inlined, map);
  for (let index = 0; index < module.functionCount; index++) reader.add(readGoFunction(module, index));
  const offsetOf = (index: number): number => module.functions.seek(8 * index).uint32();
  return { sizeBytes: offsetOf(module.functionCount) - offsetOf(0), names: new Set(reader.names.values()) };
}

/** Checks whether `data` is where the first functions keep their inlined calls. */
function hasInlinedCalls(data: Cursor, module: GoModule, map: CodeMap): boolean {
  const layout = module.isOld ? CALL_LAYOUTS.old : CALL_LAYOUTS.current;
  const lines = new ValueTable(module, map.budget);
  let checkedCount = 0;
  for (let index = 0; index < module.functionCount && checkedCount < CHECKED_FUNCTIONS; index++) {
    const { inlinedCalls, lineTable } = readGoFunction(module, index);
    if (inlinedCalls === NONE) continue;
    if (inlinedCalls + layout.sizeBytes > data.bytes.length) return false;
    lines.decode(lineTable);
    const startsName = module.names.bytes[data.seek(inlinedCalls + layout.name).uint32() - 1] === 0;
    if (!startsName || data.seek(inlinedCalls + layout.position).uint32() >= lines.end) return false;
    checkedCount++;
  }
  return true;
}

class GoReader {
  /** The IDs in `CodeMap.strings`, by offset in Go's table of names. */
  readonly names = new Map<number, number>();
  readonly #paths = new Map<number, number>();
  readonly #module: GoModule;
  readonly #inlined: Cursor | undefined;
  readonly #map: CodeMap;
  readonly #files: ValueTable;
  readonly #lines: ValueTable;
  readonly #callIndexes: ValueTable;
  /** The calls of the current function, by their index in Go's table. */
  readonly #calls = new Map<number, { readonly call: number; readonly frameCount: number }>();

  constructor(module: GoModule, inlined: Cursor | undefined, map: CodeMap) {
    this.#module = module;
    this.#inlined = inlined;
    this.#map = map;
    this.#files = new ValueTable(module, map.budget);
    this.#lines = new ValueTable(module, map.budget);
    this.#callIndexes = new ValueTable(module, map.budget);
  }

  add(fn: GoFunction): void {
    const map = this.#map;
    this.#lines.decode(fn.lineTable);
    const { end } = this.#lines;
    if (!map.isCode(fn.address, fn.address + end)) return;
    const start = fn.address - map.base;
    const name = this.#name(fn.name);
    map.symbols.add(start, start + end, name);
    // Lines without the inlined calls would be shown in the wrong functions.
    if (!this.#inlined && fn.inlinedCalls !== NONE) return;
    this.#files.decode(fn.fileTable);
    this.#callIndexes.decode(fn.inlinedCalls === NONE ? 0 : fn.callTable);
    this.#calls.clear();
    this.#calls.set(NONE, { call: map.calls.add(0, name), frameCount: 1 });
    this.#addRows(fn, start, end);
    map.endRun(start + end);
  }

  /** Adds a row wherever one of the three tables changes. */
  #addRows(fn: GoFunction, start: number, end: number): void {
    const [files, lines, calls] = [this.#files.steps, this.#lines.steps, this.#callIndexes.steps];
    let [fileRow, lineRow, callRow, path, call] = [0, 0, 0, 0, 0];
    for (let offset = 0; offset < end;) {
      for (; fileRow < files.count && files.get(fileRow, 0) <= offset; fileRow++)
        path = this.#path(fn, files.get(fileRow, 1));
      for (; callRow < calls.count && calls.get(callRow, 0) <= offset; callRow++)
        call = this.#call(fn, calls.get(callRow, 1), 0).call;
      while (lines.get(lineRow, 0) <= offset) lineRow++;
      this.#map.addRow(start + offset, call, path, lines.get(lineRow - 1, 1));
      offset = lines.get(lineRow, 0);
      if (fileRow < files.count) offset = Math.min(offset, files.get(fileRow, 0));
      if (callRow < calls.count) offset = Math.min(offset, calls.get(callRow, 0));
    }
  }

  /**
   * Adds an inlined call and its callers to the map. Go stores the offset of an instruction in the
   * caller, and that instruction's file and line are the call site.
   */
  #call(fn: GoFunction, index: number, depth: number): { call: number; frameCount: number } {
    // Even in real binaries, a chain of callers can form a loop, so the depth is limited.
    const known = this.#calls.get(depth < MAX_FRAMES ? index : NONE);
    if (known) return known;
    const layout = this.#module.isOld ? CALL_LAYOUTS.old : CALL_LAYOUTS.current;
    const row = fn.inlinedCalls + index * layout.sizeBytes;
    const name = this.#name(this.#inlined!.seek(row + layout.name).uint32());
    const position = this.#inlined!.seek(row + layout.position).uint32();
    const callerIndex = this.#callIndexes.at(position);
    const caller = this.#call(fn, callerIndex === index ? NONE : callerIndex, depth + 1);
    const path = this.#path(fn, this.#files.at(position));
    const added =
      caller.frameCount < MAX_FRAMES
        ? {
            call: this.#map.calls.add(caller.call, name, path, this.#lines.at(position)),
            frameCount: caller.frameCount + 1,
          }
        : caller;
    this.#calls.set(index, added);
    return added;
  }

  #name(offset: number): number {
    return this.#intern(this.names, this.#module.names, offset);
  }

  #path({ firstFile }: GoFunction, index: number): number {
    const offset = index === NONE ? NONE : this.#module.unitFiles.seek(4 * (firstFile + index)).uint32();
    return offset === NONE ? 0 : this.#intern(this.#paths, this.#module.files, offset);
  }

  #intern(known: Map<number, number>, table: Cursor, offset: number): number {
    let id = known.get(offset);
    if (id !== undefined) return id;
    this.#map.budget.take(MAP_ENTRY_BYTES);
    known.set(offset, (id = this.#map.intern(table.textAt(offset))));
    return id;
  }
}

/* Source: `_func` in Go's `runtime/runtime2.go`, and `pcvalue` in `runtime/symtab.go`. */

/** A value of -1 in Go's tables. */
const NONE = 0xffffffff;

const PCDATA_INLINE_INDEX = 2;
const FUNCDATA_INLINE_TREE = 3;

/**
 * A function's entry in Go's tables. The `…Table` fields are offsets into `GoModule.values`, or 0
 * if the table is missing. `name` is an offset into `GoModule.names`.
 */
export interface GoFunction {
  readonly address: number;
  readonly name: number;
  readonly fileTable: number;
  readonly lineTable: number;
  readonly callTable: number;
  /** The index of the first file of the function's package in `GoModule.unitFiles`. */
  readonly firstFile: number;
  /** The offset of the function's inlined calls in Go's `gofunc` data, or {@link NONE}. */
  readonly inlinedCalls: number;
}

function readGoFunction({ functions, textStart, isOld }: GoModule, index: number): GoFunction {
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
class ValueTable {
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
