/** Describes how the datasets of one kind relate to a time range. */
export type KindPlace = "inside" | "outside" | "partly";

/**
 * Tracks how many datasets of each kind a partition contains, and the time range that they span.
 * The range includes both ends, and does not shrink when datasets are removed.
 */
export class KindStatistics {
  readonly #counts: number[] = [];
  readonly #minTimes: number[] = [];
  readonly #maxTimes: number[] = [];

  add(kind: number, { minTimeMs, maxTimeMs }: { minTimeMs: number; maxTimeMs: number }): void {
    this.#minTimes[kind] = Math.min(this.#minTimes[kind] ?? Infinity, minTimeMs);
    this.#maxTimes[kind] = Math.max(this.#maxTimes[kind] ?? -Infinity, maxTimeMs);
    this.#counts[kind] = (this.#counts[kind] ?? 0) + 1;
  }

  remove(kind: number): void {
    this.#counts[kind]!--;
  }

  /** Compares the time range of a kind's datasets with the half-open `range`. */
  place(kind: number, range: { readonly startMs: number; readonly endMs: number }): KindPlace {
    const minTimeMs = this.#minTimes[kind] ?? Infinity;
    const maxTimeMs = this.#maxTimes[kind] ?? -Infinity;
    if ((this.#counts[kind] ?? 0) === 0) return "outside";
    if (minTimeMs >= range.endMs || maxTimeMs < range.startMs) return "outside";
    return minTimeMs >= range.startMs && maxTimeMs < range.endMs ? "inside" : "partly";
  }
}
