import { type ExactColumn, ExactSums } from "@hearth/columns";
import { encodeProfileColumns, type ProfileColumns } from "@hearth/profile";
import type { PprofQuery } from "@hearth/proto/hearth/query/v1";
import { pickSymbols, PrefixTree, type Symbols, SymbolsBuilder } from "@hearth/symbols";
import type { Reducer } from "../../leaf/sum/dataset-results.ts";
import { SampleFilter } from "../../leaf/select/sample-filter.ts";
import { SampleSums, type NonZeroSums } from "../../leaf/sum/sample-sums.ts";
import type { Accumulator } from "../../leaf/sum/accumulator.ts";
import { binariesOnly, lastLocations, type Shorten, withinTree } from "./shorten-stacks.ts";
import type { LeafTables } from "../../leaf/stacks/shared-tables.ts";

/** Sums by stack trace. A stack trace may occur several times. */
interface StackSums extends NonZeroSums {
  readonly symbols: Symbols;
}

/**
 * Sums the selected samples by stack trace. Small datasets add up in the shared table. Each large
 * one is shortened and added to the result, which therefore grows only with the final response.
 */
export function pprofAccumulator(query: PprofQuery, { tables, symbols: shared }: LeafTables): Accumulator {
  const filter = new SampleFilter(query.selector, tables);
  const maxStacks = Math.min(query.maxStacks || Infinity, tables.limits.maxNodes);
  const shorten = shortenerOf(query.shortening);
  const [ofDataset, ofShared, ofResult] = [new SampleSums(), new SampleSums(), new SampleSums()];
  const result = new SymbolsBuilder();
  let hasDatasets = false;
  const shortened = (sums: StackSums): StackSums => (shorten ? shortenedBy(shorten, sums) : sums);
  const addToResult = ({ symbols, numbers, ...values }: StackSums): number => {
    const numberOf = result.merge(symbols, numbers);
    ofResult.reserve(result.stacktraceCount);
    return ofResult.addSums({ ...values, numbers: numbers.map((number) => numberOf[number]!) });
  };
  const reducer: Reducer<NonZeroSums | StackSums> = {
    identity: [shared.id, filter.selector],
    // With a table of its own, a result would hold all the symbols of its dataset.
    isCached: (sums) => !("symbols" in sums),
    read: (page) => ofDataset.addPage(page, page.stacks!, filter),
    finish: ({ stacks }) => ({
      ...ofDataset.drain(),
      ...(!stacks!.isShared && { symbols: stacks!.table.view() }),
    }),
    add(_, sums) {
      hasDatasets = true;
      filter.countMatched(sums);
      if ("symbols" in sums) return addToResult(shortened(sums));
      ofShared.reserve(shared.count);
      return ofShared.addSums(sums);
    },
  };
  const total = (): StackSums => {
    const small = shortened({ ...ofShared.drain(), symbols: shared.view() });
    if (result.stacktraceCount === 1 && !shorten) return small;
    addToResult(small);
    return { ...ofResult.drain(), symbols: result.view() };
  };
  return {
    needs: { ...filter.needs, rows: true, symbols: true },
    reducer,
    add() {
      hasDatasets = true;
      return 0;
    },
    hasExceededLimit: () => result.stacktraceCount > maxStacks,
    matched: () => filter.matched(),
    report() {
      if (!hasDatasets) return { case: "pprof", value: {} };
      const columns = result.stacktraceCount > maxStacks ? undefined : columnsOf(total());
      if (!columns || columns.symbols.stacktraces.parent.length > maxStacks)
        return { case: "pprof", value: { exceededStacks: maxStacks } };
      return { case: "pprof", value: { columns: encodeProfileColumns(columns) } };
    },
  };
}

function shortenerOf(shortening: PprofQuery["shortening"]): Shorten | undefined {
  if (shortening.case === "withinTree") return withinTree(shortening.value);
  if (shortening.case === "lastLocations") return lastLocations(shortening.value);
  return shortening.case === "binaries" ? binariesOnly : undefined;
}

function shortenedBy(shorten: Shorten, sums: StackSums): StackSums {
  const short = new PrefixTree();
  const numbers = shorten(sums.symbols, sums.numbers, short);
  const stacktraces = {
    parent: short.parent.subarray(0, short.count),
    location: short.frame.subarray(0, short.count),
  };
  return { ...sums, numbers, symbols: { ...sums.symbols, stacktraces } };
}

/** Makes one row without labels or time, which has only the symbols that it uses. */
function columnsOf({ symbols: all, numbers, low, high }: StackSums): ProfileColumns {
  const { symbols, remap } = pickSymbols(all, numbers);
  const value: ExactColumn = { low, high };
  const total = new ExactSums(1);
  for (let i = 0; i < numbers.length; i++) total.add(0, low[i]!, high?.[i]);
  const stacktrace = numbers.map((number) => remap[number]!);
  return {
    series: [{ labels: [], fingerprint: 0n }],
    rows: {
      count: 1,
      series: new Uint32Array(1),
      timeMs: new Float64Array(1),
      timeRestNanos: new Uint32Array(1),
      profileId: new Uint8Array(16),
      total,
      firstSample: Uint32Array.of(0, numbers.length),
      period: new Float64Array(1),
      durationNanos: new Float64Array(1),
    },
    samples: { count: numbers.length, stacktrace, value, spanId: undefined, traceId: undefined },
    symbols,
  };
}
