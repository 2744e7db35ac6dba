import { labelNames, labelValues } from "@hearth/labels";
import { encodeLabelSets, LabelSetTable } from "@hearth/labels/sets";
import { SeriesReportSchema } from "@hearth/proto/hearth/query/v1";
import type { Accumulator } from "../../leaf/sum/accumulator.ts";
import { DistinctByBlock } from "./distinct-by-block.ts";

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
