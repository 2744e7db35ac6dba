import { noTenant, severalTenants } from "@hearth/tenancy";

/**
 * Returns the single tenant that a push belongs to.
 *
 * @throws {UnauthenticatedError} if the request does not specify exactly one tenant.
 */
export function onlyTenant(tenants: readonly string[]): string {
  const [tenant, ...others] = tenants;
  if (tenant === undefined) throw noTenant();
  if (others.length > 0) throw severalTenants();
  return tenant;
}
