import { scaledLimit, RecentMap } from "@hearth/runtime";
import type { StoreOutcome } from "../../prepare/batch.ts";

/**
 * Each profile is remembered for at least this long, unless it is evicted early to stay within
 * `MEMORY_BYTES`. Client retries are expected to arrive within this window.
 */
const REMEMBERED_MS = 5 * 60_000;
/** This holds about 70,000 profiles. */
const MEMORY_BYTES = 32 * 2 ** 20;
const ENTRY_BYTES = 200;

/** An attempt to store a profile. */
export interface Attempt {
  /** Whether the profile was sent on its own, or summed with other profiles. */
  readonly type: "direct" | "aggregated";
  /** The eventual outcome of the attempt. The promise never rejects. */
  readonly outcome: Promise<StoreOutcome>;
}

interface Entry extends Attempt {
  hasFailed: boolean;
}

/**
 * Remembers recent attempts to store profiles, keyed by profile ID, so that retries are not counted
 * twice. Storage normally detects duplicates by their ID, but an aggregated profile is stored under
 * a new ID. We therefore detect retries here and respond to them with the outcome of the first
 * attempt.
 *
 * If a direct (unaggregated) attempt failed, the profile may have been stored anyway. The retry
 * must then be sent directly too, so that storage can recognize the ID. If an aggregated attempt
 * failed, we forget the attempt and treat the retry as a new profile.
 */
export class RecentProfiles {
  readonly #entries = new RecentMap<string, Entry>(scaledLimit(MEMORY_BYTES));

  /**
   * Looks up the previous attempt to store a profile, and returns one of the following:
   *
   * - The attempt's outcome, if it is still in progress or has succeeded.
   * - `"retry"`, if the profile was sent without aggregation and the attempt failed.
   * - `undefined`, if there is no record of the profile.
   */
  find(id: string, nowMs: number): Promise<StoreOutcome> | "retry" | undefined {
    this.#entries.expire(nowMs, REMEMBERED_MS);
    const entry = this.#entries.peek(id);
    return entry?.hasFailed ? "retry" : entry?.outcome;
  }

  add(id: string, attempt: Attempt): void {
    const entry = { ...attempt, hasFailed: false };
    this.#entries.set(id, entry, ENTRY_BYTES);
    void attempt.outcome.then((error) => {
      if (error === undefined) return;
      entry.hasFailed = true;
      if (attempt.type === "aggregated" && this.#entries.peek(id) === entry) this.#entries.delete(id);
    });
  }
}
