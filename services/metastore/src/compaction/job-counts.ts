/**
 * Counts the job events since the last metrics scrape, grouped by the level of the job's source
 * blocks. The counts are local to each node and are not part of the replicated state.
 */
export class JobCounts {
  #counts = new Map<string, number>();

  note(event: JobEvent, level: string): void {
    const key = `${event} ${level}`;
    this.#counts.set(key, (this.#counts.get(key) ?? 0) + 1);
  }

  /** Calls `visit` for each counter and resets all counters to zero. */
  take(visit: (event: JobEvent, level: string, count: number) => void): void {
    const counts = this.#counts;
    this.#counts = new Map();
    for (const [key, count] of counts) {
      const [event, level = ""] = key.split(" ");
      visit(event as JobEvent, level, count);
    }
  }
}

export type JobEvent = "added" | "completed" | "assigned" | "reassigned" | "evicted";
