/*
 * A profile of a gauge, such as the live heap, describes one moment. It stands for the time until
 * its sender's next profile is due, which we call its hold. Weighting values by their holds makes
 * a chart independent of its step, of the upload interval and of the number of workers.
 *
 * Sample labels split the profiles of one sender into several series, some of which appear only
 * now and then. So holds are measured for each source: the series that have profiles in common.
 */
import { grown } from "@hearth/columns";
import { finish, mix, PairInterner, SlotTable } from "@hearth/symbols";
import { DEFAULT_INTERVAL_MS, dueTimes, MIN_INTERVAL_MS } from "./cadence.ts";
import type { RowColumns } from "./profile-columns.ts";
import { profilesInRow, SharedProfiles } from "./profile-counter.ts";

/** Tells what time the profiles of a source stand for. A sum of profiles counts as one here. */
export interface SourceHolds {
  /** The source's rows, each numbered in the order in which it was added. */
  readonly rows: Uint32Array;
  /** The profile of each of `rows`, or undefined if row `i` is profile `i`. */
  readonly profileOf: Uint32Array | undefined;
  /** Profile `i` stands for the time `[startsMs[i], endsMs[i])`. Profiles are sorted by time. */
  readonly startsMs: Float64Array;
  readonly endsMs: Float64Array;
  /** The length of that time. For a sum, it is the mean hold of the original profiles instead. */
  readonly holdsMs: Float64Array;
}

/** Rows of one series that were added one after another. */
interface Run {
  readonly series: number;
  readonly start: number;
  readonly end: number;
}

const MAX_DURATION_MS = 2 ** 31 - 1;

/** Returns the mean duration of the profiles in a row, in whole milliseconds. */
export function meanDurationMs(rows: RowColumns, row: number): number {
  const durationMs = rows.durationNanos[row]! / (1e6 * profilesInRow(rows, row));
  return durationMs < MAX_DURATION_MS ? (durationMs + 0.5) | 0 : MAX_DURATION_MS;
}

/** Collects rows of one profile type, in any order, and then measures their holds. */
export class Holds {
  readonly #runs: Run[] = [];
  #count = 0;
  #timesMs = new Float64Array(0);
  /** The mean duration that the profiles of a row state. */
  #durationsMs = new Uint32Array(0);
  /** Most rows are not sums, so these two arrays only reach as far as the last one that is. */
  #resolutionsMs = new Uint32Array(0);
  #profileCounts = new Uint32Array(0);
  /** A hash of the profile ID. Together with the time, it identifies a profile well enough. */
  #marks = new Int32Array(0);

  get count(): number {
    return this.#count;
  }

  /** Returns the number of original profiles in the sum that a row belongs to, or 1. */
  profilesAt(row: number): number {
    return (row < this.#profileCounts.length && this.#profileCounts[row]) || 1;
  }

  /**
   * @param seriesOf - turns a series of `rows` into a small number that all datasets share.
   * @param resolutionMs - the interval that the rows were summed over, or 0.
   */
  add(rows: RowColumns, selected: Uint32Array, seriesOf: (series: number) => number, resolutionMs = 0): void {
    const first = this.#count;
    this.#count += selected.length;
    this.#grow();
    const { profileId, timeMs, series, summed } = rows;
    const ids = new DataView(profileId.buffer, profileId.byteOffset, profileId.length);
    const [timesMs, durationsMs, marks] = [this.#timesMs, this.#durationsMs, this.#marks];
    for (let i = 0; i < selected.length;) {
      const [own, start] = [series[selected[i]!]!, first + i];
      for (; i < selected.length && series[selected[i]!] === own; i++) {
        const row = selected[i]!;
        timesMs[first + i] = timeMs[row]!;
        durationsMs[first + i] = meanDurationMs(rows, row);
        marks[first + i] = finish(mix(resolutionMs > 0 ? 0 : timeMs[row]! | 0, ids.getInt32(16 * row + 12)));
      }
      this.#runs.push({ series: seriesOf(own), start, end: first + i });
    }
    if (!summed && resolutionMs === 0) return;
    this.#resolutionsMs = grown(this.#resolutionsMs, this.#count).fill(resolutionMs, first, this.#count);
    this.#profileCounts = grown(this.#profileCounts, this.#count);
    if (summed)
      this.#profileCounts.set(
        selected.map((row) => summed.setProfiles[row]!),
        first,
      );
  }

  /** A source with too few profiles, such as a new pod, is given the usual hold of the others. */
  *sources(): Generator<SourceHolds> {
    const measuredMs: number[] = [];
    const unmeasured: Run[][] = [];
    for (const runs of this.#runsBySource()) {
      const source = this.#measure(runs, undefined);
      if (source) {
        measuredMs.push(source.holdsMs.at(-1)!);
        yield source;
      } else unmeasured.push(runs);
    }
    const usualMs = measuredMs.sort((a, b) => a - b)[measuredMs.length >> 1] ?? DEFAULT_INTERVAL_MS;
    for (const runs of unmeasured) yield this.#measure(runs, usualMs)!;
  }

  /** Returns the hold of each row, in the order in which the rows were added. */
  byRow(): Float64Array {
    const byRow = new Float64Array(this.#count);
    for (const { rows, profileOf, holdsMs } of this.sources())
      for (let i = 0; i < rows.length; i++) byRow[rows[i]!] = holdsMs[profileOf?.[i] ?? i]!;
    return byRow;
  }

  /** To save time, series are only linked through the profiles that some run starts with. */
  #runsBySource(): Iterable<Run[]> {
    const [runs, marks] = [this.#runs, this.#marks];
    const [table, shared] = [new SlotTable(1024), new SharedProfiles()];
    const firstRows: number[] = [];
    const find = (row: number): number => {
      let found = table.firstWith(marks[row]!);
      while (found >= 0 && this.#momentOf(firstRows[found]!) !== this.#momentOf(row))
        found = table.nextWith(marks[row]!);
      return found;
    };
    for (const { start } of runs) if (find(start) < 0) firstRows[table.add(marks[start]!)] = start;
    for (const { series, start, end } of runs) {
      for (let row = start; row < end; row++) {
        const profile = find(row);
        if (profile >= 0) shared.link(series, profile);
      }
    }
    return Map.groupBy(runs, ({ series }) => shared.rootOf(series)).values();
  }

  #measure(runs: readonly Run[], usualMs: number | undefined): SourceHolds | undefined {
    const rows = new Uint32Array(runs.reduce((count, { start, end }) => count + end - start, 0));
    let at = 0;
    for (const { start, end } of runs) for (let row = start; row < end; row++) rows[at++] = row;
    const isSplit = runs.some(({ series }) => series !== runs[0]!.series);
    const { heads, profileOf } = isSplit ? this.#profilesOf(rows) : { heads: this.#sortByTime(rows) };
    const both = new Float64Array(2 * heads.length);
    const [startsMs, holdsMs] = [both.subarray(0, heads.length), both.subarray(heads.length)];
    const summedCount = this.#gather(heads, startsMs, holdsMs);
    const unsummed = (column: Float64Array): Float64Array =>
      summedCount === 0 ? column : column.filter((_, i) => this.#resolutionAt(heads[i]!) === 0);
    let dueMs = dueTimes(unsummed(startsMs), unsummed(holdsMs));
    if (!dueMs && usualMs === undefined && summedCount < heads.length) return undefined;
    dueMs ??= unsummed(startsMs).map((startMs) => startMs + usualMs!);
    const endsMs = summedCount === 0 ? dueMs : new Float64Array(heads.length);
    const source = { rows, profileOf, startsMs, endsMs, holdsMs };
    for (let i = 0, next = 0; i < heads.length; i++) {
      if (summedCount > 0 && this.#resolutionAt(heads[i]!) > 0) this.#placeSum(source, i, heads[i]!);
      else holdsMs[i] = (endsMs[i] = dueMs[next++]!) - startsMs[i]!;
    }
    return source;
  }

  /** Copies the times and durations of some rows, and returns how many of them are sums. */
  #gather(rows: Uint32Array, timesMs: Float64Array, durationsMs: Float64Array): number {
    let summedCount = 0;
    for (let i = 0; i < rows.length; i++) {
      timesMs[i] = this.#timesMs[rows[i]!]!;
      durationsMs[i] = this.#durationsMs[rows[i]!]!;
      if (this.#resolutionAt(rows[i]!) > 0) summedCount++;
    }
    return summedCount;
  }

  /**
   * A sum has the time of its last profile, and its duration is the sum of the holds. Counting back
   * from there shows when its first profile was taken.
   */
  #placeSum({ startsMs, endsMs, holdsMs }: SourceHolds, i: number, row: number): void {
    const [lastMs, holdMs, count] = [startsMs[i]!, holdsMs[i]!, this.profilesAt(row)];
    const [fromMs, previousMs] = [this.#momentOf(row), endsMs[i - 1] ?? -Infinity];
    if (holdMs >= MIN_INTERVAL_MS) {
      const firstMs = lastMs - holdMs * Math.min(count - 1, Math.floor((lastMs - fromMs) / holdMs));
      const continues = previousMs <= lastMs && Math.abs(firstMs - previousMs) < 1.5 * holdMs;
      startsMs[i] = continues ? previousMs : firstMs;
      endsMs[i] = lastMs + holdMs;
      return;
    }
    // Older sums have no holds, so we assume one process that ran for the whole interval.
    const untilMs = fromMs + this.#resolutionAt(row);
    startsMs[i] = Math.min(lastMs, Math.max(fromMs, previousMs));
    endsMs[i] = (startsMs[i + 1] ?? untilMs) < untilMs ? lastMs + 1 : untilMs;
    holdsMs[i] = (endsMs[i] - startsMs[i]) / count;
  }

  /** Returns the latest row of each profile, sorted by time, and the profile of each row. */
  #profilesOf(rows: Uint32Array): { heads: Uint32Array; profileOf?: Uint32Array } {
    const profiles = new PairInterner();
    const numberOf = (row: number): number =>
      profiles.intern(this.#marks[row]! >>> 0, this.#momentOf(row) >>> 0);
    const numbers = rows.map(numberOf);
    const latest: number[] = [];
    for (let i = 0; i < rows.length; i++) {
      const known = latest[numbers[i]!];
      if (known === undefined || this.#timesMs[known]! < this.#timesMs[rows[i]!]!)
        latest[numbers[i]!] = rows[i]!;
    }
    const heads = this.#sortByTime(Uint32Array.from(latest));
    const positions = new Uint32Array(heads.length);
    for (let i = 0; i < heads.length; i++) positions[numberOf(heads[i]!)] = i;
    return { heads, profileOf: numbers.map((number) => positions[number]!) };
  }

  #sortByTime(rows: Uint32Array): Uint32Array {
    const timesMs = this.#timesMs;
    for (let i = 1; i < rows.length; i++)
      if (timesMs[rows[i]!]! < timesMs[rows[i - 1]!]!) return rows.sort((a, b) => timesMs[a]! - timesMs[b]!);
    return rows;
  }

  /** Returns a time that all rows of a profile share. For a sum, it is its interval's start. */
  #momentOf(row: number): number {
    const resolutionMs = this.#resolutionAt(row);
    return this.#timesMs[row]! - (resolutionMs && this.#timesMs[row]! % resolutionMs);
  }

  #resolutionAt(row: number): number {
    return row < this.#resolutionsMs.length ? this.#resolutionsMs[row]! : 0;
  }

  #grow(): void {
    this.#timesMs = grown(this.#timesMs, this.#count);
    this.#durationsMs = grown(this.#durationsMs, this.#count);
    this.#marks = grown(this.#marks, this.#count);
  }
}
