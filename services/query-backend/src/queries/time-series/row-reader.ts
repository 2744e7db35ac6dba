import type { SampleSelector } from "@hearth/proto/hearth/query/v1";
import type { Accumulator } from "../../leaf/sum/accumulator.ts";
import { SampleFilter } from "../../leaf/select/sample-filter.ts";
import type { SharedTables } from "../../leaf/stacks/shared-tables.ts";
import type { ObservedDataset } from "./observations.ts";

/** Hands the rows of each dataset to `target`, along with a test for the selected samples. */
export function rowReader(
  target: { add(dataset: ObservedDataset, selected: Uint32Array): void },
  selector: SampleSelector | undefined,
  tables: SharedTables,
): Omit<Accumulator, "report"> {
  const filter = new SampleFilter(selector, tables);
  return {
    needs: { ...filter.needs, rows: true },
    add(selection) {
      const { index, rows, samples, resolutionMs, isRollup, intervals } = selection;
      if (rows)
        target.add(
          { index, rows, samples, resolutionMs, isRollup, intervals, includes: filter.samples(selection) },
          filter.rows(selection),
        );
      return 0;
    },
  };
}
