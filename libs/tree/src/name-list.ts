import type { StringColumn } from "@hearth/symbols";

import { FOLDED, FOLDED_BYTES, nameCount } from "./tree.ts";

/** Index of the root's name in a flame graph. */
export const ROOT_NAME = 0;

const ROOT_BYTES = new TextEncoder().encode("total");

/**
 * Collects the names used in a flame graph, numbering them in order of first use. The list always
 * starts with the root's name, `total`, at index {@link ROOT_NAME}.
 */
export class NameList {
  /** The UTF-8 bytes of each name. The arrays are views into the tree's name column, not copies. */
  readonly utf8: Uint8Array[] = [ROOT_BYTES];
  readonly #names: StringColumn;
  /** Maps each name of the tree to its position in this list, or to 0 if it has none yet. */
  readonly #numbers: Uint32Array;
  #foldedNumber = 0;

  constructor(names: StringColumn) {
    this.#names = names;
    this.#numbers = new Uint32Array(nameCount(names));
  }

  /**
   * Returns the position of a name in the list, adding the name first if necessary.
   *
   * The tree uses the empty name for both the root and unnamed functions. This list gives them
   * separate entries, so that an unnamed function is not displayed with the root's name, `total`.
   */
  number(name: number): number {
    if (name === FOLDED) {
      if (this.#foldedNumber === 0) this.#foldedNumber = this.utf8.push(FOLDED_BYTES) - 1;
      return this.#foldedNumber;
    }
    if (this.#numbers[name] === 0) {
      const { bytes, offsets } = this.#names;
      this.#numbers[name] = this.utf8.push(bytes.subarray(offsets[name], offsets[name + 1])) - 1;
    }
    return this.#numbers[name]!;
  }
}
