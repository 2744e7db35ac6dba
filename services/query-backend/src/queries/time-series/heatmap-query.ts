import { ResourceExhaustedError } from "@hearth/errors";
import type { HeatmapQuery, LeafReport, TimeSeries } from "../../leaf/leaf-request.ts";
import { Observations } from "./observations.ts";
import { timeBucket } from "./points.ts";
import type { Accumulator } from "../../leaf/sum/accumulator.ts";

export function heatmapAccumulator(query: HeatmapQuery): Accumulator {
  const observations = new Observations(query.kind, query.groupBy);
  return {
    needs: { rows: true, samples: query.kind === "span" },
    add({ index, rows, selected, samples }) {
      if (rows) observations.add({ index, rows, samples, includes: undefined }, selected);
      return 0;
    },
    report: () => heatmapReport(observations, query),
  };
}

/** The maximum number of cells per leaf. No screen could show more cells than this. */
const MAX_CELLS = 250_000;

interface Cell {
  count: number;
  /** The observation that serves as the cell's exemplar. */
  best: number;
}

/**
 * Answers one of the two rounds of a heatmap query. In the first round, the query has no row bounds
 * yet, and we report the range of the values. In the second round, we count the observations in
 * each cell.
 */
export function heatmapReport(observations: Observations, query: HeatmapQuery): LeafReport {
  if (query.lowerBounds.length === 0) {
    const { values } = observations;
    const min = values.reduce((a, b) => Math.min(a, b), Infinity);
    return { type: "valueRange", min, max: values.reduce((a, b) => Math.max(a, b), -Infinity) };
  }
  return { type: "timeSeries", series: seriesOf(cellsByGroup(observations, query), observations, query) };
}

function* seriesOf(
  groups: ReadonlyMap<number, Map<number, Cell>>,
  observations: Observations,
  query: HeatmapQuery,
): Generator<TimeSeries> {
  for (const [group, cells] of groups) {
    const ascending = [...cells].sort(([a], [b]) => a - b);
    const counts = ascending.map(([, { count }]) => count);
    const exemplars = query.exemplars
      ? ascending.map(([number, { best }]) => observations.exemplar(best, number))
      : [];
    const labels = observations.labelsOf(group);
    yield { labels, buckets: ascending.map(([number]) => number), sums: counts, counts, exemplars };
  }
}

function cellsByGroup(observations: Observations, query: HeatmapQuery): Map<number, Map<number, Cell>> {
  const { lowerBounds } = query;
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
    const number = timeBucket(observations.timeMsOf(observation), query) * lowerBounds.length + row;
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
