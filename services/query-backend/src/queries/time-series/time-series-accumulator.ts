import { crc32 } from "node:zlib";
import { create } from "@bufbuild/protobuf";
import { OwnFunctionMatcher, type PairRules } from "@hearth/analysis";
import { grown } from "@hearth/columns";
import { LabelSetTable } from "@hearth/labels/sets";
import {
  type MatchedSum,
  MatchedSumSchema,
  type Proration,
  SampleSelectorSchema,
  type TimeSeriesQuery,
} from "@hearth/proto/hearth/query/v1";

import { type CallTree, Subtrees } from "../../leaf/call-table.ts";
import { SampleFilter } from "../../leaf/select/sample-filter.ts";
import { StackMatcher } from "../../leaf/select/stack-matcher.ts";
import type { IndexedStacks, Selection } from "../../leaf/selection.ts";
import type { SharedTables } from "../../leaf/stacks/shared-tables.ts";
import type { Accumulator } from "../../leaf/sum/accumulator.ts";
import type { Reducer } from "../../leaf/sum/dataset-results.ts";
import { encodeTimeSeries, stepsOf, timeBucket } from "./points.ts";
import { type ObservedDataset, rowValue, valueAt } from "./observations.ts";
import { TimeSeriesSum } from "./time-series-query.ts";

export function timeSeriesAccumulator(
  query: TimeSeriesQuery,
  tables: SharedTables,
  proration?: Proration,
): Accumulator {
  const sum = new TimeSeriesSum(query, proration);
  const { callSite, frameFilter } = query;
  const selector = query.selector ?? create(SampleSelectorSchema, { callSite, frameFilter });
  const hasFunctions = query.functions.length > 0;
  const readsSpans = query.exemplars && query.spanExemplars;
  const filter = new SampleFilter(selector, tables, { sumsRows: !hasFunctions && !readsSpans });
  const reducer = new RowReducer(sum, query, filter, tables);
  return {
    needs: {
      rows: true,
      onlyTotals: !filter.dropsSamples && !readsSpans && !hasFunctions,
      samples: filter.dropsSamples || readsSpans,
      ignoresSpans: filter.needs.ignoresSpans && !readsSpans,
      calls: filter.needs.calls || hasFunctions,
      onlyMatchesStacks: hasFunctions,
    },
    ...((filter.dropsSamples || hasFunctions) && !readsSpans && { reducer }),
    add(selection) {
      const { index, rows, samples, resolutionMs, intervals, senderOf, selected } = selection;
      if (!rows || selected.length === 0) return 0;
      const dataset = {
        index,
        rows: filter.totals(rows, selected),
        samples,
        resolutionMs,
        intervals,
        senderOf,
        includes: filter.samples(selection),
      };
      sum.add(
        dataset,
        filter.rows(selection),
        hasFunctions ? reducer.sumsOf(selection).byFunction : undefined,
      );
      return 0;
    },
    readUnselected: (signal) => sum.completePresence(signal),
    matched: () => reducer.matched.report(),
    report: (limit) => ({ case: "timeSeries", value: encodeTimeSeries(sum.report(limit), limit) }),
  };
}

/** Tells for each stack trace which functions it counts toward. Bytes fit the CPU cache better. */
type Matches = Int32Array | Uint8Array;
type MatchStacks = (calls: IndexedStacks<CallTree>) => Matches;

/**
 * Adds filtered samples to time series. The cached result of a dataset has sums by row (one profile
 * of one series) rather than by point, so it stays valid when a refreshed chart has other time
 * buckets.
 */
class RowReducer implements Reducer<RowSums[]> {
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
    const { index, rows: stored, resolutionMs, intervals, senderOf, subsamples } = selection;
    if (subsamples) this.matched.add(selection, pages);
    const low = new Float64Array(stored!.count);
    const dataset = {
      index,
      rows: { ...stored!, total: { low, high: undefined } },
      resolutionMs,
      intervals,
      senderOf,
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

/**
 * Maps a stack trace to 1 plus the index of the one function that it counts toward, or to 0. That
 * is usually the last function of the user's own code on the stack, as defined by `rules`.
 */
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

/** Limits the series in a report, because the frontend adds them up on its main thread. */
const MAX_SERIES = 1000;

/** A time series query reduces the samples of each row to these sums. */
export interface RowSums {
  readonly rows: Uint32Array;
  readonly totals: Float64Array;
  /** For each row in turn, the sum of each of the query's functions. */
  readonly byFunction: Float64Array;
}

interface Group {
  firstMs: number;
  lastMs: number;
  rowCount: number;
  /** The sum of each requested function, and then that of all samples that pass the filter. */
  readonly totals: number[];
}

/**
 * Sums the matching samples of each series in a chart that is estimated from subsamples (stored
 * random selections of the samples). The margin of error depends on these sums. They cannot be
 * derived from the chart's points, which may be weighted by time, and are missing for a series
 * without retained samples.
 */
class MatchedSeries {
  readonly #query: TimeSeriesQuery;
  readonly #isFiltered: boolean;
  readonly #labelSets = new LabelSetTable();
  readonly #groups = new Map<number, Group>();

  constructor(query: TimeSeriesQuery, isFiltered: boolean) {
    this.#query = query;
    this.#isFiltered = isFiltered;
  }

  add({ index, rows: stored, weights }: Selection, pages: readonly RowSums[]): void {
    const { series, timeMs } = stored!;
    const groupOf = this.#labelSets.numberer(index, this.#query.groupBy);
    const count = this.#query.functions.length;
    for (const { rows, totals, byFunction } of pages) {
      for (let i = 0; i < rows.length; i++) {
        const group = this.#open(groupOf(series[rows[i]!]!), count);
        group.firstMs = Math.min(group.firstMs, timeMs[rows[i]!]!);
        group.lastMs = Math.max(group.lastMs, timeMs[rows[i]!]!);
        group.rowCount++;
        const weight = weights?.[rows[i]!] ?? 1;
        for (let at = 0; at < count; at++) group.totals[at]! += weight * byFunction[i * count + at]!;
        group.totals[count]! += weight * totals[i]!;
      }
    }
  }

  report(): MatchedSum[] {
    const all = [...this.#groups].flatMap(([number, group]) => {
      // Without a filter, the sum of all samples is exact.
      const estimated = this.#isFiltered ? group.totals : group.totals.slice(0, -1);
      return estimated.map((total, position) => ({ number, group, total, position }));
    });
    const largest = all.sort((a, b) => b.total - a.total).slice(0, MAX_SERIES);
    const steps = stepsOf(this.#query);
    return largest.map(({ number, group, total, position }) =>
      create(MatchedSumSchema, {
        total,
        key: crc32(JSON.stringify([this.#labelSets.labelsOf(number), position])),
        firstBucket: timeBucket(group.firstMs, steps),
        lastBucket: timeBucket(group.lastMs, steps),
        rowCount: group.rowCount,
      }),
    );
  }

  #open(number: number, functionCount: number): Group {
    let group = this.#groups.get(number);
    if (!group) {
      const totals = Array<number>(functionCount + 1).fill(0);
      this.#groups.set(number, (group = { firstMs: Infinity, lastMs: -Infinity, rowCount: 0, totals }));
    }
    return group;
  }
}
