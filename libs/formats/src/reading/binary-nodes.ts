import { VarintReader } from "@hearth/columns";
import { FormatError } from "../parsed/format-error.ts";
import type { ParseOptions } from "../parsed/parsed-profile.ts";

const MAX_DEPTH = 1 << 20;
/** Nine bytes of a varint hold 63 bits, the most that a stored value can have. */
const MAX_NUMBER_BYTES = 9;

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
  readonly #input: VarintReader;
  readonly #format: string;

  constructor(bytes: Uint8Array, format: string) {
    this.#input = new VarintReader(bytes, (problem) =>
      problem === "truncated"
        ? this.error("the data ends before the last node is complete", bytes.length)
        : this.error("a number does not fit in 63 bits", this.#input.position + MAX_NUMBER_BYTES),
    );
    this.#format = format;
  }

  /**
   * Calls `visit` for every node. Its `parent` argument is the value that `visit` returned for the
   * node's parent, or undefined for the root.
   */
  walk<State>({ warn }: ParseOptions, visit: (node: BinaryNode, parent: State | undefined) => State): void {
    if (this.#input.bytes.length === 0) return;
    const pending: { readonly state?: State; childCount: number }[] = [{ childCount: 1 }];
    for (let parent = pending.at(-1); parent !== undefined; parent = pending.at(-1)) {
      if (--parent.childCount === 0) pending.pop();
      const state = visit(this.#node(), parent.state);
      const childCount = this.#varint();
      if (childCount > 0) pending.push({ state, childCount });
      if (pending.length > MAX_DEPTH) throw this.error(`nodes are nested more than ${MAX_DEPTH} deep`);
    }
    const unreadBytes = this.#input.bytes.length - this.#input.position;
    if (unreadBytes > 0)
      warn?.(
        `${this.#format}: ignored data after the last node: offset=${this.#input.position} bytes=${unreadBytes}`,
        "loss",
      );
  }

  error(problem: string, offset = this.#input.position): FormatError {
    return new FormatError(
      `${this.#format}: ${problem}: offset=${offset}`,
      "check the format and that the file is complete",
    );
  }

  #node(): BinaryNode {
    const nameLength = this.#varint();
    const nameStart = this.#input.position;
    const nameEnd = nameStart + nameLength;
    if (nameEnd > this.#input.bytes.length) throw this.error("a name extends past the end of the data");
    this.#input.position = nameEnd;
    return { nameStart, nameEnd, value: this.#varint() };
  }

  #varint(): number {
    return this.#input.number(MAX_NUMBER_BYTES);
  }
}
