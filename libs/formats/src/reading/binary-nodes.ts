import { FormatError } from "../parsed/format-error.ts";
import type { ParseOptions } from "../parsed/parsed-profile.ts";
import { VALUE_LIMIT } from "./profiles.ts";

const MAX_DEPTH = 1 << 20;

/** A node whose name is the range `[nameStart, nameEnd)` of the input. */
export interface BinaryNode {
  readonly nameStart: number;
  readonly nameEnd: number;
  readonly value: number;
}

/**
 * Reads the encoding that the `tree` and `trie` formats share. Nodes are in depth-first order, and
 * each consists of a name length, a name, a value and a child count. Numbers are varints.
 */
export class BinaryNodeReader {
  readonly #bytes: Uint8Array;
  readonly #format: string;
  #position = 0;

  constructor(bytes: Uint8Array, format: string) {
    this.#bytes = bytes;
    this.#format = format;
  }

  /**
   * Calls `visit` for every node. Its `parent` argument is the value that `visit` returned for the
   * node's parent, or undefined for the root.
   */
  walk<State>({ warn }: ParseOptions, visit: (node: BinaryNode, parent: State | undefined) => State): void {
    if (this.#bytes.length === 0) return;
    const pending: { readonly state?: State; childCount: number }[] = [{ childCount: 1 }];
    for (let parent = pending.at(-1); parent !== undefined; parent = pending.at(-1)) {
      if (--parent.childCount === 0) pending.pop();
      const state = visit(this.#node(), parent.state);
      const childCount = this.#varint();
      if (childCount > 0) pending.push({ state, childCount });
      if (pending.length > MAX_DEPTH) throw this.error(`nodes are nested more than ${MAX_DEPTH} deep`);
    }
    const unreadBytes = this.#bytes.length - this.#position;
    if (unreadBytes > 0)
      warn?.(
        `${this.#format}: ignored data after the last node: offset=${this.#position} bytes=${unreadBytes}`,
      );
  }

  error(problem: string): FormatError {
    return new FormatError(
      `${this.#format}: ${problem}: offset=${this.#position}`,
      "check the format and that the file is complete",
    );
  }

  #node(): BinaryNode {
    const nameLength = this.#varint();
    const nameStart = this.#position;
    const nameEnd = nameStart + nameLength;
    if (nameEnd > this.#bytes.length) throw this.error("a name extends past the end of the data");
    this.#position = nameEnd;
    return { nameStart, nameEnd, value: this.#varint() };
  }

  #varint(): number {
    let value = 0;
    for (let factor = 1; factor < VALUE_LIMIT; factor *= 0x80) {
      const byte = this.#bytes[this.#position];
      if (byte === undefined) throw this.error("the data ends before the last node is complete");
      this.#position++;
      value += (byte & 0x7f) * factor;
      if (byte < 0x80) return value;
    }
    throw this.error("a number does not fit in 63 bits");
  }
}
