/** Adds the functions, lines and inlined calls of Go's own tables to a code map. */
import { MAX_FRAMES, type CodeMap } from "../code-map.ts";
import { Cursor } from "../cursor.ts";
import type { ElfFile } from "../elf/elf-file.ts";
import { NONE, readGoFunction, ValueTable, type GoFunction } from "./go-function.ts";
import { findGoModule, LoadedSections, type GoModule } from "./go-module.ts";

export interface GoCode {
  /** The number of bytes from the first function to the end of the last. */
  readonly sizeBytes: number;
  /** The names of the Go functions, as IDs in `CodeMap.strings`. */
  readonly names: ReadonlySet<number>;
}

/** Source: `inlinedCall` in Go's runtime, before and since Go 1.20. */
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

  /** A call names an instruction of its caller, whose position in the source is the call site. */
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
