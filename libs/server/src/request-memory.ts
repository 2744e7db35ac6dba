import type { IncomingMessage, ServerResponse } from "node:http";

import { ResourceExhaustedError, RETRY_AFTER_MS } from "@hearth/errors";

/** Share of the limit that a single tenant may use. */
const TENANT_SHARE = 0.5;
/**
 * Share reserved for small tenants. Without it, a few large tenants could keep all of the memory
 * occupied.
 */
const RESERVED_SHARE = 0.25;
/** Share up to which a tenant counts as small. */
const SMALL_TENANT_SHARE = 1 / 32;

/**
 * Limits the memory for request bodies of clients. A body counts from its first byte to the end of
 * the response, both as received and as decompressed. All requests together may use the whole
 * limit, and each tenant half of it. The size of a single body is limited elsewhere. A request is
 * never refused if it is the only one, since a retry could not succeed either.
 */
export class RequestMemory {
  readonly #maxBytes: number;
  readonly #bytesOf = new Map<string, number>();
  #bytes = 0;

  /** @param maxBytes - 0 for no limit. */
  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** Bytes currently in memory. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Enables {@link countBody} for this request. */
  follow(request: IncomingMessage, response: ServerResponse): void {
    let counted = 0;
    const tenant = String(request.headers["x-scope-orgid"] ?? "");
    counters.set(request, (bytes) => {
      this.#take(tenant, bytes, counted);
      counted += bytes;
    });
    response.once("close", () => {
      counters.delete(request);
      this.#give(tenant, counted);
    });
  }

  /** @param counted - bytes that the request already holds. */
  #take(tenant: string, bytes: number, counted: number): void {
    const before = this.#bytesOf.get(tenant) ?? 0;
    const ofTenant = before + bytes;
    const all = this.#bytes + bytes;
    const maxOfTenant = this.#maxBytes * TENANT_SHARE;
    const maxOfAll =
      ofTenant > this.#maxBytes * SMALL_TENANT_SHARE ? this.#maxBytes * (1 - RESERVED_SHARE) : this.#maxBytes;
    const isTooMuch =
      (before > counted && ofTenant > maxOfTenant) || (this.#bytes > counted && all > maxOfAll);
    if (this.#maxBytes > 0 && isTooMuch) throw tooMuch({ ofTenant, maxOfTenant, all, maxOfAll });
    this.#bytesOf.set(tenant, ofTenant);
    this.#bytes = all;
  }

  #give(tenant: string, bytes: number): void {
    if (bytes === 0) return;
    const left = this.#bytesOf.get(tenant)! - bytes;
    if (left > 0) this.#bytesOf.set(tenant, left);
    else this.#bytesOf.delete(tenant);
    this.#bytes -= bytes;
  }
}

const counters = new WeakMap<IncomingMessage, (bytes: number) => void>();

/**
 * Accounts for part of a request body that is kept in memory.
 *
 * @throws {ResourceExhaustedError} if the limit of the tenant or of all requests is exceeded.
 */
export function countBody(request: IncomingMessage, bytes: number): void {
  counters.get(request)?.(bytes);
}

function tooMuch(
  bytes: Record<"ofTenant" | "maxOfTenant" | "all" | "maxOfAll", number>,
): ResourceExhaustedError {
  return new ResourceExhaustedError(
    `too many large requests at once: tenant_bytes=${bytes.ofTenant} tenant_limit_bytes=${bytes.maxOfTenant} ` +
      `all_bytes=${bytes.all} limit_bytes=${bytes.maxOfAll}; retry, or raise -server.max-request-memory`,
    { retryAfterMs: RETRY_AFTER_MS },
  );
}
