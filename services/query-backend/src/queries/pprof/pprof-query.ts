import { InvalidArgumentError } from "@hearth/errors";
import type { Reducer } from "../../leaf/dataset-results.ts";
import type { PprofQuery } from "../../leaf/leaf-request.ts";
import { SampleFilter } from "../../leaf/sample-filter.ts";
import { SampleSums, type TakenSums } from "../../leaf/sample-sums.ts";
import type { Accumulator, LeafTables } from "../accumulator.ts";

/** Sums the selected samples by stack trace. */
export function pprofAccumulator({ selector }: PprofQuery, { tables, symbols }: LeafTables): Accumulator {
  const filter = new SampleFilter(selector, tables);
  const [ofDataset, ofLeaf] = [new SampleSums(), new SampleSums()];
  let hasDatasets = false;
  const reducer: Reducer<TakenSums> = {
    identity: [symbols.id, selector],
    read: (page) => ofDataset.addPage(page, page.stacks!, filter),
    take({ stacks }) {
      const sums = ofDataset.take();
      if (stacks!.isShared) return sums;
      if (symbols.count > tables.limits.maxNodes)
        throw new InvalidArgumentError("the profile has too many stacks; shorten the time range");
      const numberOf = symbols.merge(stacks!.table.view());
      return { ...sums, numbers: sums.numbers.map((number) => numberOf[number]!) };
    },
    add(_, sums) {
      hasDatasets = true;
      ofLeaf.reserve(symbols.count);
      return ofLeaf.addTaken(sums);
    },
  };
  return {
    needs: { ...filter.needs, rows: true, symbols: true },
    reducer,
    add() {
      hasDatasets = true;
      return 0;
    },
    report: () => ({ type: "pprof", columns: hasDatasets ? symbols.encode(ofLeaf) : new Uint8Array(0) }),
  };
}
