/** A tenant's settings for adaptive placement. */
export interface AdaptationLimits {
  /** Bytes per second for which a dataset gets one shard. */
  readonly unitBytes: number;
  /** At least 1. */
  readonly maxShards: number;
  readonly burstWindowMs: number;
  readonly decayWindowMs: number;
}

/** Weight of the latest round in the average rate. It evens out agents that push in step. */
const SMOOTHING = 0.25;
/** A shard is overloaded if it gets two units, and this multiple of its fair share. */
const MAX_SKEW = 1.5;
/** Rounds that an overload must last. Distributors need one or two to follow a new rule. */
const SKEWED_ROUNDS = 4;

/**
 * Measures one dataset and decides how many shards it needs. Every change moves series between
 * shards, so the number grows at once, but shrinks only after it was too high for a whole window.
 */
export class DatasetLoad {
  shardCount = 1;
  /** Whether a few busy series overload one shard, so that series must be split as well. */
  isSkewed = false;
  /** Bytes by shard since the last round. */
  readonly #shardBytes = new Map<number, number>();
  #bytesPerSecond = 0;
  #grownAtMs = -Infinity;
  /** When all shards were last needed, and the highest need since. */
  #decay: { readonly sinceMs: number; peak: number };
  #skewedRounds = 0;

  constructor(nowMs: number) {
    this.#decay = { sinceMs: nowMs, peak: 1 };
  }

  /** Whether forgetting this dataset would change nothing. */
  get isIdle(): boolean {
    return this.shardCount === 1 && this.#bytesPerSecond < 1;
  }

  add(shard: number, sizeBytes: number): void {
    this.#shardBytes.set(shard, (this.#shardBytes.get(shard) ?? 0) + sizeBytes);
  }

  /** Ends a round that has lasted for `seconds`. */
  step({ nowMs, seconds }: { nowMs: number; seconds: number }, limits: AdaptationLimits): void {
    const rates = Array.from(this.#shardBytes.values(), (sizeBytes) => sizeBytes / seconds);
    const rate = rates.reduce((sum, each) => sum + each, 0);
    this.#shardBytes.clear();
    this.#bytesPerSecond += SMOOTHING * (rate - this.#bytesPerSecond);
    const before = this.shardCount;
    this.shardCount = Math.min(limits.maxShards, this.#nextCount(rate, nowMs, limits));
    const overloadRate = Math.max(2 * limits.unitBytes, (MAX_SKEW * rate) / before);
    const isOverloaded = this.shardCount === before && rates.some((each) => each >= overloadRate);
    this.#skewedRounds = isOverloaded ? this.#skewedRounds + 1 : 0;
    // Splitting series hides the skew, so there is no telling when it ends.
    this.isSkewed = this.shardCount > 1 && (this.isSkewed || this.#skewedRounds >= SKEWED_ROUNDS);
  }

  #nextCount(
    latestRate: number,
    nowMs: number,
    { unitBytes, burstWindowMs, decayWindowMs }: AdaptationLimits,
  ): number {
    const needed = Math.ceil(this.#bytesPerSecond / unitBytes);
    if (needed >= this.shardCount) this.#decay = { sinceMs: nowMs, peak: 1 };
    else this.#decay.peak = Math.max(this.#decay.peak, needed);
    if (needed > this.shardCount) {
      const isBurst = nowMs - this.#grownAtMs < burstWindowMs;
      this.#grownAtMs = nowMs;
      // Repeated growth is no accident, so there is no need to wait for the average.
      return isBurst ? Math.max(needed, Math.ceil(latestRate / unitBytes)) : needed;
    }
    const { sinceMs, peak } = this.#decay;
    if (needed === this.shardCount || nowMs - sinceMs < decayWindowMs) return this.shardCount;
    this.#decay = { sinceMs: nowMs, peak: 1 };
    return peak;
  }
}
