import { addTally, emptyTally, type LabelTally, measureUsage, tallyOf } from "@hearth/usage";
import { PROFILE_TYPE_LABEL } from "@hearth/block";
import { InvalidArgumentError } from "@hearth/errors";
import { WORD } from "@hearth/exact-integers";
import { checkLabelListSize, labelListEntrySize } from "@hearth/labels";
import type { RowColumns } from "@hearth/profile";
import { labelsOf, type SeriesIndex } from "@hearth/series-index";
import { groupSeries } from "./group-series.ts";
import type { LabelSet, UsageQuery, UsageReport } from "./leaf-request.ts";

interface Series {
  readonly labels: LabelSet;
  readonly durationMs: number;
  readonly timesMs: number[];
  readonly totals: number[];
}

/** The limit on the number of steps in all groups together. A step takes 16 bytes. */
const MAX_REPORTED_STEPS = 4_000_000;

/** Collects the times and totals of each series' profiles. No samples are read. */
export class UsageSum {
  readonly #query: UsageQuery;
  readonly #series = new Map<bigint, Series>();

  constructor(query: UsageQuery) {
    this.#query = query;
  }

  add(index: SeriesIndex, rows: RowColumns, selected: Uint32Array): void {
    const { low, high } = rows.total;
    const known: (Series | undefined)[] = [];
    for (const row of selected) {
      const position = rows.series[row]!;
      const series = (known[position] ??= this.#seriesAt(index, position, rows.durationNanos[row]! / 1e6));
      series.timesMs.push(rows.timeMs[row]!);
      series.totals.push(low[row]! + (high ? high[row]! * WORD : 0));
    }
  }

  report(): UsageReport {
    const { grid, groupBy } = this.#query;
    const byGroup = groupSeries([...this.#series.values()], groupBy);
    if (byGroup.size * grid.stepCount > MAX_REPORTED_STEPS) {
      throw new InvalidArgumentError(
        `too many combinations of ${groupBy.join(", ")}: count=${byGroup.size} ` +
          `limit=${Math.floor(MAX_REPORTED_STEPS / grid.stepCount)}; narrow the label selector`,
      );
    }
    const groups = Array.from(byGroup, ([key, series]) => ({
      labels: JSON.parse(key) as Record<string, string>,
      ...measureUsage(series, grid, series[0]!.durationMs),
    }));
    return { groups, tallies: this.#tallies() };
  }

  #seriesAt(index: SeriesIndex, position: number, durationMs: number): Series {
    const fingerprint = index.fingerprints[position]!;
    let series = this.#series.get(fingerprint);
    if (!series) {
      const { groupBy, talliedType } = this.#query;
      const labels = labelsOf(index, position, talliedType === "" ? groupBy : undefined);
      this.#series.set(fingerprint, (series = { labels, durationMs, timesMs: [], totals: [] }));
    }
    return series;
  }

  #tallies(): LabelTally[] {
    const { talliedType } = this.#query;
    const tallies = new Map<string, LabelTally>();
    let size = 0;
    for (const series of this.#series.values()) {
      if (!series.labels.some(({ name, value }) => name === PROFILE_TYPE_LABEL && value === talliedType))
        continue;
      const part = tallyOf(series);
      for (const { name, value } of series.labels) {
        if (name.startsWith("__")) continue;
        const key = `${name.length} ${name}${value}`;
        let tally = tallies.get(key);
        if (!tally) {
          checkLabelListSize((size += labelListEntrySize(value)));
          tallies.set(key, (tally = { name, value, ...emptyTally() }));
        }
        addTally(tally, part);
      }
    }
    return [...tallies.values()];
  }
}
