import { DEFAULT_TENANT, parseTenant, parseTenants } from "./tenant-id.ts";

/**
 * Determines the tenants of a request. Only this module needs to know whether multi-tenancy is
 * enabled.
 */
export interface TenantResolver {
  /**
   * Returns the tenant of a write request.
   *
   * @param header - the value of the `X-Scope-OrgID` header.
   * @throws {UnauthenticatedError} if the header does not name exactly one valid tenant.
   */
  forWrite(header: string | null | undefined): string;
  /**
   * Returns the tenants of a read request as a sorted, non-empty list.
   *
   * @throws {UnauthenticatedError} if the header names no tenant or contains an invalid ID.
   */
  forRead(header: string | null | undefined): readonly string[];
}

/**
 * Creates a tenant resolver. If multi-tenancy is disabled, the resolver ignores the header and
 * attributes every request to {@link DEFAULT_TENANT}.
 */
export function tenantResolver(options: { multitenancyEnabled: boolean }): TenantResolver {
  if (options.multitenancyEnabled) return { forWrite: parseTenant, forRead: parseTenants };
  return { forWrite: () => DEFAULT_TENANT, forRead: () => [DEFAULT_TENANT] };
}
