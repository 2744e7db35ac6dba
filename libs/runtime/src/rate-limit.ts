import type { Clock } from "./clock.ts";

/** A rate limiter that caps the combined throughput of all its callers. */
export class RateLimit {
  readonly #bytesPerMs: number;
  readonly #clock: Pick<Clock, "monotonicMs" | "sleep">;
  /** Monotonic time at which the next caller may proceed. */
  #nextStartMs = -Infinity;

  /**
   * Creates a limiter that allows `bytesPerSecond`, which must be greater than 0. Pass Infinity to
   * disable the limit.
   */
  constructor(bytesPerSecond: number, clock: Pick<Clock, "monotonicMs" | "sleep">) {
    this.#bytesPerMs = bytesPerSecond / 1000;
    this.#clock = clock;
  }

  /**
   * Reserves bandwidth for `sizeBytes`, and waits until earlier callers have had time to transfer
   * their bytes at the allowed rate. The first call after an idle period never waits. If `signal`
   * aborts, the call rejects with the abort reason, but its bytes still count against the limit.
   */
  async take(sizeBytes: number, signal: AbortSignal): Promise<void> {
    const nowMs = this.#clock.monotonicMs();
    const startMs = Math.max(nowMs, this.#nextStartMs);
    this.#nextStartMs = startMs + sizeBytes / this.#bytesPerMs;
    if (startMs > nowMs) await this.#clock.sleep(startMs - nowMs, signal);
  }
}

export interface TokenRate {
  readonly ratePerSecond: number;
  /** The capacity of the bucket. */
  readonly burst: number;
}

/**
 * A rate limiter that earns `ratePerSecond` tokens per second, and saves up to `burst` of them. A
 * token can stand for anything, such as an operation or a byte. A new bucket is full.
 */
export class TokenBucket {
  /** A changed rate also applies to the time since the bucket was last used. */
  rate: TokenRate;
  readonly #clock: Pick<Clock, "monotonicMs">;
  /** The balance as of `#filledAtMs`. */
  #tokens: number;
  #filledAtMs: number;

  constructor(rate: TokenRate, clock: Pick<Clock, "monotonicMs">) {
    this.rate = rate;
    this.#clock = clock;
    this.#tokens = rate.burst;
    this.#filledAtMs = clock.monotonicMs();
  }

  /** Returns the current number of tokens, which is negative if the bucket is overdrawn. */
  balance(): number {
    const nowMs = this.#clock.monotonicMs();
    const earned = ((nowMs - this.#filledAtMs) / 1000) * this.rate.ratePerSecond;
    this.#tokens = Math.min(this.rate.burst, this.#tokens + earned);
    this.#filledAtMs = nowMs;
    return this.#tokens;
  }

  /** Takes one token and returns true, or returns false if no token is available. */
  tryTake(): boolean {
    if (this.balance() < 1) return false;
    this.#tokens--;
    return true;
  }

  /** Takes `count` tokens, even if that overdraws the bucket. */
  take(count: number): void {
    this.#tokens = this.balance() - count;
  }
}

/** Once there are this many buckets, we evict those that have refilled completely. */
const MAX_IDLE_BUCKETS = 10_000;

/** A token bucket for each key, such as a tenant. */
export class TokenBuckets {
  readonly #clock: Clock;
  readonly #buckets = new Map<string, TokenBucket>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns the key's bucket, set to `rate`. Don't keep it, since it may be evicted. */
  of(key: string, rate: TokenRate): TokenBucket {
    let bucket = this.#buckets.get(key);
    if (!bucket) {
      if (this.#buckets.size >= MAX_IDLE_BUCKETS) this.#removeFull();
      this.#buckets.set(key, (bucket = new TokenBucket(rate, this.#clock)));
    }
    bucket.rate = rate;
    return bucket;
  }

  /** This loses no information, because a new bucket also starts out full. */
  #removeFull(): void {
    for (const [key, bucket] of this.#buckets)
      if (bucket.balance() >= bucket.rate.burst) this.#buckets.delete(key);
  }
}
