import { grown } from "@hearth/columns";
import { OwnFunctionMarks, type PairRules } from "@hearth/analysis";
import type { TimeSeriesQuery } from "@hearth/proto/hearth/query/v1";
import type { CallTree } from "../../leaf/call-table.ts";
import type { Reducer } from "../../leaf/sum/dataset-results.ts";
import { FunctionMarks } from "../../leaf/select/function-marks.ts";
import type { SampleFilter } from "../../leaf/select/sample-filter.ts";
import type { Numbered, Selection } from "../../leaf/selection.ts";
import type { SharedTables } from "../../leaf/stacks/shared-tables.ts";
import { Subtrees } from "../../leaf/stacks/subtrees.ts";
import { type ObservedDataset, rowValue, valueAt } from "./observations.ts";
import { type RowSums, ShownSeries } from "./shown-series.ts";
import type { TimeSeriesSum } from "./time-series-query.ts";

/** Tells for each stack trace which functions it counts toward. Bytes fit the CPU cache better. */
type Marks = Int32Array | Uint8Array;
type Marker = (calls: Numbered<CallTree>) => Marks;

/**
 * Adds filtered samples to time series. The result of a dataset has sums by row rather than by
 * point, so it stays valid when the next refresh has other time buckets.
 */
export class RowReducer implements Reducer<RowSums[]> {
  readonly identity: unknown;
  readonly shown: ShownSeries;
  readonly #target: TimeSeriesSum;
  readonly #filter: SampleFilter;
  readonly #functionCount: number;
  readonly #marker: Marker;
  readonly #addMarked: typeof addToEach;
  readonly #marks = new WeakMap<object, Marks>();
  readonly #pages: RowSums[] = [];

  constructor(target: TimeSeriesSum, query: TimeSeriesQuery, filter: SampleFilter, tables: SharedTables) {
    const { functions, pairRules } = query;
    const rules = pairRules ? (JSON.parse(pairRules) as PairRules) : undefined;
    this.shown = new ShownSeries(query, filter.dropsSamples);
    this.identity = ["rows", filter.selector, functions, rules];
    this.#target = target;
    this.#filter = filter;
    this.#functionCount = functions.length;
    const containing = FunctionMarks.containing(rules ? [] : functions.map((name) => [name]), tables);
    this.#marker = rules ? ownFunctionMarker(functions, rules, tables) : (calls) => containing.of(calls);
    this.#addMarked = rules ? addToOne : addToEach;
  }

  read(page: Selection): void {
    this.#pages.push(this.sumsOf(page));
  }

  take(): RowSums[] {
    return this.#pages.splice(0);
  }

  add(selection: Selection, pages: RowSums[]): number {
    const { index, rows: stored, resolutionMs, intervals, subsamples } = selection;
    if (subsamples) this.shown.add(selection, pages);
    const low = new Float64Array(stored!.count);
    const dataset = {
      index,
      rows: { ...stored!, total: { low, high: undefined } },
      resolutionMs,
      intervals,
      samples: undefined,
      includes: undefined,
    };
    for (const { rows, totals, byFunction } of pages) {
      for (let i = 0; i < rows.length; i++) low[rows[i]!] = totals[i]!;
      this.#target.add(dataset, rows, byFunction);
    }
    return 0;
  }

  sumsOf(page: Selection): RowSums {
    const { index, samples, calls } = page;
    const dataset = { index, rows: page.rows!, samples, includes: this.#filter.samples(page) };
    const rows = this.#filter.rows(page).slice();
    const count = this.#functionCount;
    const byFunction = new Float64Array(rows.length * count);
    if (calls && byFunction.length > 0) {
      const marks = this.#marks.get(calls) ?? this.#marker(calls);
      this.#marks.set(calls, marks);
      // The first sum takes what counts toward no function.
      const sums = new Float64Array(1 + count);
      rows.forEach((row, i) => {
        this.#addMarked(sums.fill(0), dataset, row, marks);
        for (let at = 0; at < count; at++) byFunction[i * count + at] = sums[1 + at]!;
      });
    }
    return { rows, totals: new Float64Array(rows).map((row) => rowValue(dataset, row)), byFunction };
  }
}

/** Marks a stack trace with 1 plus the index of the function that it counts toward, or with 0. */
function ownFunctionMarker(functions: readonly string[], rules: PairRules, tables: SharedTables): Marker {
  const [marker, subtrees] = [new OwnFunctionMarks(functions, rules), new Subtrees()];
  const knownCodes = new WeakMap<object, number[]>();
  const Column = functions.length < 2 ** 8 - 1 ? Uint8Array : Int32Array;
  const marksOf = ({ frames, parent, frame, frameTable = frames }: CallTree, nodes: Uint32Array): Marks => {
    const [codes, identities] = [knownCodes.get(frameTable) ?? [], tables.identities()];
    while (codes.length < frames.name.length) codes.push(marker.codeOf(identities.of(frames, codes.length)));
    knownCodes.set(frameTable, codes);
    const marks = new Column(nodes.length);
    marker.of({ parent, name: frame, codes: new Uint32Array(codes) }, nodes, marks);
    return marks;
  };
  /** For each node of the shared table that an earlier dataset had, 1 plus its mark. */
  let known: Marks = new Column(0);
  return ({ table, isShared, numberOf }) => {
    if (!isShared) return marksOf(table.view(), numberOf);
    const byNode = (known = grown(known, table.count));
    const unknown: number[] = [];
    for (let i = 0; i < numberOf.length; i++) if (byNode[numberOf[i]!] === 0) unknown.push(numberOf[i]!);
    const own = subtrees.of(table.view(), new Uint32Array(unknown));
    const found = marksOf(own, own.nodeOf);
    for (let i = 0; i < found.length; i++) byNode[unknown[i]!] = 1 + found[i]!;
    const marks = new Column(numberOf.length);
    for (let i = 0; i < marks.length; i++) marks[i] = byNode[numberOf[i]!]! - 1;
    return marks;
  };
}

/** @param marks - for each stack trace, bit `i` tells whether it has the query's function `i`. */
function addToEach(sums: Float64Array, dataset: ObservedDataset, row: number, marks: Marks): void {
  const { rows, includes } = dataset;
  const { stacktrace, value } = dataset.samples!;
  for (let sample = rows.firstSample[row]!; sample < rows.firstSample[row + 1]!; sample++) {
    let bits = marks[stacktrace[sample]!]!;
    if (bits === 0 || includes?.(sample) === false) continue;
    const amount = valueAt(value, sample);
    // Each round takes the lowest bit that is set.
    for (; bits !== 0; bits &= bits - 1) sums[32 - Math.clz32(bits & -bits)]! += amount;
  }
}

/** @param marks - see {@link ownFunctionMarker}. */
function addToOne(sums: Float64Array, dataset: ObservedDataset, row: number, marks: Marks): void {
  const { rows, includes } = dataset;
  const { stacktrace, value } = dataset.samples!;
  // A branch on the mark would often be mispredicted, so the unmarked get a sum too.
  for (let sample = rows.firstSample[row]!, end = rows.firstSample[row + 1]!; sample < end; sample++)
    if (!includes || includes(sample)) sums[marks[stacktrace[sample]!]!]! += valueAt(value, sample);
}
