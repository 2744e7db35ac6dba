import type { LimitsSource, TenantLimits } from "@hearth/limits";
import {
  hashKey,
  latestShardCount,
  loadOf,
  place,
  shardCountAt,
  ShardDemand,
  slotTable,
  withShardCount,
  type AdaptationLimits,
  type PlacementPolicy,
  type PlacementRule,
  type ShardSchedule,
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
  #shardCountAt: (timeMs: number) => number = () => Infinity;
  #load = 0;
  #writers: readonly KnownWriter[] = [];
  #slots: SlotTable = slotTable([]);
  #byId: ReadonlyMap<string, KnownWriter> = new Map();

  /**
   * Creates a router that initially has no placement rules, and uses a shard for each writer.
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

  /** Limits the number of shards, so that a light load shares few segments. */
  setSchedule(schedule: ShardSchedule, nowUnixMs: number): void {
    this.#shardCountAt = (timeMs) => shardCountAt(schedule, timeMs, nowUnixMs);
  }

  /** Returns the load that was routed since the last call. */
  takeLoad(): number {
    const load = this.#load;
    this.#load = 0;
    return load;
  }

  route(tenant: string, { serviceName, fingerprint, minTimeMs, hasGauges, columns }: Batch): ShardWriters {
    this.#updateSlots(this.#knownWriters());
    if (this.#slots.slotCount === 0) {
      throw unavailable("no segment writer is known");
    }
    this.#load += loadOf(columns.length);
    const usual = policyOf(this.#limits.limitsFor(tenant), this.#rules.get(`${tenant}/${serviceName}`));
    // A snapshot holds until the next one, which compaction looks for only in the same shard.
    const policy: PlacementPolicy = hasGauges ? { ...usual, balancing: "fingerprint" } : usual;
    const randomUnit = policy.balancing === "round-robin" ? profileIdFraction(columns) : 0;
    const { shard, slots } = place(
      { tenant: hashKey(tenant), dataset: hashKey(serviceName), fingerprint },
      policy,
      {
        slotCount: this.#slots.slotCount,
        shardCount: this.#shardCountAt(minTimeMs),
        randomUnit,
        maxSlots: MAX_CANDIDATES,
      },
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

interface Rules {
  readonly rules: PlacementRule[];
  readonly schedule: ShardSchedule;
}

/** Distributors poll at least this often, so that they know each change before it applies. */
const MAX_POLL_INTERVAL_MS = 1000;

export interface RulePollingDeps {
  readonly router: Pick<PlacementRouter, "setRules" | "setSchedule" | "takeLoad">;
  /** Sends the current placement rules to the metastore's leader, and returns the updated rules. */
  readonly poll: (current: Rules & { readonly load: number }, signal: AbortSignal) => Promise<Rules>;
  /** Whether the bucket bills requests. If not, more shards cost nothing, and pushes wait less. */
  readonly savesUploads: boolean;
  readonly clock: Clock;
  readonly registry: MetricRegistry;
  readonly logger: Logger;
}

/**
 * Polls the metastore for placement rules, which spread busy services over several shards, and
 * passes them to the router, until `stop` is aborted. While the metastore is down, the router keeps
 * using the most recent rules, and adds shards if its own load needs them.
 */
export async function followRulesUntil(
  deps: RulePollingDeps,
  intervalMs: number,
  stop: AbortSignal,
): Promise<void> {
  const { ruleCount } = deps.registry.define({
    ruleCount: gauge("adaptive_placement_rules", "Number of datasets whose load needs more than one shard."),
  });
  const { router, clock } = deps;
  const ownDemand = new ShardDemand();
  let current: Rules = { rules: [], schedule: [] };
  let hasFailed = false;
  function follow(next: Rules): void {
    current = next;
    router.setRules(next.rules);
    if (deps.savesUploads) router.setSchedule(next.schedule, clock.nowMs());
    ruleCount.set(next.rules.length);
  }
  follow(current);
  for (;;) {
    const load = router.takeLoad();
    const now = { monotonicMs: clock.monotonicMs(), unixMs: clock.nowMs() };
    const ownCount = latestShardCount(ownDemand.report({ schedule: [], load }, now));
    if (hasFailed && ownCount > latestShardCount(current.schedule))
      follow({ ...current, schedule: withShardCount(current.schedule, ownCount, now.unixMs) });
    try {
      const { rules, schedule } = await deps.poll({ ...current, load }, stop);
      follow({ rules, schedule });
      hasFailed = false;
    } catch (error) {
      stop.throwIfAborted();
      if (!hasFailed)
        deps.logger.warn("placement cannot adapt to the load; if this lasts, check -metastore.address", {
          error,
        });
      hasFailed = true;
    }
    await clock.sleep(Math.min(intervalMs, MAX_POLL_INTERVAL_MS), stop);
  }
}
