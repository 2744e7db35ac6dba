import { grown } from "@hearth/columns";
import { scaledLimit } from "@hearth/runtime/scaled-limit";
import { StringInterner } from "@hearth/symbols";
import type { ParsedCallTree } from "../parsed/parsed-call-tree.ts";
import { FormatError, MAX_TABLE_ENTRIES, tooMany } from "../parsed/format-error.ts";
import { decodeText } from "./text.ts";

const [DIGIT_ZERO, DIGIT_NINE, COLON] = [0x30, 0x39, 0x3a];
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
    const tree = this.#tree;
    this.#frames = grown(this.#frames, id + 1);
    this.#frames[id] = isPlain(bytes, start, end)
      ? tree.frame(tree.strings.intern(bytes, start, end))
      : tree.namedFrame(decodeText(bytes, start, end));
  }
}

/** Tells whether a name is ASCII and has no line number, so that it need not be decoded. */
function isPlain(bytes: Uint8Array, start: number, end: number): boolean {
  for (let at = start; at < end; at++) {
    const byte = bytes[at]!;
    if (byte >= 0x80 || (byte >= DIGIT_ZERO && byte <= DIGIT_NINE && bytes[at - 1] === COLON)) return false;
  }
  return true;
}
