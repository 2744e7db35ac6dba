/**
 * Gives busy datasets more shards. The metastore's leader measures the segments that it registers,
 * and distributors poll it for rules.
 *
 * Rules only balance load, so they are neither replicated nor stored. Instead, distributors send
 * the rules that they follow, and a new leader continues from those.
 */
import { type AdaptationLimits, DatasetLoad } from "./dataset-load.ts";

/** Datasets without a rule need only one shard. */
export interface PlacementRule {
  readonly tenant: string;
  readonly service: string;
  readonly shardCount: number;
  /** Whether the profiles of a single series should be spread too. */
  readonly isSkewed: boolean;
}

/** Rounds without a poll after which the measurements are outdated: another node was leading. */
const OUTDATED_ROUNDS = 4;
/** Rounds for which a new leader adopts rules, so that every distributor gets its turn. */
const ADOPTING_ROUNDS = 2;

/** See the top of this file. All times are monotonic. */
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

  /** False while nobody polls, as in a single process. Nothing should be observed then. */
  isMeasuring(nowMs: number): boolean {
    return nowMs - this.#roundStartMs <= OUTDATED_ROUNDS * this.#roundMs;
  }

  observe(data: { tenant: string; service: string; shard: number; sizeBytes: number }): void {
    this.#loadOf(data).add(data.shard, data.sizeBytes);
  }

  /** Answers a distributor that follows `rules` and knows `writerCount` segment writers. */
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
