import type { IncomingMessage, ServerResponse } from "node:http";

import { ResourceExhaustedError, RETRY_AFTER_MS } from "@hearth/errors";

/** The fraction of the memory limit that a single tenant may use. */
const TENANT_SHARE = 0.5;
/**
 * The fraction of the memory limit that is reserved for small tenants. Without this reserve, a few
 * large tenants could occupy all of the memory.
 */
const RESERVED_SHARE = 0.25;
/** A tenant counts as small while it uses no more than this fraction of the memory limit. */
const SMALL_TENANT_SHARE = 1 / 32;

/**
 * Limits the total memory held by the bodies of client requests. (The size of an individual body is
 * limited elsewhere.) Both the received and the decompressed bytes count against the limit until
 * the response ends. A single tenant may use at most half of the limit.
 *
 * A request is never refused while it is the only request in memory, because a retry would have no
 * better chance of fitting.
 */
export class RequestMemory {
  readonly #maxBytes: number;
  readonly #bytesOf = new Map<string, number>();
  #bytes = 0;

  /** Creates a limiter that allows `maxBytes` in total. Pass 0 to disable the limit. */
  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** The total size of the request bodies currently in memory. */
  get bytes(): number {
    return this.#bytes;
  }

  /**
   * Starts tracking a request, so that {@link countBody} charges the request's bytes against the
   * memory limit. The bytes are released when the response closes.
   *
   * @param tenant - the result of `shareOf` for the caller's tenants.
   */
  follow(request: IncomingMessage, response: ServerResponse, tenant: string): void {
    let counted = 0;
    counters.set(request, (bytes) => {
      this.#take(tenant, bytes, counted);
      counted += bytes;
    });
    response.once("close", () => {
      counters.delete(request);
      this.#give(tenant, counted);
    });
  }

  /**
   * Charges `bytes` to the tenant, or throws if that would exceed a limit.
   *
   * @param counted - the number of bytes already charged for the same request.
   */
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
 * Charges `bytes` of request body data against the memory limit.
 *
 * @throws {ResourceExhaustedError} if this exceeds the per-tenant or the overall limit.
 */
export function countBody(request: IncomingMessage, bytes: number): void {
  counters.get(request)?.(bytes);
}

function tooMuch(
  bytes: Record<"ofTenant" | "maxOfTenant" | "all" | "maxOfAll", number>,
): ResourceExhaustedError {
  return new ResourceExhaustedError(
    {
      reason: "overloaded",
      problem:
        `too many large requests at once: tenant_bytes=${bytes.ofTenant} tenant_limit_bytes=${bytes.maxOfTenant} ` +
        `all_bytes=${bytes.all} limit_bytes=${bytes.maxOfAll}`,
      setting: "-server.max-request-memory",
      remedy: "retry, or raise -server.max-request-memory",
    },
    { retryAfterMs: RETRY_AFTER_MS },
  );
}
