import { heap, type Memory } from "@hearth/arena";
import { ExactSums } from "@hearth/exact-integers";
import type { RowColumns } from "./profile-columns.ts";
import { xxHash64 } from "./xx-hash.ts";

const ID_BYTES = 16;
/**
 * The cap on summed durations. Clients read durations as signed 64-bit integers, so we use the
 * largest double below 2^63.
 */
const MAX_NANOS = 2 ** 63 - 2 ** 10;

/**
 * The row columns that `RowSums` computes. The caller adds `series` and `firstSample` to get a
 * complete `RowColumns`.
 */
export type SummedColumns = Omit<RowColumns, "series" | "firstSample">;

/**
 * Combines each group of rows into a single row, by adding up their totals and durations and
 * keeping the largest period.
 */
export class RowSums {
  readonly #count: number;
  readonly #timeMs: Float64Array;
  readonly #timeRestNanos: Uint32Array;
  readonly #profileId: Uint8Array;
  readonly #total: ExactSums;
  readonly #period: Float64Array;
  readonly #durationNanos: Float64Array;

  /** Creates `count` empty output rows, allocated from `memory`. */
  constructor(count: number, memory: Memory = heap) {
    this.#count = count;
    this.#timeMs = memory.float64(count);
    this.#timeRestNanos = memory.uint32(count);
    this.#profileId = memory.uint8(count * ID_BYTES);
    this.#total = new ExactSums(count, memory);
    this.#period = memory.float64(count);
    this.#durationNanos = memory.float64(count);
  }

  /** Adds an input row to output row `to`. */
  add(to: number, from: RowColumns, row: number): void {
    this.#total.add(to, from.total.low[row]!, from.total.high?.[row]);
    this.#durationNanos[to] = Math.min(this.#durationNanos[to]! + from.durationNanos[row]!, MAX_NANOS);
    if (from.period[row]! > this.#period[to]!) this.#period[to] = from.period[row]!;
  }

  /** Copies an input row's timestamp to output row `to`. */
  setTime(to: number, from: RowColumns, row: number): void {
    this.#timeMs[to] = from.timeMs[row]!;
    this.#timeRestNanos[to] = from.timeRestNanos[row]!;
  }

  /**
   * Sets the profile ID of output row `to`. If there is only one input row, its ID is reused.
   * Otherwise, the new ID is a hash of all input IDs.
   *
   * @param ids - the concatenated IDs of the input rows. Their order must be deterministic, so that
   *   the same rows always produce the same ID.
   */
  setId(to: number, ids: Uint8Array): void {
    this.#profileId.set(ids.length === ID_BYTES ? ids : hashIds(ids), to * ID_BYTES);
  }

  columns(): SummedColumns {
    return {
      count: this.#count,
      timeMs: this.#timeMs,
      timeRestNanos: this.#timeRestNanos,
      profileId: this.#profileId,
      total: { low: this.#total.low, high: this.#total.high },
      period: this.#period,
      durationNanos: this.#durationNanos,
    };
  }
}

function hashIds(ids: Uint8Array): Uint8Array {
  const id = new Uint8Array(ID_BYTES);
  const view = new DataView(id.buffer);
  view.setBigUint64(0, xxHash64(ids, 0n));
  view.setBigUint64(8, xxHash64(ids, 1n));
  return id;
}
