import type { HandlerContext } from "@connectrpc/connect";
import { tenantsKey } from "@hearth/rpc";
import { onlyTenant } from "@hearth/tenancy";

/** Returns the tenant of a call that cannot span several tenants. */
export function singleTenant({ values }: HandlerContext): string {
  return onlyTenant(values.get(tenantsKey));
}
