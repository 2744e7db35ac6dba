/**
 * Adaptive placement spreads busy datasets (a tenant's profiles of one service) over additional
 * shards. The metastore leader measures each dataset's write rate as it registers segments, and
 * distributors poll the leader for the resulting placement rules.
 *
 * The rules affect only load balancing, so we don't replicate or persist them. Instead, each
 * distributor includes its current rules when it polls, which lets a new leader pick up where the
 * old leader left off.
 */
import { ShardDemand } from "./shard-demand.ts";

/**
 * Tells distributors how many shards to use for a busy dataset. A dataset that needs only one shard
 * has no rule.
 */
export interface PlacementRule {
  readonly tenant: string;
  readonly service: string;
  readonly shardCount: number;
  /**
   * Whether a few busy series would overload one shard. If so, distributors spread each series
   * across all of the dataset's shards.
   */
  readonly isSkewed: boolean;
}

/**
 * If no distributor polls for this many rounds, we assume that another node has been the leader in
 * the meantime, and discard our measurements as outdated.
 */
const OUTDATED_ROUNDS = 4;
/**
 * The number of rounds during which a new leader adopts the placement rules that distributors
 * report. This period is long enough for every distributor to poll at least once.
 */
const ADOPTING_ROUNDS = 2;

/**
 * Tracks the write rate of each dataset and derives placement rules from those rates, once per
 * round of at least `roundMs`. All times passed to this class must come from a monotonic clock.
 */
export class AdaptivePlacement {
  /** Decides over how many shards all datasets together are spread. */
  readonly demand = new ShardDemand();
  readonly #roundMs: number;
  readonly #limitsOf: (tenant: string) => AdaptationLimits;
  readonly #tenants = new Map<string, Map<string, DatasetLoad>>();
  #startMs = -Infinity;
  #roundStartMs = -Infinity;

  constructor(roundMs: number, limitsOf: (tenant: string) => AdaptationLimits) {
    this.#roundMs = roundMs;
    this.#limitsOf = limitsOf;
  }

  /**
   * Returns whether a distributor has recently polled for placement rules. Call `observe` only
   * while this is true. If nobody polls, as in a single-process deployment, the measurements would
   * never be used.
   */
  isMeasuring(nowMs: number): boolean {
    return nowMs - this.#roundStartMs <= OUTDATED_ROUNDS * this.#roundMs;
  }

  observe(data: { tenant: string; service: string; shard: number; sizeBytes: number }): void {
    this.#loadOf(data).add(data.shard, data.sizeBytes);
  }

  /**
   * Handles a distributor's poll and returns the latest placement rules. In the poll, the
   * distributor reports which rules it currently follows and how many segment writers it knows
   * about.
   */
  poll(
    { rules, writerCount }: { rules: readonly PlacementRule[]; writerCount: number },
    nowMs: number,
  ): PlacementRule[] {
    if (!this.isMeasuring(nowMs)) {
      this.#tenants.clear();
      this.#startMs = nowMs;
      this.#roundStartMs = nowMs;
    }
    if (nowMs - this.#startMs <= ADOPTING_ROUNDS * this.#roundMs) for (const rule of rules) this.#adopt(rule);
    if (nowMs - this.#roundStartMs >= this.#roundMs && writerCount > 0) this.#endRound(writerCount, nowMs);
    const current: PlacementRule[] = [];
    for (const [tenant, loads] of this.#tenants) {
      for (const [service, { shardCount, isSkewed }] of loads)
        if (shardCount > 1) current.push({ tenant, service, shardCount, isSkewed });
    }
    return current;
  }

  #adopt(rule: PlacementRule): void {
    const load = this.#loadOf(rule);
    load.shardCount = Math.max(load.shardCount, rule.shardCount);
    load.isSkewed ||= rule.isSkewed;
  }

  #endRound(writerCount: number, nowMs: number): void {
    const round = { nowMs, seconds: (nowMs - this.#roundStartMs) / 1000 };
    this.#roundStartMs = nowMs;
    for (const [tenant, loads] of this.#tenants) {
      const own = this.#limitsOf(tenant);
      const limits = { ...own, maxShards: Math.min(own.maxShards, writerCount) };
      for (const [service, load] of loads) {
        load.step(round, limits);
        if (load.isIdle) loads.delete(service);
      }
      if (loads.size === 0) this.#tenants.delete(tenant);
    }
  }

  #loadOf({ tenant, service }: Pick<PlacementRule, "tenant" | "service">): DatasetLoad {
    let loads = this.#tenants.get(tenant);
    if (!loads) this.#tenants.set(tenant, (loads = new Map()));
    let load = loads.get(service);
    if (!load) loads.set(service, (load = new DatasetLoad(this.#roundStartMs)));
    return load;
  }
}

/** A tenant's settings for adaptive placement. */
export interface AdaptationLimits {
  /**
   * The target write rate per shard, in bytes per second. A dataset is given enough shards to keep
   * each shard within this rate.
   */
  readonly unitBytes: number;
  /** The maximum number of shards for a dataset. It must be at least 1. */
  readonly maxShards: number;
  /** If a dataset needs more shards twice within this time, its traffic counts as surging. */
  readonly burstWindowMs: number;
  /** How long shards must have been unnecessary before they are taken from a dataset. */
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
class DatasetLoad {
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
