import type { HandlerContext } from "@connectrpc/connect";
import { InvalidArgumentError } from "@hearth/errors";
import { tenantsKey } from "@hearth/rpc";

/** Returns the tenant of a call that cannot span several tenants. */
export function singleTenant({ values }: HandlerContext): string {
  const [tenant, ...others] = values.get(tenantsKey);
  if (tenant !== undefined && others.length === 0) return tenant;
  throw new InvalidArgumentError("multiple org IDs present: set the header X-Scope-OrgID to a single tenant");
}
