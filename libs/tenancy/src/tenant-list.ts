import { InvalidArgumentError, UnauthenticatedError } from "@hearth/errors";

import { noTenant } from "./tenant-id.ts";

/** The name that all requests for several tenants are charged to. No tenant can have this ID. */
const SEVERAL_TENANTS = "<several>";

/**
 * Returns a request's fairness key: the name that it is charged to in limits on memory and threads,
 * and in metric labels. It is normally the tenant's ID. All lists of several tenants get the same
 * name, because a caller can invent any number of lists. Requests without a tenant share the empty
 * name.
 */
export function fairnessKeyOf(tenants: readonly string[]): string {
  return tenants.length > 1 ? SEVERAL_TENANTS : (tenants[0] ?? "");
}

/**
 * Returns the tenant that a push or an upload belongs to.
 *
 * @throws {UnauthenticatedError} unless there is exactly one tenant.
 */
export function tenantOfPush(tenants: readonly string[]): string {
  if (tenants.length === 0) throw noTenant();
  if (tenants.length === 1) return tenants[0]!;
  throw new UnauthenticatedError({
    reason: "no_tenant",
    problem: "multiple org IDs present",
    separator: ": ",
    remedy: "set the header X-Scope-OrgID to a single tenant for writes",
  });
}

/**
 * Returns the tenant of any other call that cannot span several tenants.
 *
 * @param problem - the start of the error message.
 * @throws {InvalidArgumentError} unless there is exactly one tenant.
 */
export function onlyTenant(tenants: readonly string[], problem = "multiple org IDs present"): string {
  if (tenants.length === 1) return tenants[0]!;
  throw new InvalidArgumentError(`${problem}: set the header X-Scope-OrgID to a single tenant`);
}
