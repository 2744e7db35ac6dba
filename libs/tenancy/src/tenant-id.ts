import { InvalidArgumentError, shorten, UnauthenticatedError } from "@hearth/errors";

/** The name of the HTTP header (or gRPC metadata key) that carries a request's tenant IDs. */
export const TENANT_HEADER = "x-scope-orgid";

/** The tenant that owns all data when multi-tenancy is disabled. */
export const DEFAULT_TENANT = "anonymous";

const MAX_TENANT_ID_BYTES = 150;
const UNSUPPORTED_CHARACTER = /[^A-Za-z0-9!_.*'()-]/u;

/**
 * Creates the error for a request without a tenant ID. The message starts with "no org id", as it
 * does in Pyroscope, because clients may match on that text.
 */
export function noTenant(): UnauthenticatedError {
  return new UnauthenticatedError({
    reason: "no_tenant",
    problem: "no org id",
    separator: ": ",
    remedy: "set the header X-Scope-OrgID to the tenant",
  });
}

/**
 * Parses the tenant header, such as `a|b`, and returns the distinct tenant IDs in sorted order. An
 * ID may be followed by `:` and metadata, which is ignored.
 *
 * @param header - the value of {@link TENANT_HEADER}. Node and proxies join the values of a
 *   repeated header with commas.
 * @throws {UnauthenticatedError} if the header names no tenant, contains an invalid ID, or is
 *   repeated with different tenants.
 */
export function parseTenants(header: string): readonly string[] {
  const [first = "", ...repeats] = header.split(",");
  const tenants = parseList(first);
  // A proxy that adds the header without removing the caller's own sends both. We cannot tell
  // which one to believe.
  if (repeats.some((repeat) => repeat.trim() === "" || parseList(repeat).join() !== tenants.join())) {
    throw new UnauthenticatedError({
      reason: "no_tenant",
      problem: `conflicting org IDs: the header X-Scope-OrgID has several values: '${shorten(header)}'`,
      remedy:
        "send it once, and make proxies replace it instead of adding to it. To query several tenants, write a|b",
    });
  }
  return tenants;
}

/**
 * Checks that a tenant ID is safe to use in object keys and metrics.
 *
 * @throws {UnauthenticatedError} if the ID is invalid. The message describes the first problem
 *   found.
 */
export function checkTenantId(id: string): void {
  if (id === "") throw noTenant();
  const unsupported = UNSUPPORTED_CHARACTER.exec(id);
  if (unsupported) {
    throw new UnauthenticatedError({
      reason: "no_tenant",
      problem: `tenant ID '${shorten(id)}' contains unsupported character '${unsupported[0]}'`,
      separator: ": ",
      remedy: "use letters, digits and !_.*'()-",
    });
  }
  if (id.length > MAX_TENANT_ID_BYTES) {
    throw new UnauthenticatedError({
      reason: "no_tenant",
      problem: `tenant ID is too long: max ${MAX_TENANT_ID_BYTES} characters, got ${id.length}`,
    });
  }
  if (id === "." || id === "..")
    throw new UnauthenticatedError({
      reason: "no_tenant",
      problem: "tenant ID is '.' or '..', which are reserved for directories",
      remedy: "use another one",
    });
}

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

function parseList(value: string): readonly string[] {
  const parts = value.trim().split("|");
  const ids = new Set(parts.map((part) => part.split(":", 1)[0] ?? ""));
  for (const id of ids) checkTenantId(id);
  // Tenant IDs are ASCII, so the default sort orders them bytewise.
  return [...ids].sort();
}
