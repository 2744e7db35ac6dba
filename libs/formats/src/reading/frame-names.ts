import { grown } from "@hearth/columns";
import { scaledLimit } from "@hearth/runtime/scaled-limit";
import { StringInterner } from "@hearth/symbols";
import type { ParsedCallTree } from "../parsed/parsed-call-tree.ts";
import { FormatError, MAX_TABLE_ENTRIES, tooMany } from "../parsed/format-error.ts";
import { decodeText } from "./text.ts";

const MAX_TOTAL_BYTES = scaledLimit(1 << 27);

/** Turns names that may be invalid UTF-8 into frames. Each distinct name is checked only once. */
export class FrameNames {
  readonly #tree: ParsedCallTree;
  readonly #rawNames = new StringInterner();
  /** The frame of each raw name. The empty name and its frame both have ID 0. */
  #frames = new Uint32Array(1);

  constructor(tree: ParsedCallTree) {
    this.#tree = tree;
  }

  /** Returns the frame named `bytes[start, end)`. */
  frame(bytes: Uint8Array, start: number, end: number): number {
    const knownCount = this.#rawNames.count;
    const id = this.#rawNames.intern(bytes, start, end);
    if (id === knownCount) this.#add(id, bytes, start, end);
    return this.#frames[id]!;
  }

  #add(id: number, bytes: Uint8Array, start: number, end: number): void {
    if (id >= MAX_TABLE_ENTRIES) throw tooMany("distinct frames");
    if (this.#rawNames.sizeBytes > MAX_TOTAL_BYTES) {
      throw new FormatError(
        `profile's frame names are too long in total: limit=${MAX_TOTAL_BYTES} bytes (follows -memory-limit)`,
        "record for a shorter time",
      );
    }
    const { strings } = this.#tree;
    const name = isAscii(bytes, start, end)
      ? strings.intern(bytes, start, end)
      : strings.internString(decodeText(bytes, start, end));
    this.#frames = grown(this.#frames, id + 1);
    this.#frames[id] = this.#tree.frame(name);
  }
}

function isAscii(bytes: Uint8Array, start: number, end: number): boolean {
  for (let at = start; at < end; at++) if (bytes[at]! >= 0x80) return false;
  return true;
}
