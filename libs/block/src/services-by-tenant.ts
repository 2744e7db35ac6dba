import type { BlockMeta } from "@hearth/proto/hearth/block/v1";

/**
 * Returns the tenants that have data in a block, along with each tenant's services in that block.
 */
export function servicesByTenant({
  datasets,
  stringTable,
}: BlockMeta): { tenant: string; services: string[] }[] {
  const text = (index: number): string => stringTable[index] ?? "";
  const byTenant = Map.groupBy(datasets, ({ tenant }) => text(tenant));
  return Array.from(byTenant, ([tenant, own]) => ({
    tenant,
    services: [...new Set(own.map(({ name }) => text(name)))].sort(),
  }));
}
