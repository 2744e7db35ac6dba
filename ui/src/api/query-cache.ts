const MAX_ENTRIES = 40;

/** Profiles can arrive late, so even the results for a fixed time range must expire. */
const MAX_AGE_MS = 60_000;

/** Keeps the latest query results, so that the Back button shows the previous screen at once. */
export class QueryCache {
  readonly #entries = new Map<string, { readonly data: unknown; readonly storedAtMs: number }>();

  get(key: string, nowMs: number): unknown {
    const entry = this.#entries.get(key);
    return entry && nowMs - entry.storedAtMs < MAX_AGE_MS ? entry.data : undefined;
  }

  set(key: string, data: unknown, nowMs: number): void {
    this.#entries.delete(key);
    this.#entries.set(key, { data, storedAtMs: nowMs });
    const [oldest = ""] = this.#entries.keys();
    if (this.#entries.size > MAX_ENTRIES) this.#entries.delete(oldest);
  }
}
