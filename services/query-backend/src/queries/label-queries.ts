import { checkLabelListSize, labelListEntrySize, labelNames, labelValues } from "@hearth/labels";
import { encodeLabelSets, LabelSetTable } from "@hearth/labels/sets";
import { SeriesReportSchema } from "@hearth/proto/hearth/query/v1";

import type { Accumulator } from "../leaf/sum/accumulator.ts";

export function labelNamesAccumulator(blockCount: number): Accumulator {
  const names = new DistinctByBlock(blockCount);
  return {
    needs: {},
    add({ block, index, series }) {
      names.add(block, labelNames(index, series));
      return 0;
    },
    report(limit) {
      const value = { names: names.strings, byBlock: names.byBlock() };
      limit.checkValue(value, "binary");
      return { case: "labelNames", value };
    },
  };
}

export function labelValuesAccumulator(name: string, blockCount: number): Accumulator {
  const values = new DistinctByBlock(blockCount);
  return {
    needs: {},
    add({ block, index, series }) {
      values.add(block, labelValues(index, name, series));
      return 0;
    },
    report(limit) {
      const value = { values: values.strings, byBlock: values.byBlock() };
      limit.checkValue(value, "binary");
      return { case: "labelValues", value };
    },
  };
}

export function seriesAccumulator(names: readonly string[]): Accumulator {
  const table = new LabelSetTable();
  const sets = new Set<number>();
  return {
    needs: {},
    add({ index, series }) {
      const wanted = names.length > 0 ? names : index.columns.map((column) => column.name);
      // Sort the names so that a label set gets the same number in every dataset.
      const numberOf = table.numberer(index, [...new Set(wanted)].sort());
      for (const one of series) sets.add(numberOf(one));
      return 0;
    },
    report(limit) {
      const labelSets = Array.from(sets, (set) => table.labelsOf(set));
      const field = SeriesReportSchema.field.labelSets.number;
      return { case: "series", value: encodeLabelSets(labelSets, field, limit.check) };
    },
  };
}

/** Collects the distinct strings of a leaf's blocks, and tracks which occur in which block. */
class DistinctByBlock {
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
