import { crc32 } from "node:zlib";
import { create } from "@bufbuild/protobuf";
import { LabelSetTable } from "@hearth/labels/sets";
import { type MatchedSum, MatchedSumSchema, type TimeSeriesQuery } from "@hearth/proto/hearth/query/v1";
import type { Selection } from "../../leaf/selection.ts";
import { stepsOf, timeBucket } from "./points.ts";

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
 * Sums the matching samples of each series in a chart that is estimated from subsamples. The margin
 * of error depends on these sums. The chart's points cannot tell that: they may be weighted by
 * time, and a series without retained samples has none.
 */
export class MatchedSeries {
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
