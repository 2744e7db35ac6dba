/** A page of a debug file's index: the frames for an address range. See the library's README. */
import { ByteReader, ByteWriter } from "@hearth/columns";
import type { StringColumn } from "@hearth/symbols";
import type { RangeSource } from "../range-source.ts";
import {
  compressFrame,
  corruptIndex,
  decompressFrame,
  type EncodedPage,
  type IndexHeader,
} from "./index-header.ts";

/**
 * The position of each field in an entry of `IndexPage.calls`, which is `width` numbers long. An
 * entry is a function or an inlined call. The file and line are those of the call site.
 */
export const Call = { caller: 0, name: 1, systemName: 2, file: 3, line: 4, width: 5 } as const;
/**
 * Like `Call`, for `IndexPage.rows`. A row describes the code from its offset up to that of the
 * next row.
 */
export const Row = { offset: 0, call: 1, file: 2, line: 3, width: 4 } as const;

/** A page refers to nothing outside itself. The string 0 is empty, and the call 0 means none. */
export interface IndexPage {
  readonly strings: StringColumn;
  /** Callers come before their calls. */
  readonly calls: Uint32Array;
  readonly rows: Uint32Array;
}

/** An opened index, whose pages are read on demand. */
export interface SymbolIndex {
  readonly header: IndexHeader;
  page(page: number): Promise<IndexPage>;
}

/** Collects one page at a time. */
export class PageWriter {
  rowCount = 0;
  #callCount = 1;
  #stringCount = 1;
  #start = 0;
  #previous = 0;
  readonly #lengths = new ByteWriter();
  readonly #text = new ByteWriter();
  readonly #calls = new ByteWriter();
  readonly #rows = new ByteWriter();
  readonly #output = new ByteWriter();

  get sizeBytes(): number {
    return this.#text.length + this.#calls.length + this.#rows.length;
  }

  addString(text: Uint8Array): number {
    this.#lengths.integer(text.length);
    this.#text.bytes(text);
    return this.#stringCount++;
  }

  addCall(caller: number, name: number, systemName: number, file: number, line: number): number {
    const calls = this.#calls;
    calls.integer(caller === 0 ? 0 : this.#callCount - caller);
    calls.integer(name);
    calls.integer(systemName);
    calls.integer(file);
    calls.integer(line);
    return this.#callCount++;
  }

  addRow(offset: number, call: number, file: number, line: number): void {
    const rows = this.#rows;
    if (this.rowCount++ === 0) this.#start = this.#previous = offset;
    rows.integer(offset - this.#previous);
    rows.integer(call);
    rows.integer(file);
    rows.integer(line);
    this.#previous = offset;
  }

  /** Returns the page, and starts a new one. */
  finish(): EncodedPage {
    const output = this.#output;
    output.clear();
    for (const count of [this.#stringCount, this.#callCount, this.rowCount]) output.integer(count);
    for (const part of [this.#lengths, this.#text, this.#calls, this.#rows]) {
      output.bytes(part.written());
      part.clear();
    }
    [this.#stringCount, this.#callCount, this.rowCount] = [1, 1, 0];
    return { start: this.#start, frame: compressFrame(output.written()) };
  }
}

/** @throws {DataLossError} if the page is corrupt. */
export async function readIndexPage(
  source: RangeSource,
  header: IndexHeader,
  page: number,
): Promise<IndexPage> {
  const position = header.pagePositions[page]!;
  const raw = decompressFrame(await source.read(position, header.pagePositions[page + 1]! - position));
  const input = new ByteReader(raw);
  const below = (limit: number): number => {
    const value = input.integer();
    if (value >= limit) throw corruptIndex();
    return value;
  };
  const [stringCount, callCount, rowCount] = [below(raw.length), below(raw.length), below(raw.length)];
  const offsets = new Uint32Array(stringCount + 1);
  for (let i = 1; i < stringCount; i++) offsets[i + 1] = offsets[i]! + input.integer();
  const bytes = new Uint8Array(input.bytes(offsets[stringCount]!));
  const calls = new Uint32Array(callCount * Call.width);
  for (let call = 1, at = Call.width; call < callCount; call++, at += Call.width) {
    const distance = below(call);
    calls[at + Call.caller] = distance === 0 ? 0 : call - distance;
    calls[at + Call.name] = below(stringCount);
    calls[at + Call.systemName] = below(stringCount);
    calls[at + Call.file] = below(stringCount);
    calls[at + Call.line] = input.integer();
  }
  const rows = new Uint32Array(rowCount * Row.width);
  for (let at = 0, offset = header.pageStarts[page]!; at < rows.length; at += Row.width) {
    rows[at + Row.offset] = offset += input.integer();
    rows[at + Row.call] = below(callCount);
    rows[at + Row.file] = below(stringCount);
    rows[at + Row.line] = input.integer();
  }
  return { strings: { bytes, offsets }, calls, rows };
}
