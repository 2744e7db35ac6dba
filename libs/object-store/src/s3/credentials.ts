import { withTimeLimit, type Clock } from "@hearth/runtime";

export interface Credentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken: string | undefined;
  /** Infinity if they don't expire. */
  readonly expiresUnixMs: number;
  /** Says whose credentials these are, without revealing them. */
  readonly identity: string;
}

/** EC2 publishes new credentials at least five minutes before the old ones expire. */
const REFRESH_AHEAD_MS = 5 * 60_000;
/** Minimum pause between fetches, so that a failure doesn't cause one fetch per request. */
const FETCH_PAUSE_MS = 5_000;
const FETCH_LIMIT = { ms: 30_000, what: "fetching credentials" };

/** Keeps credentials, and replaces them in the background shortly before they expire. */
export class CredentialCache {
  readonly #fetch: () => Promise<Credentials>;
  readonly #clock: Clock;
  #current: Credentials | undefined;
  #rejected: Credentials | undefined;
  #lastFetch: Promise<Credentials> | undefined;
  /** Monotonic time; Infinity while a fetch is running. */
  #nextFetchMs = -Infinity;

  constructor(fetch: () => Promise<Credentials>, clock: Clock) {
    this.#fetch = fetch;
    this.#clock = clock;
  }

  get identity(): string {
    return this.#current?.identity ?? "an unknown identity";
  }

  /** @throws the error of the last fetch, if there are no usable credentials. */
  async get(): Promise<Credentials> {
    const current = this.#current;
    if (current === undefined || current === this.#rejected) return this.#refresh();
    const leftMs = current.expiresUnixMs - this.#clock.nowMs();
    if (leftMs <= 0) return this.#refresh();
    // A failure matters only once the current credentials have expired, and is reported then.
    if (leftMs < REFRESH_AHEAD_MS) this.#refresh().catch(() => undefined);
    return current;
  }

  /** Notes that the server did not accept `credentials`, so that new ones are fetched. */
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
