import { grown } from "@hearth/columns";
import { LabelSetTable, largestSeries } from "@hearth/labels/sets";
import { ProfileCounter } from "@hearth/profile";
import { PairInterner } from "@hearth/symbols";
import type { TimeSeries, TimeSeriesQuery } from "../../leaf/leaf-request.ts";
import { Observations, rowValue, type ObservedDataset } from "./observations.ts";

/**
 * Builds time series by grouping rows by the query's `groupBy` labels and summing their values in
 * each time bucket. Groups and points are numbers that index typed arrays. Only the series that are
 * reported become objects, one at a time.
 */
export class TimeSeriesSum {
  readonly #query: TimeSeriesQuery;
  readonly #functionCount: number;
  /** Numbers the groups, and also the services. */
  readonly #labelSets = new LabelSetTable();
  /** The groups that have a row. */
  readonly #groups = new Set<number>();
  /** The time buckets that have a row. They get small numbers, because they may exceed 32 bits. */
  readonly #buckets: number[] = [];
  readonly #bucketNumbers = new Map<number, number>();
  /** A point is a pair of a group and the number of a time bucket. */
  readonly #points = new PairInterner();
  #sums = new Float64Array(0);
  /** For each point in turn, the sum of each of the query's functions. */
  #functionSums = new Float64Array(0);
  readonly #candidates: Observations | undefined;
  /** Profiles are counted separately for each pair of a point and a service. */
  readonly #scopes = new PairInterner();
  readonly #profiles = new ProfileCounter();
  /** The point that each set of `#profiles` belongs to. */
  readonly #pointOfSet: number[] = [];

  constructor(query: TimeSeriesQuery) {
    this.#query = query;
    this.#functionCount = query.functions?.length ?? 0;
    if (query.exemplars) this.#candidates = new Observations(query.exemplars, query.groupBy);
  }

  /** @param functionSums - for each selected row in turn, the sum of each function. */
  add(dataset: ObservedDataset, selected: Uint32Array, functionSums?: Float64Array): void {
    const { index, rows } = dataset;
    const { selector, groupBy, sumsOnly } = this.#query;
    const groupOf = this.#labelSets.numberer(index, groupBy);
    const serviceOf = this.#labelSets.numberer(index, sumsOnly ? [] : ["service_name"]);
    this.#candidates?.add(dataset, selected);
    // Rows are sorted by series, so the group rarely changes from one row to the next.
    let [series, group, service] = [-1, 0, 0];
    for (let position = 0; position < selected.length; position++) {
      const row = selected[position]!;
      if (rows.series[row] !== series) {
        series = rows.series[row]!;
        this.#groups.add((group = groupOf(series)));
        service = serviceOf(series);
      }
      const value = rowValue(dataset, row);
      if (value === 0 && !selector) continue;
      const point = this.#pointAt(group, rows.timeMs[row]!);
      this.#sums[point]! += value;
      for (let i = 0, count = this.#functionCount; i < count; i++)
        this.#functionSums[point * count + i]! += functionSums![position * count + i]!;
      if (!sumsOnly)
        this.#pointOfSet[this.#profiles.add(rows, row, this.#scopes.intern(point, service))] = point;
    }
  }

  *report(): Generator<TimeSeries> {
    const counts = new Float64Array(this.#points.count);
    for (const [set, point] of this.#pointOfSet.entries()) counts[point]! += this.#profiles.profilesIn(set);
    const exemplars = this.#chooseExemplars();
    const pointsOf = this.#pointsByGroup();
    const bucketOf = (point: number): number => this.#buckets[this.#points.second[point]!]!;
    for (const group of this.#reportedGroups()) {
      const points = pointsOf(group).sort((a, b) => bucketOf(a) - bucketOf(b));
      yield {
        labels: this.#labelSets.labelsOf(group),
        buckets: points.map(bucketOf),
        sums: points.map((point) => this.#sums[point]!),
        counts: points.map((point) => counts[point]!),
        ...(this.#functionCount > 0 && {
          functionSums: points.flatMap((point) => [...this.#functionSumsOf(point)]),
        }),
        exemplars: points
          .filter((point) => exemplars.has(point))
          .map((point) => this.#candidates!.exemplar(exemplars.get(point)!, bucketOf(point))),
      };
    }
  }

  #pointAt(group: number, timeMs: number): number {
    const bucket = timeBucket(timeMs, this.#query);
    let number = this.#bucketNumbers.get(bucket);
    if (number === undefined) this.#bucketNumbers.set(bucket, (number = this.#buckets.push(bucket) - 1));
    const point = this.#points.intern(group, number);
    if (point === this.#sums.length) {
      this.#sums = grown(this.#sums, point + 1);
      this.#functionSums = grown(this.#functionSums, this.#sums.length * this.#functionCount);
    }
    return point;
  }

  #functionSumsOf(point: number): Float64Array {
    return this.#functionSums.subarray(point * this.#functionCount, (point + 1) * this.#functionCount);
  }

  /** Links the points of each group, and returns a function that lists them. */
  #pointsByGroup(): (group: number) => number[] {
    const { first: groupOf, count } = this.#points;
    const head = new Int32Array(this.#labelSets.count).fill(-1);
    const next = new Int32Array(count);
    for (let point = count - 1; point >= 0; point--) {
      next[point] = head[groupOf[point]!]!;
      head[groupOf[point]!] = point;
    }
    return (group) => {
      const points: number[] = [];
      for (let point = head[group]!; point >= 0; point = next[point]!) points.push(point);
      return points;
    };
  }

  #reportedGroups(): Iterable<number> {
    const { maxSeries } = this.#query;
    if (maxSeries === 0 || this.#groups.size <= maxSeries) return this.#groups;
    const totals = new Float64Array(this.#labelSets.count);
    for (let point = 0; point < this.#points.count; point++)
      totals[this.#points.first[point]!]! += this.#sums[point]!;
    return largestSeries(
      Uint32Array.from(this.#groups),
      { totals, labelsOf: (group) => this.#labelSets.labelsOf(group) },
      maxSeries,
    );
  }

  /** Returns the best observation of each point. */
  #chooseExemplars(): Map<number, number> {
    const best = new Map<number, number>();
    const candidates = this.#candidates;
    if (!candidates) return best;
    for (const candidate of candidates.values.keys()) {
      const group = this.#labelSets.numberOf(candidates.labelsOf(candidates.groupOf(candidate)));
      const point = this.#pointAt(group, candidates.timeMsOf(candidate));
      best.set(point, candidates.better(best.get(point) ?? candidate, candidate));
    }
    return best;
  }
}

/** Returns the index of the time bucket that contains `timeMs`. */
export function timeBucket(
  timeMs: number,
  { originMs, stepMs }: Pick<TimeSeriesQuery, "originMs" | "stepMs">,
): number {
  return Math.max(0, Math.ceil((timeMs - originMs) / stepMs));
}
