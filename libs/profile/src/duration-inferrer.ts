import { isGauge } from "@hearth/labels/known-types";
import { statedDurationMs, type TypedRows } from "./intervals.ts";
import { isOneProcess, senderOfHash } from "./sender.ts";
import { Uploads } from "./uploads.ts";

/** The rows of a dataset. Where they name no sender, the fingerprint of their series stands in. */
export interface SentRows extends TypedRows {
  readonly fingerprints: ArrayLike<bigint>;
}

/**
 * Infers the durations of one service's rows from the uploads of their senders. A sender's uploads
 * may lie in several datasets and series, so first add all that are within `NEIGHBOR_MS` of the rows
 * in question, whichever of them a query selects.
 */
export class DurationInferrer {
  readonly #byTypeAndSender = new Map<string, Map<number, Uploads>>();

  /** @param toInfer - rows from `Intervals.rowsToInfer`. */
  add(dataset: SentRows, toInfer: Uint32Array): this {
    this.#forEach(dataset, toInfer, (uploads, row, idHash) =>
      uploads.add(dataset.rows.timeMs[row]!, idHash, statedDurationMs(dataset.rows, row)),
    );
    return this;
  }

  /**
   * @param toInfer - rows from `Intervals.rowsToInfer`.
   * @param durationsMs - receives the result. Its other entries stay as they are.
   * @returns the durations by row in milliseconds. A rate with 0 counts at its timestamp.
   */
  infer(
    dataset: SentRows,
    toInfer: Uint32Array,
    durationsMs = new Uint32Array(dataset.rows.count),
  ): Uint32Array {
    this.#forEach(dataset, toInfer, (uploads, row, idHash) => {
      durationsMs[row] = uploads.durationMs(
        dataset.rows.timeMs[row]!,
        idHash,
        statedDurationMs(dataset.rows, row),
      );
    });
    return durationsMs;
  }

  /** Tells whether the uploads of any sender are all from one moment, and so reveal no interval. */
  hasLoneUploads(): boolean {
    const all = [...this.#byTypeAndSender.values()].flatMap((bySender) => [...bySender.values()]);
    return all.some((uploads) => uploads.isLone());
  }

  /** Returns the uploads of a row's sender and profile type. */
  uploadsOf({ rows, types, fingerprints }: SentRows, row: number): Uploads {
    const series = rows.series[row]!;
    const [type, sender] = [types[series]!, rows.sender?.[row] || senderOfHash(fingerprints[series]!)];
    let bySender = this.#byTypeAndSender.get(type);
    if (!bySender) this.#byTypeAndSender.set(type, (bySender = new Map()));
    if (!bySender.has(sender))
      bySender.set(sender, new Uploads({ isGauge: isGauge(type), isOneProcess: isOneProcess(sender) }));
    return bySender.get(sender)!;
  }

  #forEach(
    dataset: SentRows,
    selected: Uint32Array,
    visit: (uploads: Uploads, row: number, idHash: number) => void,
  ): void {
    const { rows } = dataset;
    const ids = new DataView(rows.profileId.buffer, rows.profileId.byteOffset, rows.profileId.length);
    let [series, sender] = [-1, 0];
    let uploads!: Uploads;
    for (let i = 0; i < selected.length; i++) {
      const row = selected[i]!;
      if (rows.series[row] !== series || (rows.sender?.[row] ?? 0) !== sender) {
        [series, sender] = [rows.series[row]!, rows.sender?.[row] ?? 0];
        uploads = this.uploadsOf(dataset, row);
      }
      // The last eight bytes include those that tell apart equal profiles of several processes.
      visit(uploads, row, ids.getInt32(16 * row + 8) ^ Math.imul(31, ids.getInt32(16 * row + 12)));
    }
  }
}
