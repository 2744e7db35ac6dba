/**
 * Adaptive placement spreads busy datasets (a tenant's profiles of one service) over additional
 * shards. The metastore leader measures each dataset's write rate as it registers segments, and
 * distributors poll the leader for the resulting placement rules.
 *
 * The rules affect only load balancing, so we don't replicate or persist them. Instead, each
 * distributor includes its current rules when it polls, which lets a new leader pick up where the
 * old leader left off.
 */
import { type AdaptationLimits, DatasetLoad } from "./dataset-load.ts";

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
