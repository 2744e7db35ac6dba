import { LabelSetTable, largestSeries } from "@hearth/labels/sets";
import { ProfileCounter } from "@hearth/profile";
import type { TimeSeriesQuery, Proration } from "@hearth/proto/hearth/query/v1";
import type { ResponseLimit } from "@hearth/runtime";
import { PairInterner } from "@hearth/symbols";
import { Observations, rowValue, type ObservedDataset } from "./observations.ts";
import { Points, type StreamedSeries } from "./points.ts";
import { Spreader } from "./spreader.ts";

/**
 * Builds time series by grouping rows by the query's `groupBy` labels and summing their values in
 * each time bucket. Groups and points are numbers that index typed arrays. Only the series that are
 * reported become objects, one at a time.
 */
export class TimeSeriesSum {
  readonly #query: TimeSeriesQuery;

  /** Gives a number to each group's label set, and also to each service's name. */
  readonly #labelSets = new LabelSetTable();
  /** The groups that have a row. */
  readonly #groups = new Set<number>();
  readonly #points: Points;
  readonly #spreader: Spreader | undefined;
  readonly #candidates: Observations | undefined;
  /** Profiles are counted separately for each pair of a point and a service. */
  readonly #scopes = new PairInterner();
  readonly #profiles = new ProfileCounter();
  /** The point that each set (rows with one profile ID) in `#profiles` belongs to. */
  readonly #pointOfSet: number[] = [];

  constructor(query: TimeSeriesQuery, proration?: Proration) {
    this.#query = query;
    this.#points = new Points(query);
    this.#spreader = proration && new Spreader(query, proration, this.#points);
    if (query.exemplars)
      this.#candidates = new Observations(query.spanExemplars ? "span" : "profile", query.groupBy);
  }

  /** See `Presence.complete`. */
  async completePresence(signal: AbortSignal): Promise<void> {
    await this.#spreader?.completePresence(signal);
  }

  /** @param functionSums - for each selected row in turn, the sum of each function. */
  add(dataset: ObservedDataset, selected: Uint32Array, functionSums?: Float64Array): void {
    const { index, rows } = dataset;
    const { selector, groupBy, sumsOnly } = this.#query;
    const groupOf = this.#labelSets.numberer(index, groupBy);
    if (this.#spreader) {
      this.#candidates?.add(dataset, this.#spreader.rowsWithin(rows, selected));
      return this.#spreader.add(dataset, selected, groupOf, functionSums);
    }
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
      const point = this.#points.atTime(group, rows.timeMs[row]!);
      this.#points.sums[point]! += value;
      if (functionSums) this.#points.addFunctions(point, functionSums, position, 1);
      if (!sumsOnly)
        this.#pointOfSet[this.#profiles.add(rows, row, this.#scopes.intern(point, service))] = point;
    }
  }

  /** @throws {InvalidArgumentError} if the series have too many points, or exceed `limit`. */
  *report(limit: ResponseLimit): Generator<StreamedSeries> {
    const all = this.#points;
    const presentMsOf = this.#spreader?.presence.byGroup();
    const exemplars = this.#chooseExemplars();
    for (const [set, point] of this.#pointOfSet.entries())
      all.counts[point]! += this.#profiles.profilesIn(set);
    if (this.#spreader) for (let point = 0; point < all.count; point++) this.#groups.add(all.groupOf(point));
    const pointsOf = all.byGroup(this.#labelSets.count);
    const groups = this.#reportedGroups();
    if (all.hasWidePoints) all.checkSize(groups, pointsOf, limit);
    for (const group of groups) {
      const points = pointsOf(group);
      const chosen = points
        .filter((point) => exemplars.has(point))
        .map((point) => [exemplars.get(point)!, all.bucketOf(point)] as const);
      yield {
        labels: this.#labelSets.labelsOf(group),
        ...all.runsOf(points),
        ...(presentMsOf && { presentMs: presentMsOf(group) }),
        exemplars: this.#candidates?.exemplars(chosen) ?? [],
      };
    }
  }

  #reportedGroups(): Iterable<number> {
    const { maxSeries } = this.#query;
    if (maxSeries === 0 || this.#groups.size <= maxSeries) return this.#groups;
    const totals = new Float64Array(this.#labelSets.count);
    for (let point = 0; point < this.#points.count; point++)
      totals[this.#points.groupOf(point)]! += this.#points.sums[point]! * this.#points.widthOf(point);
    return largestSeries(
      Uint32Array.from(this.#groups),
      { totals, labelsOf: (group) => this.#labelSets.labelsOf(group) },
      maxSeries,
    );
  }

  /** Returns the largest observation (the total of a profile or span) of each point. */
  #chooseExemplars(): Map<number, number> {
    const best = new Map<number, number>();
    const candidates = this.#candidates;
    if (!candidates) return best;
    for (const candidate of candidates.values.keys()) {
      const group = this.#labelSets.numberOf(candidates.labelsOf(candidates.groupOf(candidate)));
      const point = this.#points.atTime(group, candidates.timeMsOf(candidate));
      best.set(point, candidates.better(best.get(point) ?? candidate, candidate));
    }
    return best;
  }
}
