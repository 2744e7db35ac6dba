import type { LimitsSource, TenantLimits } from "@hearth/limits";
import {
  hashKey,
  place,
  slotTable,
  type AdaptationLimits,
  type PlacementPolicy,
  type PlacementRule,
  type SlotTable,
} from "@hearth/placement";
import { profileIdsIn } from "@hearth/profile";
import type { Clock } from "@hearth/runtime";
import { gauge, type Logger, type MetricRegistry } from "@hearth/telemetry";
import { unavailable } from "../errors.ts";
import type { Batch } from "../prepare/batch.ts";
import type { KnownWriter, Router, ShardWriters } from "./writer-client.ts";

/**
 * The maximum number of segment writers to consider for a batch. With this many candidates, we
 * should find an available writer even when most of a large cluster is down.
 */
const MAX_CANDIDATES = 24;

/** Spreads batches over the known segment writers by tenant, service and labels. */
export class PlacementRouter implements Router {
  readonly #knownWriters: () => readonly KnownWriter[];
  readonly #limits: LimitsSource;
  #rules: ReadonlyMap<string, PlacementRule> = new Map();
  #writers: readonly KnownWriter[] = [];
  #slots: SlotTable = slotTable([]);
  #byId: ReadonlyMap<string, KnownWriter> = new Map();

  /**
   * Creates a router that initially has no placement rules.
   *
   * @param knownWriters - returns the current segment writers. It should return the same array
   *   instance until the set of writers changes.
   */
  constructor(knownWriters: () => readonly KnownWriter[], deps: { limits: LimitsSource }) {
    this.#knownWriters = knownWriters;
    this.#limits = deps.limits;
  }

  /** Replaces the placement rules, which spread a busy service over several shards. */
  setRules(rules: readonly PlacementRule[]): void {
    this.#rules = new Map(rules.map((rule) => [`${rule.tenant}/${rule.service}`, rule]));
  }

  route(tenant: string, { serviceName, fingerprint, hasGauges, columns }: Batch): ShardWriters {
    this.#updateSlots(this.#knownWriters());
    if (this.#slots.slotCount === 0) {
      throw unavailable("no segment writer is known");
    }
    const usual = policyOf(this.#limits.limitsFor(tenant), this.#rules.get(`${tenant}/${serviceName}`));
    // A snapshot holds until the next one, which compaction looks for only in the same shard.
    const policy: PlacementPolicy = hasGauges ? { ...usual, balancing: "fingerprint" } : usual;
    const randomUnit = policy.balancing === "round-robin" ? profileIdFraction(columns) : 0;
    const { shard, slots } = place(
      { tenant: hashKey(tenant), dataset: hashKey(serviceName), fingerprint },
      policy,
      { slotCount: this.#slots.slotCount, randomUnit, maxSlots: MAX_CANDIDATES },
    );
    const available: KnownWriter[] = [];
    const others: KnownWriter[] = [];
    for (const slot of slots) {
      const writer = this.#byId.get(this.#slots.writerOf(slot).id)!;
      (writer.isAvailable?.() === false ? others : available).push(writer);
    }
    return { shard, writers: [...available, ...others] };
  }

  /**
   * Rebuilds the slot table, which assigns each shard to a writer, if the list of writers has
   * changed. If the new list is empty, we keep the old writers, so that a failed service discovery
   * lookup does not stop ingestion.
   */
  #updateSlots(writers: readonly KnownWriter[]): void {
    if (writers === this.#writers || (writers.length === 0 && this.#writers.length > 0)) return;
    this.#writers = writers;
    this.#slots = slotTable(writers);
    this.#byId = new Map(writers.map((writer) => [writer.id, writer]));
  }
}

/** Extracts the tenant limits for adaptive placement, which gives busy services more shards. */
export function adaptationLimitsOf(limits: TenantLimits): AdaptationLimits {
  return {
    unitBytes: limits.placementUnitSizeBytes,
    maxShards: Math.min(limits.placementMaxDatasetShards || Infinity, tenantShardsOf(limits) || Infinity),
    burstWindowMs: limits.placementBurstWindowMs,
    decayWindowMs: limits.placementDecayWindowMs,
  };
}

function policyOf(limits: TenantLimits, rule: PlacementRule | undefined): PlacementPolicy {
  const wanted = Math.max(
    rule?.shardCount ?? 1,
    limits.placementDefaultDatasetShards,
    limits.placementMinDatasetShards,
  );
  // In a skewed service, a few busy series would overload a shard, so each series is spread out.
  const dynamic = rule?.isSkewed ? "round-robin" : "fingerprint";
  return {
    tenantShards: tenantShardsOf(limits),
    datasetShards: Math.min(wanted, limits.placementMaxDatasetShards || Infinity),
    balancing: limits.placementLoadBalancing === "dynamic" ? dynamic : limits.placementLoadBalancing,
  };
}

function tenantShardsOf(limits: TenantLimits): number {
  return Math.max(limits.placementTenantShards, limits.ingestionTenantShardSize);
}

/**
 * Derives a number in `[0, 1)` from the ID of the batch's first profile. We use this instead of a
 * random number so that a retried push goes to the same shard, where compaction can drop the
 * duplicate.
 */
function profileIdFraction(columns: Uint8Array): number {
  const [high = 0, low = 0] = profileIdsIn(columns);
  return (high * 256 + low) / 65_536;
}

export interface RulePollingDeps {
  readonly router: Pick<PlacementRouter, "setRules">;
  /** Sends the current placement rules to the metastore's leader, and returns the updated rules. */
  readonly poll: (rules: PlacementRule[], signal: AbortSignal) => Promise<PlacementRule[]>;
  readonly clock: Clock;
  readonly registry: MetricRegistry;
  readonly logger: Logger;
}

/**
 * Polls the metastore for placement rules, which spread busy services over several shards, and
 * passes them to the router, until `stop` is aborted. While the metastore is down, the router keeps
 * using the most recent rules.
 */
export async function followRulesUntil(
  deps: RulePollingDeps,
  intervalMs: number,
  stop: AbortSignal,
): Promise<void> {
  const { ruleCount } = deps.registry.define({
    ruleCount: gauge("adaptive_placement_rules", "Number of datasets whose load needs more than one shard."),
  });
  let rules: PlacementRule[] = [];
  let hasFailed = false;
  for (;;) {
    try {
      rules = await deps.poll(rules, stop);
      deps.router.setRules(rules);
      ruleCount.set(rules.length);
      hasFailed = false;
    } catch (error) {
      stop.throwIfAborted();
      if (!hasFailed)
        deps.logger.warn("placement cannot adapt to the load; if this lasts, check -metastore.address", {
          error,
        });
      hasFailed = true;
    }
    await deps.clock.sleep(intervalMs, stop);
  }
}
