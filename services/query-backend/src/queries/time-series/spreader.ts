/*
 * If each profile counted in the step of its timestamp, uploads every 15 seconds would put one or
 * two profiles into each step of 20 seconds, and a steady program would zigzag. So we divide every
 * profile among the steps of the time that it stands for. See `docs/concepts/charts.md`.
 */
import { grown } from "@hearth/columns";
import { InvalidArgumentError } from "@hearth/errors";
import { Holds, meanDurationMs, type RowColumns, type SourceHolds } from "@hearth/profile";
import { allowance } from "@hearth/runtime";
import type { Spread, TimeSeries, TimeSeriesQuery } from "../../leaf/leaf-request.ts";
import type { Needs } from "../../leaf/selection.ts";
import { type ObservedDataset, rowValue } from "./observations.ts";
import type { Points } from "./points.ts";

/** With a tiny step, a few profiles could make any number of points. Each takes about 50 bytes. */
const MAX_POINTS = allowance(2 ** 23);

/** Spreads rows over points. Rows that need their holds wait until the whole leaf has been read. */
export class Spreader {
  readonly #query: TimeSeriesQuery;
  readonly #spread: Spread;
  readonly #points: Points;
  readonly #holds = new Holds();
  readonly #seriesNumbers = new Map<bigint, number>();
  /** These three have the group, the value and the function sums of each row in `#holds`. */
  #groups = new Uint32Array(0);
  #values = new Float64Array(0);
  #functionSums = new Float64Array(0);
  readonly #presentMs = new Map<number, number[][]>();
  readonly #functionTotals = new Map<number, number[]>();
  /**
   * A series goes from step to step, and the next series of its group takes the same way. So we
   * remember the latest point with its time, and for each point the one after it, plus 1.
   */
  readonly #latest = { point: 0, group: -1, startMs: NaN, endMs: NaN };
  #nextPoints = new Uint32Array(0);
  /** The row that is being spread. Over its whole time, it adds `weight` times its values. */
  readonly #row = { group: 0, position: 0, startMs: NaN, endMs: NaN, value: NaN, count: 0, weight: NaN };

  constructor(query: TimeSeriesQuery, spread: Spread, points: Points) {
    this.#query = query;
    this.#spread = spread;
    this.#points = points;
  }

  /** Returns the rows whose own time is reported. Only those can be exemplars. */
  rowsWithin({ timeMs }: RowColumns, selected: Uint32Array): Uint32Array {
    return selected.filter((row) => this.#isWithin(timeMs[row]!));
  }

  add(
    dataset: ObservedDataset,
    selected: Uint32Array,
    groupOf: (series: number) => number,
    functionSums: Float64Array | undefined,
  ): void {
    const { index, rows, resolutionMs = 0 } = dataset;
    const { kind } = this.#spread;
    const current = this.#row;
    // A step of Pyroscope's API includes its last millisecond. Without this shift, a profile that
    // starts exactly there would leave a sliver in that step.
    const shiftMs = kind === "statedRate" ? 1 : 0;
    let [series, waitingCount] = [-1, 0];
    // All rows of a gauge wait, so its list is the same as `selected`.
    const waiting = kind === "rate" ? new Uint32Array(selected.length) : selected;
    current.weight = 1;
    for (let position = 0; position < selected.length; position++) {
      const row = selected[position]!;
      if (rows.series[row] !== series) current.group = groupOf((series = rows.series[row]!));
      current.value = rowValue(dataset, row);
      current.position = position;
      const timeMs = rows.timeMs[row]!;
      if (functionSums && this.#isWithin(timeMs)) this.#addToTotals(functionSums);
      const widthMs = kind === "gauge" ? 0 : statedWidthMs(rows, row, resolutionMs);
      if (widthMs > 0 || kind === "statedRate") {
        current.startMs = widthMs > 0 ? statedStartMs(rows, row, widthMs, resolutionMs) + shiftMs : timeMs;
        current.endMs = current.startMs + (widthMs || 1);
        this.#spreadRow(functionSums);
      } else {
        if (waitingCount === 0) this.#reserve(this.#holds.count + selected.length);
        this.#keepRow(this.#holds.count + waitingCount, functionSums);
        waiting[waitingCount++] = row;
      }
    }
    if (waitingCount === 0) return;
    const numberOf = (own: number): number => this.#numberOf(index.fingerprints[own]!);
    this.#holds.add(rows, waiting.subarray(0, waitingCount), numberOf, resolutionMs);
  }

  /** Spreads the rows that have been waiting. */
  finish(): void {
    for (const source of this.#holds.sources()) this.#spreadSource(source);
  }

  reportOf(group: number): Pick<TimeSeries, "presentMs" | "functionTotals"> {
    return {
      presentMs: this.#presentMs.get(group)?.flat() ?? [],
      functionTotals: this.#functionTotals.get(group) ?? [],
    };
  }

  #spreadSource(source: SourceHolds): void {
    const { rows, profileOf, startsMs, endsMs, holdsMs } = source;
    const isGauge = this.#spread.kind === "gauge";
    const current = this.#row;
    const functionSums = this.#points.functionCount > 0 ? this.#functionSums : undefined;
    const presentMs = isGauge ? presentTimes(source) : [];
    // A profile with sample labels has several rows, and must count once in each group.
    const countedIn = profileOf && new Int32Array(startsMs.length).fill(-1);
    const order = profileOf && this.#orderByGroup(rows);
    current.group = -1;
    for (let at = 0; at < rows.length; at++) {
      const i = order ? order[at]! : at;
      const row = (current.position = rows[i]!);
      const profile = profileOf ? profileOf[i]! : i;
      if (this.#groups[row] !== current.group)
        this.#notePresence((current.group = this.#groups[row]!), presentMs);
      current.value = this.#values[row]!;
      current.weight = isGauge ? holdsMs[profile]! : 1;
      current.count = isGauge && countedIn?.[profile] !== current.group ? this.#holds.profilesAt(row) : 0;
      current.startMs = startsMs[profile]!;
      current.endMs = endsMs[profile]!;
      const isSpread = this.#spreadRow(functionSums);
      if (countedIn && isSpread) countedIn[profile] = current.group;
    }
  }

  /** Divides `#row` among the points of its time. Returns false if the row is left out. */
  #spreadRow(functionSums: Float64Array | undefined): boolean {
    const { group, position, startMs, endMs, value, count, weight } = this.#row;
    if (value === 0 && !this.#query.selector) return false;
    const points = this.#points;
    const latest = this.#latest;
    const untilMs = Math.min(endMs, this.#spread.endMs);
    for (let fromMs = Math.max(startMs, this.#spread.startMs); fromMs < untilMs; fromMs = latest.endMs) {
      if (group !== latest.group || fromMs < latest.startMs || fromMs > latest.endMs)
        this.#moveTo(group, fromMs);
      else if (fromMs === latest.endMs) this.#moveOn();
      const factor = (weight * (Math.min(untilMs, latest.endMs) - fromMs)) / (endMs - startMs);
      points.sums[latest.point]! += factor * value;
      points.counts[latest.point]! += factor * count;
      if (functionSums) points.addFunctions(latest.point, functionSums, position, factor);
    }
    return true;
  }

  #moveOn(): void {
    const latest = this.#latest;
    const { point } = latest;
    if (this.#nextPoints[point] === 0) {
      this.#moveTo(latest.group, latest.endMs);
      this.#nextPoints[point] = latest.point + 1;
    } else {
      latest.point = this.#nextPoints[point]! - 1;
      latest.startMs = latest.endMs;
      latest.endMs += this.#query.stepMs;
    }
  }

  #moveTo(group: number, timeMs: number): void {
    const { originMs, stepMs } = this.#query;
    const latest = this.#latest;
    latest.group = group;
    latest.point = this.#points.atTime(group, timeMs);
    // With an origin near 2^53, rounding could otherwise keep the caller's loop from advancing.
    latest.endMs = Math.max(timeMs, originMs + this.#points.bucketOf(latest.point) * stepMs) + 1;
    latest.startMs = latest.endMs - stepMs;
    if (latest.point === this.#nextPoints.length)
      this.#nextPoints = grown(this.#nextPoints, latest.point + 1);
    if (latest.point < MAX_POINTS) return;
    throw new InvalidArgumentError(
      `the time series have too many points: limit=${MAX_POINTS}; use a larger step, or group by fewer labels`,
    );
  }

  #reserve(rowCount: number): void {
    this.#groups = grown(this.#groups, rowCount);
    this.#values = grown(this.#values, rowCount);
    this.#functionSums = grown(this.#functionSums, rowCount * this.#points.functionCount);
  }

  #keepRow(at: number, functionSums: Float64Array | undefined): void {
    const { group, value, position } = this.#row;
    const count = this.#points.functionCount;
    this.#groups[at] = group;
    this.#values[at] = value;
    for (let i = 0; i < count; i++) this.#functionSums[at * count + i] = functionSums![position * count + i]!;
  }

  #addToTotals(functionSums: Float64Array): void {
    const { group, position } = this.#row;
    const count = this.#points.functionCount;
    let totals = this.#functionTotals.get(group);
    if (!totals) this.#functionTotals.set(group, (totals = Array<number>(count).fill(0)));
    for (let i = 0; i < count; i++) totals[i]! += functionSums[position * count + i]!;
  }

  /** Returns the positions in `rows` by group, or undefined if there is only one group. */
  #orderByGroup(rows: Uint32Array): Uint32Array | undefined {
    const groups = rows.map((row) => this.#groups[row]!);
    if (groups.every((group) => group === groups[0])) return undefined;
    return groups.map((_, i) => i).sort((a, b) => groups[a]! - groups[b]! || a - b);
  }

  #notePresence(group: number, presentMs: number[]): void {
    const known = this.#presentMs.get(group);
    if (known) known.push(presentMs);
    else this.#presentMs.set(group, [presentMs]);
  }

  #numberOf(fingerprint: bigint): number {
    let number = this.#seriesNumbers.get(fingerprint);
    if (number === undefined) this.#seriesNumbers.set(fingerprint, (number = this.#seriesNumbers.size));
    return number;
  }

  #isWithin(timeMs: number): boolean {
    return timeMs >= this.#spread.startMs && timeMs < this.#spread.endMs;
  }
}

/** Returns a filter that drops the rows of a rate whose stated time is outside the spread. */
export function rowsInReach({ kind, startMs, endMs }: Spread): Needs["chooseRows"] {
  if (kind === "gauge") return undefined;
  return (rows, selected, resolutionMs) =>
    selected.filter((row) => {
      const widthMs = statedWidthMs(rows, row, resolutionMs);
      const fromMs = statedStartMs(rows, row, widthMs, resolutionMs);
      return widthMs === 0 || (fromMs < endMs && fromMs + widthMs >= startMs);
    });
}

/** Returns the length of the time that a row of a rate covers, or 0 if that is unknown. */
function statedWidthMs(rows: RowColumns, row: number, resolutionMs: number): number {
  if (rows.firstTimeMs) return rows.timeMs[row]! + meanDurationMs(rows, row) - rows.firstTimeMs[row]!;
  // The distributor sums profiles that were recorded side by side, so we take the mean duration.
  return Math.max(resolutionMs, meanDurationMs(rows, row));
}

function statedStartMs(rows: RowColumns, row: number, widthMs: number, resolutionMs: number): number {
  if (rows.firstTimeMs) return rows.firstTimeMs[row]!;
  const timeMs = rows.timeMs[row]!;
  return resolutionMs > 0 && widthMs === resolutionMs ? timeMs - (timeMs % resolutionMs) : timeMs;
}

/** Joins the holds of a source where they touch, and returns pairs of start and end. */
function presentTimes({ startsMs, endsMs }: SourceHolds): number[] {
  const pairs: number[] = [];
  let [startMs, endMs] = [startsMs[0]!, endsMs[0]!];
  for (let i = 1; i < startsMs.length; i++) {
    if (startsMs[i]! > endMs) {
      pairs.push(startMs, endMs);
      startMs = startsMs[i]!;
    }
    startMs = Math.min(startMs, startsMs[i]!);
    endMs = Math.max(endMs, endsMs[i]!);
  }
  return [...pairs, startMs, endMs];
}
