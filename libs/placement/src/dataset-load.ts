/** A tenant's settings for adaptive placement. */
export interface AdaptationLimits {
  /**
   * The target write rate per shard, in bytes per second. A dataset is given enough shards to keep
   * each shard within this rate.
   */
  readonly unitBytes: number;
  /** The maximum number of shards for a dataset. It must be at least 1. */
  readonly maxShards: number;
  readonly burstWindowMs: number;
  readonly decayWindowMs: number;
}

/**
 * The weight of the latest measurement round in the moving average of the write rate. Averaging
 * smooths out the spikes that occur when many agents push at the same time.
 */
const SMOOTHING = 0.25;
/**
 * A shard counts as overloaded when its traffic from a dataset is at least `MAX_SKEW` times its
 * fair share. The shard's write rate must also be at least twice `unitBytes`.
 */
const MAX_SKEW = 1.5;
/**
 * We mark a dataset as skewed once it has had an overloaded shard for this many consecutive rounds.
 * A shorter overload is normal, because distributors take a round or two to pick up a new rule.
 */
const SKEWED_ROUNDS = 4;

/**
 * Measures the write rate of a dataset (one service of a tenant) and decides how many shards it
 * needs. We add shards immediately, but remove them only after they have been unnecessary for a
 * whole decay window. The delay keeps the shard count stable, which matters because every change
 * moves series between shards.
 */
export class DatasetLoad {
  shardCount = 1;
  /**
   * Whether a few busy series are overloading one shard. If so, each series has to be spread across
   * the dataset's shards.
   */
  isSkewed = false;
  /** The number of bytes written to each shard in the current round. */
  readonly #shardBytes = new Map<number, number>();
  #bytesPerSecond = 0;
  #grownAtMs = -Infinity;
  /**
   * The current decay window, which is the period in which the dataset has needed fewer shards than
   * it has. `sinceMs` is when the dataset last needed all of its shards, and `peak` is the most
   * shards that it has needed since then.
   */
  #decay: { readonly sinceMs: number; peak: number };
  #skewedRounds = 0;

  constructor(nowMs: number) {
    this.#decay = { sinceMs: nowMs, peak: 1 };
  }

  /**
   * Whether the dataset has a single shard and practically no traffic. We can stop tracking such a
   * dataset.
   */
  get isIdle(): boolean {
    return this.shardCount === 1 && this.#bytesPerSecond < 1;
  }

  add(shard: number, sizeBytes: number): void {
    this.#shardBytes.set(shard, (this.#shardBytes.get(shard) ?? 0) + sizeBytes);
  }

  /**
   * Ends the current measurement round, which lasted `seconds`, and updates `shardCount` and
   * `isSkewed`.
   */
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
    // Keep `isSkewed` set until the dataset is back to one shard. While the dataset's series are
    // spread across shards, the load looks balanced, so we can't tell whether the skew has gone
    // away.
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
      // If the shard count has to grow twice within the burst window, traffic is really surging. In
      // that case, we use the latest rate instead of waiting for the moving average to catch up.
      return isBurst ? Math.max(needed, Math.ceil(latestRate / unitBytes)) : needed;
    }
    const { sinceMs, peak } = this.#decay;
    if (needed === this.shardCount || nowMs - sinceMs < decayWindowMs) return this.shardCount;
    this.#decay = { sinceMs: nowMs, peak: 1 };
    return peak;
  }
}
