import { grown } from "@hearth/columns";

/**
 * How the datasets of one descriptor (same tenant, service and label sets) relate to a time range.
 */
export type DescriptorOverlap = "inside" | "outside" | "partly";

/**
 * The numbers that are kept for each descriptor. They lie side by side, since they change together.
 */
const COUNT = 0;
const MIN_TIME = 1;
const MAX_TIME = 2;
const FIELDS = 3;

/**
 * Tracks how many datasets of each descriptor a partition contains, and the time range that they
 * span. The range includes both ends, and does not shrink while any dataset of the descriptor
 * remains.
 */
export class DescriptorStatistics {
  #numbers = new Float64Array(0);

  get sizeBytes(): number {
    return this.#numbers.byteLength;
  }

  add(descriptor: number, { minTimeMs, maxTimeMs }: { minTimeMs: number; maxTimeMs: number }): void {
    const at = descriptor * FIELDS;
    const numbers = (this.#numbers = grown(this.#numbers, at + FIELDS));
    const isFirst = numbers[at + COUNT]!++ === 0;
    if (isFirst || minTimeMs < numbers[at + MIN_TIME]!) numbers[at + MIN_TIME] = minTimeMs;
    if (isFirst || maxTimeMs > numbers[at + MAX_TIME]!) numbers[at + MAX_TIME] = maxTimeMs;
  }

  remove(descriptor: number): void {
    this.#numbers[descriptor * FIELDS + COUNT]!--;
  }

  /** Compares the time range of a descriptor's datasets with the half-open `range`. */
  overlap(
    descriptor: number,
    range: { readonly startMs: number; readonly endMs: number },
  ): DescriptorOverlap {
    const at = descriptor * FIELDS;
    if ((this.#numbers[at + COUNT] ?? 0) === 0) return "outside";
    const minTimeMs = this.#numbers[at + MIN_TIME]!;
    const maxTimeMs = this.#numbers[at + MAX_TIME]!;
    if (minTimeMs >= range.endMs || maxTimeMs < range.startMs) return "outside";
    return minTimeMs >= range.startMs && maxTimeMs < range.endMs ? "inside" : "partly";
  }
}
