import { grown } from "@hearth/columns";
import { OwnFunctionMatcher, type PairRules } from "@hearth/analysis";
import type { TimeSeriesQuery } from "@hearth/proto/hearth/query/v1";
import type { CallTree } from "../../leaf/call-table.ts";
import type { Reducer } from "../../leaf/sum/dataset-results.ts";
import { StackMatcher } from "../../leaf/select/stack-matcher.ts";
import type { SampleFilter } from "../../leaf/select/sample-filter.ts";
import type { IndexedStacks, Selection } from "../../leaf/selection.ts";
import type { SharedTables } from "../../leaf/stacks/shared-tables.ts";
import { Subtrees } from "../../leaf/stacks/subtrees.ts";
import { type ObservedDataset, rowValue, valueAt } from "./observations.ts";
import { type RowSums, MatchedSeries } from "./matched-series.ts";
import type { TimeSeriesSum } from "./time-series-query.ts";

/** Tells for each stack trace which functions it counts toward. Bytes fit the CPU cache better. */
type Matches = Int32Array | Uint8Array;
type MatchStacks = (calls: IndexedStacks<CallTree>) => Matches;

/**
 * Adds filtered samples to time series. The result of a dataset has sums by row rather than by
 * point, so it stays valid when the next refresh has other time buckets.
 */
export class RowReducer implements Reducer<RowSums[]> {
  readonly identity: unknown;
  readonly matched: MatchedSeries;
  readonly #target: TimeSeriesSum;
  readonly #filter: SampleFilter;
  readonly #functionCount: number;
  readonly #matcher: MatchStacks;
  readonly #addMatched: typeof addToEach;
  readonly #matches = new WeakMap<object, Matches>();
  readonly #pages: RowSums[] = [];

  constructor(target: TimeSeriesSum, query: TimeSeriesQuery, filter: SampleFilter, tables: SharedTables) {
    const { functions, pairRules } = query;
    const rules = pairRules ? (JSON.parse(pairRules) as PairRules) : undefined;
    this.matched = new MatchedSeries(query, filter.dropsSamples);
    this.identity = ["rows", filter.selector, functions, rules];
    this.#target = target;
    this.#filter = filter;
    this.#functionCount = functions.length;
    const containing = StackMatcher.containing(rules ? [] : functions.map((name) => [name]), tables);
    this.#matcher = rules ? ownFunctionMatcher(functions, rules, tables) : (calls) => containing.of(calls);
    this.#addMatched = rules ? addToOne : addToEach;
  }

  read(page: Selection): void {
    this.#pages.push(this.sumsOf(page));
  }

  finish(): RowSums[] {
    return this.#pages.splice(0);
  }

  add(selection: Selection, pages: RowSums[]): number {
    const { index, rows: stored, resolutionMs, intervals, subsamples } = selection;
    if (subsamples) this.matched.add(selection, pages);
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
      const matches = this.#matches.get(calls) ?? this.#matcher(calls);
      this.#matches.set(calls, matches);
      // The first sum takes what counts toward no function.
      const sums = new Float64Array(1 + count);
      rows.forEach((row, i) => {
        this.#addMatched(sums.fill(0), dataset, row, matches);
        for (let at = 0; at < count; at++) byFunction[i * count + at] = sums[1 + at]!;
      });
    }
    return { rows, totals: new Float64Array(rows).map((row) => rowValue(dataset, row)), byFunction };
  }
}

/** Maps a stack trace to 1 plus the index of the function that it counts toward, or to 0. */
function ownFunctionMatcher(
  functions: readonly string[],
  rules: PairRules,
  tables: SharedTables,
): MatchStacks {
  const [matcher, subtrees] = [new OwnFunctionMatcher(functions, rules), new Subtrees()];
  const knownCodes = new WeakMap<object, number[]>();
  const Column = functions.length < 2 ** 8 - 1 ? Uint8Array : Int32Array;
  const matchesOf = (
    { frames, parent, frame, frameTable = frames }: CallTree,
    nodes: Uint32Array,
  ): Matches => {
    const [codes, identities] = [knownCodes.get(frameTable) ?? [], tables.identities()];
    while (codes.length < frames.name.length) codes.push(matcher.codeOf(identities.of(frames, codes.length)));
    knownCodes.set(frameTable, codes);
    const matches = new Column(nodes.length);
    matcher.of({ parent, name: frame, codes: new Uint32Array(codes) }, nodes, matches);
    return matches;
  };
  /** For each node of the shared table that an earlier dataset had, 1 plus its match. */
  let known: Matches = new Column(0);
  return ({ table, isShared, numberOf }) => {
    if (!isShared) return matchesOf(table.view(), numberOf);
    const byNode = (known = grown(known, table.count));
    const unknown: number[] = [];
    for (let i = 0; i < numberOf.length; i++) if (byNode[numberOf[i]!] === 0) unknown.push(numberOf[i]!);
    const own = subtrees.of(table.view(), new Uint32Array(unknown));
    const found = matchesOf(own, own.nodeOf);
    for (let i = 0; i < found.length; i++) byNode[unknown[i]!] = 1 + found[i]!;
    const matches = new Column(numberOf.length);
    for (let i = 0; i < matches.length; i++) matches[i] = byNode[numberOf[i]!]! - 1;
    return matches;
  };
}

/** @param matches - for each stack trace, bit `i` tells whether it has the query's function `i`. */
function addToEach(sums: Float64Array, dataset: ObservedDataset, row: number, matches: Matches): void {
  const { rows, includes } = dataset;
  const { stacktrace, value } = dataset.samples!;
  for (let sample = rows.firstSample[row]!; sample < rows.firstSample[row + 1]!; sample++) {
    let bits = matches[stacktrace[sample]!]!;
    if (bits === 0 || includes?.(sample) === false) continue;
    const amount = valueAt(value, sample);
    // Each iteration handles the lowest bit that is set.
    for (; bits !== 0; bits &= bits - 1) sums[32 - Math.clz32(bits & -bits)]! += amount;
  }
}

/** @param matches - see {@link ownFunctionMatcher}. */
function addToOne(sums: Float64Array, dataset: ObservedDataset, row: number, matches: Matches): void {
  const { rows, includes } = dataset;
  const { stacktrace, value } = dataset.samples!;
  // A branch would often be mispredicted, so the samples that match nothing get a sum too.
  for (let sample = rows.firstSample[row]!, end = rows.firstSample[row + 1]!; sample < end; sample++)
    if (!includes || includes(sample)) sums[matches[stacktrace[sample]!]!]! += valueAt(value, sample);
}
