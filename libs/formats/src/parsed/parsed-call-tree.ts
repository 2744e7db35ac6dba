import { sourceLineOf } from "@hearth/analysis/script-frame";
import { PairInterner, PrefixTree, stringAt, StringInterner } from "@hearth/symbols";
import { MAX_TABLE_ENTRIES, tooMany } from "./format-error.ts";

/** The root of every call tree, which represents the empty stack. */
export const ROOT = 0;

/** A machine address for which the file has no function name. */
export interface NativeAddress {
  readonly address: bigint;
  readonly mapping: Mapping | undefined;
}

/** The address range `[start, limit)` at which part of a binary was loaded. */
export interface Mapping {
  readonly start: bigint;
  readonly limit: bigint;
  readonly fileOffset: bigint;
  readonly filename: string;
}

/**
 * Deduplicated stacks and their symbols. Entry 0 of every table is empty. Methods that add entries
 * throw a `FormatError` if a table is full.
 */
export class ParsedCallTree {
  /** Function and file names, which must be valid UTF-8. */
  readonly strings = new StringInterner();
  /** Pairs of (name, file name). */
  readonly functions = new PairInterner();
  /** Pairs of (function, line number). */
  readonly frames = new PairInterner();
  readonly nodes = new PrefixTree();
  /** The addresses of unsymbolized frames, keyed by frame. */
  readonly addresses = new Map<number, NativeAddress>();

  constructor() {
    for (const table of [this.functions, this.frames]) table.intern(0, 0);
  }

  /** Returns the frame for a source location. `name` and `filename` are IDs in {@link strings}. */
  frame(name: number, filename = 0, line = 0): number {
    if (this.frames.count >= MAX_TABLE_ENTRIES) throw tooMany("distinct frames");
    return this.frames.intern(this.functions.intern(name, filename), line);
  }

  /**
   * Returns the frame for a name that may start with its file and end with its line, as
   * `app.py:load:12` does. The name stays whole. Other spellings, such as py-spy's, are stored
   * without a line, as in Pyroscope, and our analyses read it from the name.
   */
  namedFrame(name: string): number {
    const { strings } = this;
    const { file = "", line = 0 } = sourceLineOf(name) ?? {};
    const id = strings.internString(name);
    return file !== "" && name.startsWith(`${file}:`) && name.endsWith(`:${line}`)
      ? this.frame(id, strings.internString(file), line)
      : this.frame(id);
  }

  /** Returns the frame for an address. Its name is the address in hexadecimal. */
  nativeFrame(native: NativeAddress): number {
    const frame = this.frame(this.strings.internString(`0x${native.address.toString(16)}`));
    this.addresses.set(frame, native);
    return frame;
  }

  /** Returns the node for a call from `parent` to `frame`. */
  child(parent: number, frame: number): number {
    if (this.nodes.count >= MAX_TABLE_ENTRIES) throw tooMany("distinct call paths");
    return this.nodes.child(parent, frame);
  }

  /** Returns the function names in a node's stack, root first. */
  namesOf(node: number): string[] {
    const strings = this.strings.view();
    const names: string[] = [];
    for (let at = node; at !== ROOT; at = this.nodes.parent[at]!)
      names.push(stringAt(strings, this.functions.first[this.frames.first[this.nodes.frame[at]!]!]!));
    return names.reverse();
  }
}
