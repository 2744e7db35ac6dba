import xxhash from "xxhash-wasm";
import { jumpHash } from "./jump-hash.ts";

/** WebAssembly loads asynchronously. Awaiting it here keeps {@link hashKey} synchronous. */
const hasher = await xxhash();

/** Determines the shard of a profile. Each field is an xxHash64, an unsigned 64-bit number. */
export interface PlacementKey {
  readonly tenant: bigint;
  /** Hash of the service name. */
  readonly dataset: bigint;
  /** Hash of the labels, sorted by bytes. */
  readonly fingerprint: bigint;
}

/** Limits the number of shards over which a tenant and each of its datasets are spread. */
export interface PlacementPolicy {
  /** Maximum for the tenant; 0 means all shards. */
  readonly tenantShards: number;
  /** Maximum for each dataset; 0 means one shard. */
  readonly datasetShards: number;
  readonly balancing: LoadBalancing;
}

/** `fingerprint` keeps a series in one shard; `round-robin` spreads even a single busy series. */
export type LoadBalancing = "fingerprint" | "round-robin";

export interface Placement {
  /** At least 1. The shard number does not depend on which writer receives the profiles. */
  readonly shard: number;
  /** Slots, preferred first: those of the dataset, then of the tenant, then all others. */
  readonly slots: readonly number[];
}

/** Hashes the name of a tenant or service: xxHash64 of its UTF-8 bytes, with seed 0. */
export function hashKey(text: string): bigint {
  return hasher.h64(text);
}

/**
 * Places a profile in three steps. The tenant's hash selects a window of consecutive slots. The
 * dataset's hash selects a smaller window within it. The fingerprint or a random number selects a
 * slot of that window. Windows that reach the end continue at the start.
 *
 * @param slotCount - at least 1.
 * @param randomUnit - uniform in `[0, 1)`. Only used for `round-robin`.
 * @param maxSlots - number of slots to return, at least 1. Default: all.
 * @remarks The result must never change: if distributors placed profiles differently, series would
 * be spread over several shards.
 */
export function place(
  key: PlacementKey,
  policy: PlacementPolicy,
  {
    slotCount,
    randomUnit,
    maxSlots = slotCount,
  }: { slotCount: number; randomUnit: number; maxSlots?: number },
): Placement {
  const tenantSize = windowSize(policy.tenantShards, slotCount);
  const datasetSize = Math.min(tenantSize, Math.max(1, policy.datasetShards));
  const tenantStart = jumpHash(key.tenant, slotCount);
  const datasetOffset = jumpHash(key.dataset, tenantSize);
  const chosen =
    policy.balancing === "round-robin"
      ? Math.floor(randomUnit * datasetSize)
      : Number(key.fingerprint % BigInt(datasetSize));

  const slots: number[] = [];
  const slotAt = (offsetInTenant: number): number =>
    (tenantStart + (offsetInTenant % tenantSize)) % slotCount;
  for (let i = 0; i < Math.min(slotCount, maxSlots); i++) {
    if (i < datasetSize) slots.push(slotAt(datasetOffset + ((chosen + i) % datasetSize)));
    else slots.push(i < tenantSize ? slotAt(datasetOffset + i) : (tenantStart + i) % slotCount);
  }
  return { shard: slots[0]! + 1, slots };
}

function windowSize(shards: number, slotCount: number): number {
  return shards <= 0 || shards > slotCount ? slotCount : shards;
}
