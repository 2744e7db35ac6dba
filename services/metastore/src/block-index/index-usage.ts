import type { Stepwise } from "@hearth/runtime";
import { type BlockIndex, PARTITION_MS } from "./block-index.ts";
import type { TenantNames } from "./vocabulary.ts";

/** Service and profile type names stay known for a day, so that a nightly job is not new again. */
const RECENT_MS = 24 * 60 * 60_000;
/**
 * A service can fill the index without new names, by combining its profile types in ever new ways.
 * From this multiple of the quota on, such a service is reported as `overgrown`.
 */
const OVERGROWN_FACTOR = 2;

export interface UsageQuery {
  readonly tenant: string;
  readonly quotaBytes: number;
  readonly names: readonly { readonly serviceName: string; readonly profileTypes: readonly string[] }[];
  readonly nowMs: number;
}

export interface IndexUsage {
  /** The size of the tenant's names in the recent partition that has the most. */
  readonly usedBytes: number;
  /** The state of each of the names. See `NamesState` in metastore.proto. */
  readonly states: readonly ("new" | "known" | "overgrown")[];
}

/**
 * Measures a tenant's part of the index. Partitions (six hours each) share the names that stay in
 * use, so we take the largest of the recent ones rather than their sum.
 */
export function* indexUsage(index: BlockIndex, query: UsageQuery): Stepwise<IndexUsage> {
  const { tenant, quotaBytes, names, nowMs } = query;
  const partitions = index
    .partitions()
    .filter(([number]) => (number + 1) * PARTITION_MS > nowMs - RECENT_MS)
    .map(([number]) => index.activate(number));
  const recent: Readonly<TenantNames>[] = [];
  for (const { vocabulary } of partitions) {
    const found = yield* vocabulary.namesOf(tenant);
    if (found) recent.push(found);
  }
  const usedBytes = Math.max(0, ...recent.map(({ sizeBytes }) => sizeBytes));
  const isFarBeyond = usedBytes >= OVERGROWN_FACTOR * quotaBytes;
  const states = names.map(({ serviceName, profileTypes }) => {
    const found = recent.flatMap(({ services }) => services.get(serviceName) ?? []);
    if (isFarBeyond && found.some(({ listBytes, nameBytes }) => listBytes > 2 * nameBytes))
      return "overgrown";
    const isKnown = (type: string): boolean => found.some((service) => service.profileTypes.has(type));
    return profileTypes.every(isKnown) ? "known" : "new";
  });
  return { usedBytes, states };
}
