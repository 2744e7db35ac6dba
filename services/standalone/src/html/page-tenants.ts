import { DEFAULT_TENANT, parseTenants, TENANT_HEADER } from "@hearth/tenancy";
import type { FastifyRequest } from "fastify";

/**
 * Returns the tenants whose data a page should show. If multi-tenancy is enabled and the request
 * has no tenant header, the list is empty.
 */
export function tenantsOf({ headers }: FastifyRequest, multitenancyEnabled: boolean): readonly string[] {
  if (!multitenancyEnabled) return [DEFAULT_TENANT];
  const header = headers[TENANT_HEADER];
  return header === undefined ? [] : parseTenants(String(header));
}
