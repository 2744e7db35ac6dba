import type { IncomingHttpHeaders } from "node:http";

import { UnauthenticatedError } from "@hearth/errors";

import { isDirectAndLocal } from "./local-request.ts";
import { checkTenantId, DEFAULT_TENANT, noTenant, parseTenants, TENANT_HEADER } from "./tenant-id.ts";

export interface CallerSettings {
  /** If this is false, every caller is {@link DEFAULT_TENANT}, whatever its headers say. */
  readonly multitenancyEnabled: boolean;
}

/** The parts of a request that identify its caller. */
export interface CallingRequest {
  readonly headers: IncomingHttpHeaders;
  readonly remoteAddress: string | undefined;
}

/**
 * Says who sent a request. The server creates one `Caller` per request before it reads the body,
 * and all other code asks that object instead of the headers. Creating it never fails, because
 * probes and operator pages need no tenant.
 */
export class Caller {
  /** The caller's tenants, sorted and distinct. The list is empty if it names no valid tenant. */
  readonly tenants: readonly string[] = [];
  /** Says what is wrong with the tenants that the caller named, if it named any. */
  readonly problem: UnauthenticatedError | undefined;
  readonly #request: CallingRequest;

  /**
   * Creates the caller on whose behalf one of Hearth's own services works. It is never local.
   *
   * @throws {UnauthenticatedError} if an ID is invalid.
   */
  static forTenants(tenants: readonly string[]): Caller {
    for (const id of tenants) checkTenantId(id);
    const headers = { [TENANT_HEADER]: tenants.join("|") };
    return new Caller({ headers, remoteAddress: undefined }, { multitenancyEnabled: true });
  }

  constructor(request: CallingRequest, { multitenancyEnabled }: CallerSettings) {
    this.#request = request;
    const header = request.headers[TENANT_HEADER];
    try {
      if (!multitenancyEnabled) this.tenants = [DEFAULT_TENANT];
      else if (header !== undefined) this.tenants = parseTenants(String(header));
    } catch (error) {
      if (!(error instanceof UnauthenticatedError)) throw error;
      this.problem = error;
    }
  }

  /** Whether the caller is on this machine and did not come through a proxy. */
  get isLocal(): boolean {
    return isDirectAndLocal(this.#request.remoteAddress, this.#request.headers);
  }

  /**
   * Returns the tenants for a request that needs at least one.
   *
   * @throws {UnauthenticatedError} if the caller names no valid tenant.
   */
  requireTenants(): readonly string[] {
    if (this.tenants.length === 0) throw this.problem ?? noTenant();
    return this.tenants;
  }
}
