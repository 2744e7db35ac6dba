import { checkLabelListSize, labelListEntrySize } from "@hearth/labels";

/** Collects the distinct strings of a leaf's blocks, and tracks which occur in which block. */
export class DistinctByBlock {
  /** The distinct strings, in the order in which they were first added. */
  readonly strings: string[] = [];
  readonly #indexes = new Map<string, number>();
  readonly #blocks: readonly Set<number>[];
  #listSize = 0;

  constructor(blockCount: number) {
    this.#blocks = Array.from({ length: blockCount }, () => new Set<number>());
  }

  /**
   * Records that `strings` occur in a block.
   *
   * @throws {InvalidArgumentError} if the total size of the distinct strings exceeds the limit.
   */
  add(block: number, strings: readonly string[]): void {
    const ofBlock = this.#blocks[block]!;
    for (const string of strings) {
      let index = this.#indexes.get(string);
      if (index === undefined) {
        checkLabelListSize((this.#listSize += labelListEntrySize(string)));
        this.#indexes.set(string, (index = this.strings.push(string) - 1));
      }
      ofBlock.add(index);
    }
  }

  /**
   * Returns a flat array that says which strings occur in each block. Each block is encoded as a
   * count, followed by that many indexes into {@link strings} in ascending order.
   */
  byBlock(): number[] {
    return this.#blocks.flatMap((indexes) => [indexes.size, ...[...indexes].sort((a, b) => a - b)]);
  }
}
