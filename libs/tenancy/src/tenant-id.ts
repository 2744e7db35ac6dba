import { shorten, UnauthenticatedError } from "@hearth/errors";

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
  return new UnauthenticatedError("no org id: set the header X-Scope-OrgID to the tenant");
}

/** Creates the error for a write request that names more than one tenant. */
export function severalTenants(): UnauthenticatedError {
  return new UnauthenticatedError(
    "multiple org IDs present: set the header X-Scope-OrgID to a single tenant for writes",
  );
}

/**
 * Parses the tenant header of a read request, such as `a|b`, and returns the distinct tenant IDs in
 * sorted order. An ID may be followed by `:` and metadata, which is ignored.
 *
 * @param header - the value of {@link TENANT_HEADER}, if the request has that header.
 * @throws {UnauthenticatedError} if the header names no tenant or contains an invalid ID.
 */
export function parseTenants(header: string | null | undefined): readonly string[] {
  if (!header) throw noTenant();
  const ids = new Set(header.split("|").map((part) => part.split(":", 1)[0] ?? ""));
  for (const id of ids) checkTenantId(id);
  // Tenant IDs are ASCII, so the default sort orders them bytewise.
  return [...ids].sort();
}

/**
 * Parses the tenant header of a write request, which must name exactly one tenant. Repeating the
 * same ID, as in `a|a`, is allowed.
 *
 * @throws {UnauthenticatedError} if {@link parseTenants} rejects the header, or if the header names
 *   several tenants.
 */
export function parseTenant(header: string | null | undefined): string {
  const [tenant = "", ...others] = parseTenants(header);
  if (others.length > 0) throw severalTenants();
  return tenant;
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
    throw new UnauthenticatedError(
      `tenant ID '${shorten(id)}' contains unsupported character '${unsupported[0]}': use letters, digits and !_.*'()-`,
    );
  }
  if (id.length > MAX_TENANT_ID_BYTES) {
    throw new UnauthenticatedError(
      `tenant ID is too long: max ${MAX_TENANT_ID_BYTES} characters, got ${id.length}`,
    );
  }
  if (id === "." || id === "..")
    throw new UnauthenticatedError(
      "tenant ID is '.' or '..', which are reserved for directories; use another one",
    );
}
