import { isUtf8 } from "node:buffer";
import { PairInterner } from "@hearth/symbols";
import type { CodeMap } from "../code-map.ts";
import type { EncodedPage } from "../format/index-header.ts";
import { PageWriter } from "../format/index-page.ts";
import { MAX_NAME_LENGTH } from "../names/short-names.ts";

/**
 * A page ends at either limit. With small pages, a query decodes little besides the addresses that
 * it looks up.
 */
const PAGE_ROWS = 4096;
const PAGE_BYTES = 256 << 10;
const UNNAMED_CALL = "[inlined]";

/** How much an index knows about a binary. */
export interface Coverage {
  /** The number of distinct names of functions, without inlined calls. */
  readonly functionCount: number;
  /** The number of pieces of code that have a source file and a line. */
  readonly lineCount: number;
}

export interface Pages {
  readonly coverage: Coverage;
  readonly pages: readonly EncodedPage[];
  /** The bytes of code that have a name, and those that also have a source file. */
  readonly namedBytes: number;
  readonly bytesWithLines: number;
}

/** Returns the name to show for the string that has this ID in `CodeMap.strings`. */
export type NameShortener = (text: string, id: number) => string;

const decoder = new TextDecoder();

/**
 * Divides a code map (a binary's functions and lines by address) into the pages of an index. Only
 * the names that are in use get demangled.
 */
export function writePages(map: CodeMap, shorten: NameShortener): Pages {
  const builder = new PageBuilder(map, shorten);
  const totals = { namedBytes: 0, bytesWithLines: 0 };
  let lineCount = 0;
  // A span of code is written when the next one starts, since the last visit of an offset wins.
  let [start, symbol, call, file, line] = [0, 0, 0, 0, 0];
  map.forEachSpan((offset, nextSymbol, nextCall, nextFile, nextLine) => {
    if (offset > start && builder.add(start, symbol, call, file, line)) {
      totals.namedBytes += offset - start;
      if (file !== 0) {
        totals.bytesWithLines += offset - start;
        lineCount++;
      }
    }
    start = offset;
    symbol = nextSymbol;
    call = nextCall;
    file = nextFile;
    line = nextLine;
  });
  builder.add(start, 0, 0, 0, 0);
  return {
    pages: builder.finish(),
    coverage: { functionCount: builder.functionCount, lineCount },
    ...totals,
  };
}

class PageBuilder {
  functionCount = 0;
  readonly #map: CodeMap;
  readonly #shorten: NameShortener;
  readonly #pages: EncodedPage[] = [];
  readonly #writer = new PageWriter();
  /** The short name of each name, as another string of the map. */
  readonly #shortNames: Uint32Array;
  /** Whether each string of the map has been counted as the name of a function. */
  readonly #isCounted: Uint8Array;
  /**
   * Numbers the calls of the current page. An inlined call's key is its row in `CodeMap.calls` and
   * its symbol. A function's key is 0 and its name.
   */
  #calls = callNumbers();
  /** Maps the ID of a string in the code map to its number in the current page. */
  readonly #strings = new Map<number, number>();

  constructor(map: CodeMap, shorten: NameShortener) {
    this.#map = map;
    this.#shorten = shorten;
    this.#shortNames = map.budget.uint32(map.strings.count);
    this.#isCounted = map.budget.uint8(map.strings.count);
  }

  /** Adds a row, and returns whether its code has a name. */
  add(offset: number, symbol: number, call: number, file: number, line: number): boolean {
    const writer = this.#writer;
    if (writer.rowCount === PAGE_ROWS || writer.sizeBytes >= PAGE_BYTES) this.#endPage();
    const pageCall = this.#call(call, symbol);
    if (pageCall === 0) writer.addRow(offset, 0, 0, 0);
    else writer.addRow(offset, pageCall, this.#string(file), line);
    return pageCall !== 0;
  }

  finish(): EncodedPage[] {
    this.#endPage();
    return this.#pages;
  }

  #endPage(): void {
    this.#map.budget.step(this.#writer.sizeBytes >>> 4);
    const page = this.#writer.finish();
    // Count the page's memory twice, because it is copied when the pages are joined.
    this.#map.budget.take(2 * page.frame.length);
    this.#pages.push(page);
    this.#calls = callNumbers();
    this.#strings.clear();
  }

  /**
   * Returns the number of a call in the page, or 0 if it has no name. The symbol names the
   * outermost function, because DWARF may only know an internal alias, such as `__GI_abort`.
   */
  #call(call: number, symbol: number): number {
    const { calls } = this.#map;
    // Fields 0 to 3 of a call are its caller, name, file and line.
    const caller = calls.get(call, 0);
    if (caller === 0) return this.#function(symbol || calls.get(call, 1));
    const known = this.#calls.find(call, symbol);
    if (known >= 0) return known;
    const pageCaller = this.#call(caller, symbol);
    if (pageCaller === 0) return 0;
    // The mangled names of inlined calls would be most of the index, so we keep only short ones.
    const name = this.#string(this.#shortName(calls.get(call, 1)));
    this.#writer.addCall(pageCaller, name, name, this.#string(calls.get(call, 2)), calls.get(call, 3));
    return this.#calls.intern(call, symbol);
  }

  #function(name: number): number {
    const known = this.#calls.find(0, name);
    if (known >= 0) return known;
    if (this.#isCounted[name] === 0) this.functionCount++;
    this.#isCounted[name] = 1;
    this.#writer.addCall(0, this.#string(this.#shortName(name)), this.#string(name), 0, 0);
    return this.#calls.intern(0, name);
  }

  #shortName(name: number): number {
    const known = this.#shortNames[name]!;
    if (known !== 0) return known;
    const short = this.#shorten(decoder.decode(this.#bytesOf(name)), name) || UNNAMED_CALL;
    return (this.#shortNames[name] = this.#map.strings.internString(short.slice(0, MAX_NAME_LENGTH)));
  }

  #string(id: number): number {
    if (id === 0) return 0;
    let own = this.#strings.get(id);
    if (own === undefined)
      this.#strings.set(id, (own = this.#writer.addString(wellFormed(this.#bytesOf(id)))));
    return own;
  }

  #bytesOf(id: number): Uint8Array {
    const { bytes, offsets } = this.#map.strings.view();
    return bytes.subarray(offsets[id], offsets[id + 1]);
  }
}

function callNumbers(): PairInterner {
  const numbers = new PairInterner(256);
  numbers.intern(0, 0);
  return numbers;
}

/** Clients reject a response with invalid UTF-8. */
function wellFormed(text: Uint8Array): Uint8Array {
  return isUtf8(text) ? text : Buffer.from(decoder.decode(text));
}
