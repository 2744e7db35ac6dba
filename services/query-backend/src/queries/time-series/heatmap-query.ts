import { ResourceExhaustedError } from "@hearth/errors";
import type { HeatmapQuery } from "@hearth/proto/hearth/query/v1";
import type { ResponseLimit } from "@hearth/runtime";
import { Observations } from "./observations.ts";
import { encodeTimeSeries, stepsOf, type StreamedSeries, timeBucket } from "./points.ts";
import type { Accumulator, LeafReport } from "../../leaf/sum/accumulator.ts";

export function heatmapAccumulator(query: HeatmapQuery): Accumulator {
  const observations = new Observations(query.spans ? "span" : "profile", query.groupBy);
  return {
    needs: { rows: true, samples: query.spans },
    add({ index, rows, selected, samples }) {
      if (rows) observations.add({ index, rows, samples, includes: undefined }, selected);
      return 0;
    },
    report: (limit) => heatmapReport(observations, query, limit),
  };
}

/** The maximum number of cells per leaf (a backend's share of a query). No screen shows more. */
const MAX_CELLS = 250_000;

interface Cell {
  count: number;
  /** The observation (the total of one profile or span) that serves as the cell's exemplar. */
  best: number;
}

/**
 * Handles one of the two rounds of a heatmap query. In the first round, the query has no row bounds
 * yet, and we report the range of the values. In the second round, we count the observations in
 * each cell.
 */
function heatmapReport(observations: Observations, query: HeatmapQuery, limit: ResponseLimit): LeafReport {
  if (query.lowerBounds.length === 0) {
    const { values } = observations;
    const min = values.reduce((a, b) => Math.min(a, b), Infinity);
    return { case: "valueRange", value: { min, max: values.reduce((a, b) => Math.max(a, b), -Infinity) } };
  }
  const series = seriesOf(cellsByGroup(observations, query), observations, query);
  return { case: "timeSeries", value: encodeTimeSeries(series, limit) };
}

function* seriesOf(
  groups: ReadonlyMap<number, Map<number, Cell>>,
  observations: Observations,
  query: HeatmapQuery,
): Generator<StreamedSeries> {
  for (const [group, cells] of groups) {
    const ascending = [...cells].sort(([a], [b]) => a - b);
    const counts = ascending.map(([, { count }]) => count);
    const exemplars = query.exemplars
      ? observations.exemplars(ascending.map(([number, { best }]) => [best, number]))
      : [];
    const labels = observations.labelsOf(group);
    yield { labels, buckets: ascending.map(([number]) => number), sums: counts, counts, exemplars };
  }
}

function cellsByGroup(observations: Observations, query: HeatmapQuery): Map<number, Map<number, Cell>> {
  const { lowerBounds } = query;
  const steps = stepsOf(query);
  const groups = new Map<number, Map<number, Cell>>();
  let cellCount = 0;
  for (const [observation, value] of observations.values.entries()) {
    const group = observations.groupOf(observation);
    let cells = groups.get(group);
    if (!cells) groups.set(group, (cells = new Map()));
    // A profile that arrived between the two rounds may be below the lowest bound.
    const row = Math.max(
      0,
      lowerBounds.findLastIndex((bound) => bound <= value),
    );
    const number = timeBucket(observations.timeMsOf(observation), steps) * lowerBounds.length + row;
    const cell = cells.get(number);
    if (cell) {
      cell.count++;
      if (query.exemplars) cell.best = observations.better(cell.best, observation);
    } else if (++cellCount <= MAX_CELLS) cells.set(number, { count: 1, best: observation });
    else {
      throw new ResourceExhaustedError(
        `the heatmap has too many cells: limit=${MAX_CELLS}; use a larger step or group by fewer labels`,
      );
    }
  }
  return groups;
}
