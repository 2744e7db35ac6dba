/*
 * A profile's effective duration is the time that it covers. If the profile states no duration, it
 * lasts until its sender's next profile is due.
 *
 * Sample labels split the profiles of one sender into several series, some of which appear only
 * now and then. So durations are inferred for each source: a group of series that have profiles in
 * common, and thus come from one sender.
 */
import { grown } from "@hearth/columns";
import { isGauge } from "@hearth/labels/known-types";
import { finish, mix, PairInterner, SlotTable } from "@hearth/symbols";
import { DEFAULT_INTERVAL_MS, dueTimes, hasCadence, MAX_EFFECTIVE_DURATION_MS } from "./cadence.ts";
import { meanDurationMs, type TypedRows } from "./intervals.ts";
import { SharedProfiles } from "./profile-counter.ts";

/** Rows of one series that were added one after another. */
interface Run {
  readonly type: string;
  readonly series: number;
  readonly start: number;
  readonly end: number;
}

/** Collects rows of one service from any number of datasets, and then infers their durations. */
export class DurationInferrer {
  readonly #runs: Run[] = [];
  readonly #seriesNumbers = new Map<bigint, number>();
  #count = 0;
  #timesMs = new Float64Array(0);
  /** A hash of the profile ID. Together with the time, it identifies a profile well enough. */
  #idHashes = new Int32Array(0);
  /** Each row's duration: at first the one that its profile states, and later the inferred one. */
  #durationsMs = new Uint32Array(0);

  /**
   * @param rowsWithoutDuration - the rows without a usable duration, from
   *   `Intervals.rowsWithoutDuration`.
   * @returns a function that gives the durations by row in milliseconds. They are 0 for all other
   *   rows, and for non-gauge profiles, such as CPU, that reveal no upload interval. Call it only
   *   after the last dataset has been added.
   */
  add(
    { rows, types, fingerprints }: TypedRows & { readonly fingerprints: ArrayLike<bigint> },
    rowsWithoutDuration: Uint32Array,
  ): () => Uint32Array {
    const first = this.#count;
    this.#count += rowsWithoutDuration.length;
    const timesMs = (this.#timesMs = grown(this.#timesMs, this.#count));
    const idHashes = (this.#idHashes = grown(this.#idHashes, this.#count));
    const durationsMs = (this.#durationsMs = grown(this.#durationsMs, this.#count));
    const { profileId, timeMs, series, count } = rows;
    const ids = new DataView(profileId.buffer, profileId.byteOffset, profileId.length);
    for (let i = 0; i < rowsWithoutDuration.length;) {
      const [own, start] = [series[rowsWithoutDuration[i]!]!, first + i];
      for (; i < rowsWithoutDuration.length && series[rowsWithoutDuration[i]!] === own; i++) {
        const row = rowsWithoutDuration[i]!;
        timesMs[first + i] = timeMs[row]!;
        durationsMs[first + i] = meanDurationMs(rows, row);
        idHashes[first + i] = finish(mix(timeMs[row]! | 0, ids.getInt32(16 * row + 12)));
      }
      this.#runs.push({
        type: types[own]!,
        series: this.#numberOf(fingerprints[own]!),
        start,
        end: first + i,
      });
    }
    return () => {
      for (const runs of Map.groupBy(this.#runs.splice(0), ({ type }) => type).values())
        this.#inferType(runs);
      const byRow = new Uint32Array(count);
      for (let i = 0; i < rowsWithoutDuration.length; i++)
        byRow[rowsWithoutDuration[i]!] = this.#durationsMs[first + i]!;
      return byRow;
    };
  }

  /**
   * For gauges, a source (series that share profiles) with too few snapshots, such as a new pod,
   * gets the median duration.
   */
  #inferType(runs: readonly Run[]): void {
    const isRate = !isGauge(runs[0]!.type);
    const found = this.#sourcesOf(runs).flatMap((source) => this.#inferSource(source, isRate) ?? []);
    if (isRate) return;
    // Each source is weighted by its number of profiles, so that the median hardly depends on the
    // time range that was read.
    let left = found.reduce((sum, { count }) => sum + count, 0) / 2;
    const usual = found.sort((a, b) => a.meanMs - b.meanMs).find(({ count }) => (left -= count) < 0);
    const usualMs = usual?.meanMs ?? DEFAULT_INTERVAL_MS;
    for (const { start, end } of runs)
      for (let row = start; row < end; row++) this.#durationsMs[row] ||= usualMs;
  }

  /**
   * Groups the runs by source. To save time, we look for shared profiles only among the first
   * profiles of the runs.
   */
  #sourcesOf(runs: readonly Run[]): Run[][] {
    const [timesMs, idHashes] = [this.#timesMs, this.#idHashes];
    const [table, shared] = [new SlotTable(1024), new SharedProfiles()];
    const firstRows: number[] = [];
    const find = (row: number): number => {
      let found = table.firstWith(idHashes[row]!);
      while (found >= 0 && timesMs[firstRows[found]!] !== timesMs[row])
        found = table.nextWith(idHashes[row]!);
      return found;
    };
    for (const { start } of runs) if (find(start) < 0) firstRows[table.add(idHashes[start]!)] = start;
    for (const { series, start, end } of runs) {
      for (let row = start; row < end; row++) {
        const profile = find(row);
        if (profile >= 0) shared.link(series, profile);
      }
    }
    return [...Map.groupBy(runs, ({ series }) => shared.rootOf(series)).values()];
  }

  /**
   * Sets the durations of a source's rows, and returns their mean and the number of profiles.
   * Returns undefined if the times reveal no upload interval.
   */
  #inferSource(runs: readonly Run[], isRate: boolean): Record<"meanMs" | "count", number> | undefined {
    const rows = new Uint32Array(runs.reduce((count, { start, end }) => count + end - start, 0));
    let at = 0;
    for (const { start, end } of runs) for (let row = start; row < end; row++) rows[at++] = row;
    this.#sortByTime(rows);
    const profiles = runs.some(({ series }) => series !== runs[0]!.series) && new PairInterner();
    const [profileOf, allTimesMs] = [new Uint32Array(rows.length), new Float64Array(rows.length)];
    for (let i = 0; i < rows.length; i++) {
      const timeMs = this.#timesMs[rows[i]!]!;
      profileOf[i] = profiles ? profiles.intern(this.#idHashes[rows[i]!]! >>> 0, timeMs >>> 0) : i;
      allTimesMs[profileOf[i]!] = timeMs;
    }
    const timesMs = profiles ? allTimesMs.subarray(0, profiles.count) : allTimesMs;
    const dueMs = isRate && !hasCadence(timesMs) ? undefined : dueTimes(timesMs);
    if (!dueMs) return undefined;
    for (let i = 0; i < rows.length; i++)
      this.#durationsMs[rows[i]!] = Math.min(
        MAX_EFFECTIVE_DURATION_MS,
        dueMs[profileOf[i]!]! - timesMs[profileOf[i]!]!,
      );
    const sumMs = rows.reduce((sum, row) => sum + this.#durationsMs[row]!, 0);
    return { meanMs: Math.round(sumMs / rows.length), count: timesMs.length };
  }

  #sortByTime(rows: Uint32Array): void {
    const timesMs = this.#timesMs;
    let i = 1;
    while (i < rows.length && timesMs[rows[i]!]! >= timesMs[rows[i - 1]!]!) i++;
    if (i < rows.length) rows.sort((a, b) => timesMs[a]! - timesMs[b]!);
  }

  #numberOf(fingerprint: bigint): number {
    let number = this.#seriesNumbers.get(fingerprint);
    if (number === undefined) this.#seriesNumbers.set(fingerprint, (number = this.#seriesNumbers.size));
    return number;
  }
}
