import {
  emptyTally,
  type LabeledUsage,
  spreadOverSteps,
  type Tally,
  type TimeGrid,
} from "@hearth/analysis/usage";
import { meanDurationMs, profilesInRow } from "@hearth/profile";
import { LabelSetTable } from "@hearth/labels/sets";
import type { UsageQuery } from "../../leaf/leaf-request.ts";
import { checkGroupCount, mainLabels, MAX_SUBGROUPS } from "../time-series/group-series.ts";
import { type ObservedDataset, valueAt } from "../time-series/observations.ts";

interface Group extends Tally {
  readonly grid: TimeGrid;
  readonly sums: number[];
  readonly counts: number[];
  /** The holds of all profiles, added up plainly and weighted by the totals. */
  heldMs: number;
  weightedHeldMs: number;
}

/** Measures sums of minutes. They already know their profiles and holds, so none has to be kept. */
export class MinuteUsage {
  readonly #query: UsageQuery;
  readonly #labelSets = new LabelSetTable();
  readonly #groups = new Map<number, Group>();
  readonly #subgroupCounts: number[] = [];

  constructor(query: UsageQuery) {
    this.#query = query;
  }

  add({ index, rows }: ObservedDataset, selected: Uint32Array): void {
    const labelsOf = this.#labelSets.numberer(index, this.#query.groupBy);
    const mainOf = this.#labelSets.numberer(index, mainLabels(this.#query.groupBy));
    const groups: Group[] = [];
    for (let i = 0; i < selected.length; i++) {
      const row = selected[i]!;
      const series = rows.series[row]!;
      const group = (groups[series] ??= this.#groupOf(labelsOf(series), mainOf(series)));
      const startMs = rows.firstTimeMs![row]!;
      const holdMs = meanDurationMs(rows, row);
      const total = valueAt(rows.total, row);
      const count = profilesInRow(rows, row);
      spreadOverSteps(group, { startMs, widthMs: rows.timeMs[row]! + holdMs - startMs, total, count });
      group.total += total;
      group.profileCount += count;
      group.firstMs = Math.min(group.firstMs, startMs);
      group.lastMs = Math.max(group.lastMs, rows.timeMs[row]!);
      group.heldMs += holdMs * count;
      group.weightedHeldMs += holdMs * total;
    }
  }

  report(): LabeledUsage[] {
    return Array.from(this.#groups, ([number, { grid: _grid, heldMs, weightedHeldMs, ...usage }]) => ({
      ...usage,
      labels: Object.fromEntries(this.#labelSets.labelsOf(number).map(({ name, value }) => [name, value])),
      intervalMs: Math.round(heldMs / usage.profileCount),
      ...(this.#query.measuresHolds && { unsummedIntervalMs: weightedHeldMs / usage.total || 0 }),
    }));
  }

  #groupOf(labels: number, main: number): Group {
    const known = this.#groups.get(labels);
    if (known) return known;
    const count = (this.#subgroupCounts[main] = (this.#subgroupCounts[main] ?? 0) + 1);
    if (count > MAX_SUBGROUPS && labels !== main) return this.#groupOf(main, main);
    checkGroupCount(this.#groups.size + 1, this.#query);
    const { grid } = this.#query;
    const zeros = Array<number>(grid.stepCount).fill(0);
    const group = { ...emptyTally(), grid, sums: zeros, counts: [...zeros], heldMs: 0, weightedHeldMs: 0 };
    this.#groups.set(labels, group);
    return group;
  }
}
