import type { BlockMeta } from "@hearth/proto/hearth/block/v1";

/** Lists the tenants that have data in a block, each with its sorted service names. */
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
