import { checkLabelListSize, labelListEntrySize } from "@hearth/labels";

/** Collects distinct strings over all blocks of a leaf, and which of them occur in each block. */
export class DistinctByBlock {
  /** In the order in which they were added. */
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
   * @throws {InvalidArgumentError} if the distinct strings become too large in total.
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
   * For each block, the number of its strings, followed by their indexes in {@link strings},
   * ascending.
   */
  byBlock(): number[] {
    return this.#blocks.flatMap((indexes) => [indexes.size, ...[...indexes].sort((a, b) => a - b)]);
  }
}
