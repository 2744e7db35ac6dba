import { grown } from "@hearth/columns";
import type { SeriesIndex } from "@hearth/labels";
import type { RowColumns } from "@hearth/profile";
import { finish, mix, SlotTable } from "@hearth/symbols";
import type { DatasetMeta } from "./block-meta.ts";

/**
 * A row's key is ten 32-bit words: the time in milliseconds, the series fingerprint, the profile
 * ID, the rest of the time in nanoseconds, and the service's number.
 */
const KEY_WORDS = 10;
const [SERIES_WORD, ID_WORD, REST_WORD, SERVICE_WORD] = [2, 4, 8, 9];
/** We look for keys to forget only after at least this many have been added. */
const MIN_FORGOTTEN_ROWS = 4096;

/** How close in time the earlier and later datasets of the same service come to a dataset. */
interface Neighbors {
  readonly service: number;
  readonly earlierMaxMs: number;
  laterMinMs: number;
}

/**
 * Filters out profiles that were stored twice because a push was retried. Rows count as duplicates
 * if they have the same tenant, series fingerprint, timestamp and profile ID. A row is remembered
 * only while a later dataset could contain its duplicate, so memory doesn't grow with the time
 * range.
 */
export class DuplicateFilter {
  readonly #neighbors: Neighbors[] = [];
  /** For each service, the earliest time in the datasets that are still to come. */
  readonly #comingMs: number[] = [];
  readonly #key = new Int32Array(KEY_WORDS);
  #table = new SlotTable(256);
  #keys = new Int32Array(0);
  #forgetAtCount = MIN_FORGOTTEN_ROWS;

  /** @param datasets - all datasets, in the order in which they are filtered. */
  constructor(datasets: readonly DatasetMeta[]) {
    const services = new Map<string, number>();
    const maxMs: number[] = [];
    for (const dataset of datasets) {
      const key = `${dataset.tenant}/${dataset.service}`;
      const service = services.get(key) ?? services.size;
      services.set(key, service);
      const earlierMaxMs = maxMs[service] ?? -Infinity;
      this.#neighbors.push({ service, earlierMaxMs, laterMinMs: Infinity });
      maxMs[service] = Math.max(earlierMaxMs, dataset.maxTimeMs);
      this.#comingMs[service] = Infinity;
    }
    for (let i = datasets.length - 1; i >= 0; i--) {
      const own = this.#neighbors[i]!;
      own.laterMinMs = this.#comingMs[own.service]!;
      this.#comingMs[own.service] = Math.min(own.laterMinMs, datasets[i]!.minTimeMs);
    }
  }

  /** Returns the rows in `selected` that no dataset before the one at `position` had. */
  newRows(position: number, index: SeriesIndex, rows: RowColumns, selected: Uint32Array): Uint32Array {
    const { service, earlierMaxMs, laterMinMs } = this.#neighbors[position]!;
    if (this.#table.count >= this.#forgetAtCount) this.#forget();
    this.#comingMs[service] = laterMinMs;
    const key = this.#key;
    const view = new DataView(key.buffer);
    key[SERVICE_WORD] = service;
    let series = -1;
    const kept = new Uint32Array(selected.length);
    let count = 0;
    for (let i = 0; i < selected.length; i++) {
      const row = (kept[count++] = selected[i]!);
      const timeMs = rows.timeMs[row]!;
      if (timeMs > earlierMaxMs && timeMs < laterMinMs) continue;
      // Rows are sorted by series, and a `bigint` is too slow to convert for each row.
      if (rows.series[row] !== series)
        view.setBigUint64(4 * SERIES_WORD, index.fingerprints[(series = rows.series[row]!)]!);
      view.setFloat64(0, timeMs);
      for (let at = 0; at < 16; at++) view.setUint8(4 * ID_WORD + at, rows.profileId[16 * row + at]!);
      key[REST_WORD] = rows.timeRestNanos[row]!;
      if (!this.#isNew(key, timeMs >= laterMinMs)) count--;
    }
    return kept.subarray(0, count);
  }

  #isNew(key: Int32Array, remembers: boolean): boolean {
    let hash = 0;
    for (let i = 0; i < KEY_WORDS; i++) hash = mix(hash, key[i]!);
    hash = finish(hash);
    for (let id = this.#table.firstWith(hash); id >= 0; id = this.#table.nextWith(hash))
      if (key.every((word, i) => word === this.#keys[id * KEY_WORDS + i])) return false;
    if (!remembers) return true;
    const at = this.#table.add(hash) * KEY_WORDS;
    this.#keys = grown(this.#keys, at + KEY_WORDS);
    this.#keys.set(key, at);
    return true;
  }

  #forget(): void {
    const keys = this.#keys.slice(0, this.#table.count * KEY_WORDS);
    const view = new DataView(keys.buffer);
    this.#table = new SlotTable(256);
    for (let at = 0; at < keys.length; at += KEY_WORDS) {
      const mayHaveDuplicate = view.getFloat64(4 * at) >= this.#comingMs[keys[at + SERVICE_WORD]!]!;
      if (mayHaveDuplicate) this.#isNew(keys.subarray(at, at + KEY_WORDS), true);
    }
    this.#forgetAtCount = 2 * this.#table.count + MIN_FORGOTTEN_ROWS;
  }
}
