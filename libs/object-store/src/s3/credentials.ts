import { withTimeLimit, type Clock } from "@hearth/runtime";

export interface Credentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken: string | undefined;
  /** When the credentials expire, or Infinity if they never do. */
  readonly expiresUnixMs: number;
  /** Describes who the credentials belong to, without revealing any secrets. */
  readonly identity: string;
}

/**
 * How long before expiry we start refreshing credentials. EC2 makes new credentials available at
 * least five minutes before the old ones expire.
 */
const REFRESH_AHEAD_MS = 5 * 60_000;
/**
 * The minimum pause between two attempts to fetch credentials. Without it, every request would
 * trigger a new attempt while the credential source is failing.
 */
const FETCH_PAUSE_MS = 5_000;
const FETCH_LIMIT = { ms: 30_000, what: "fetching credentials" };

/** Caches credentials and refreshes them in the background shortly before they expire. */
export class CredentialCache {
  readonly #fetch: () => Promise<Credentials>;
  readonly #clock: Clock;
  #current: Credentials | undefined;
  #rejected: Credentials | undefined;
  #lastFetch: Promise<Credentials> | undefined;
  /**
   * The earliest monotonic time at which the next fetch may start, or Infinity while a fetch is
   * running.
   */
  #nextFetchMs = -Infinity;

  constructor(fetch: () => Promise<Credentials>, clock: Clock) {
    this.#fetch = fetch;
    this.#clock = clock;
  }

  get identity(): string {
    return this.#current?.identity ?? "an unknown identity";
  }

  /**
   * Returns the cached credentials, or fetches new ones if they are missing, expired or rejected.
   *
   * @throws the error from the last fetch, if there are no usable credentials.
   */
  async get(): Promise<Credentials> {
    const current = this.#current;
    if (current === undefined || current === this.#rejected) return this.#refresh();
    const leftMs = current.expiresUnixMs - this.#clock.nowMs();
    if (leftMs <= 0) return this.#refresh();
    // Refresh in the background and ignore errors, because the current credentials still work.
    // Callers only see a fetch error once the credentials have expired.
    if (leftMs < REFRESH_AHEAD_MS) this.#refresh().catch(() => undefined);
    return current;
  }

  /** Records that the server rejected `credentials`, so that we fetch new credentials. */
  reject(credentials: Credentials): void {
    if (credentials === this.#current) this.#rejected = credentials;
  }

  #refresh(): Promise<Credentials> {
    if (this.#lastFetch === undefined || this.#clock.monotonicMs() >= this.#nextFetchMs)
      this.#lastFetch = this.#fetchNow();
    return this.#lastFetch;
  }

  async #fetchNow(): Promise<Credentials> {
    this.#nextFetchMs = Infinity;
    try {
      this.#current = await withTimeLimit(FETCH_LIMIT, this.#clock, this.#fetch);
      return this.#current;
    } finally {
      this.#nextFetchMs = this.#clock.monotonicMs() + FETCH_PAUSE_MS;
    }
  }
}
