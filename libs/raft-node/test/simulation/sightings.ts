/**
 * Counts how often notable events occur in simulation runs, and compares each count with a required
 * minimum. If an event occurs too rarely, the simulation is not testing that case adequately.
 */
export class Sightings<Sight extends string> {
  readonly counts = new Map<string, number>();
  /** The minimum number of times that each event must occur per 1,000 simulation runs. */
  readonly #wanted: Readonly<Record<Sight, number>>;

  constructor(wanted: Readonly<Record<Sight, number>>) {
    this.#wanted = wanted;
  }

  note(sight: Sight): void {
    this.counts.set(sight, (this.counts.get(sight) ?? 0) + 1);
  }

  addAll(other: Sightings<Sight>): void {
    for (const [sight, count] of other.counts) this.counts.set(sight, (this.counts.get(sight) ?? 0) + count);
  }

  /**
   * Returns how often each event occurred, and how often it is required to occur in `seedCount`
   * runs.
   */
  table(seedCount: number): { sight: string; have: number; want: number }[] {
    return Object.entries<number>(this.#wanted).map(([sight, perThousand]) => ({
      sight,
      have: this.counts.get(sight) ?? 0,
      want: Math.ceil((perThousand * seedCount) / 1_000),
    }));
  }

  /** Describes the events that occurred less often than required over `seedCount` runs. */
  missing(seedCount: number): string[] {
    return this.table(seedCount)
      .filter(({ want, have }) => have < want)
      .map(({ sight, want, have }) => `${sight}: ${have} of ${want}`);
  }
}
