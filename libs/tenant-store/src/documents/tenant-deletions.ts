/*
 * The metastore is the only authority on deletions. Data in the bucket is checked against it on
 * every read, so the data disappears at once, long before its objects are removed. Data in memory
 * is dropped instead: the component that holds it registers here, and is told about each deletion.
 */
import { deletesTenant, deletionInForceFromWire, type DeletionInForce } from "@hearth/block/deletions";
import type { GetDeletionsInForceResponse } from "@hearth/proto/hearth/metastore/v1";
import { deadline, yieldToEventLoop, type Clock } from "@hearth/runtime";

import { TENANT_DATA, type DeletableKind } from "./tenant-data.ts";

const POLL_INTERVAL_MS = 5000;
const CATCH_UP_TIMEOUT_MS = 1500;
/** How far the metastore's clock may be behind the clock of this process. */
const CLOCK_MARGIN_MS = 60 * 60_000;

type Response = Pick<GetDeletionsInForceResponse, "lastNumber" | "tenantDeletedMs" | "deletions">;

export interface TenantDeletionsDeps {
  /** Calls the metastore's `GetDeletionsInForce`. */
  readonly fetch: (
    request: { tenants: string[]; afterNumber?: bigint },
    signal: AbortSignal,
  ) => Promise<Response>;
  readonly clock: Clock;
}

interface Listener {
  readonly kind: DeletableKind;
  readonly forget: (deletion: DeletionInForce) => void;
}

/** Tells the components of a process which data has been deleted. */
export class TenantDeletions {
  readonly #deps: TenantDeletionsDeps;
  readonly #listeners: Listener[] = [];
  /** The number of the last deletion that the listeners were told about. */
  #appliedNumber = 0;
  /** The earliest time that the clock has shown. It may have been ahead at the start. */
  #startMs: number;

  constructor(deps: TenantDeletionsDeps) {
    this.#deps = deps;
    this.#startMs = deps.clock.nowMs();
  }

  /** Returns the time before which everything of the tenant is deleted, or 0. */
  async tenantDeletedMs(tenant: string, signal: AbortSignal): Promise<number> {
    return Number((await this.#deps.fetch({ tenants: [tenant] }, signal)).tenantDeletedMs);
  }

  /** Returns the latest deletion number. All future deletions get higher numbers. */
  async lastNumber(tenants: readonly string[], signal: AbortSignal): Promise<number> {
    return Number((await this.#deps.fetch({ tenants: [...tenants] }, signal)).lastNumber);
  }

  /**
   * Yields the deletions of `tenants` (of all, if it is empty) whose number exceeds `number`,
   * oldest first.
   */
  async *after(
    number: number,
    tenants: readonly string[],
    signal: AbortSignal,
  ): AsyncGenerator<DeletionInForce> {
    const { deletions } = await this.#deps.fetch(
      { tenants: [...tenants], afterNumber: BigInt(number) },
      signal,
    );
    for (const wire of deletions) {
      // Compiling and applying a selector takes time, and there may be thousands of them.
      await yieldToEventLoop();
      const deletion = deletionInForceFromWire(wire);
      if (deletion) yield deletion;
    }
  }

  /** Calls `forget` once for each deletion that applies to this kind of data. */
  register(kind: DeletableKind, forget: Listener["forget"]): void {
    this.#listeners.push({ kind, forget });
  }

  /**
   * Applies new deletions to the data in this process's memory. If the metastore does not respond
   * quickly, this method returns anyway, and a later call applies them.
   */
  async catchUp(signal: AbortSignal): Promise<void> {
    using limit = deadline(CATCH_UP_TIMEOUT_MS, this.#deps.clock, signal);
    this.#startMs = Math.min(this.#startMs, this.#deps.clock.nowMs());
    // A deletion's number is never less than the Unix time of its request, in ms. Deletions from
    // before the start of this process cannot affect its memory.
    const number = Math.max(this.#appliedNumber, Math.floor(this.#startMs) - CLOCK_MARGIN_MS);
    // Errors are ignored, since the readiness check reports an unreachable metastore.
    const deletions = await Array.fromAsync(this.after(number, [], limit.signal)).catch(() => []);
    for (const deletion of deletions) {
      if (deletion.number <= this.#appliedNumber) continue;
      this.#appliedNumber = deletion.number;
      for (const { kind, forget } of this.#listeners)
        if (TENANT_DATA[kind].deletedWith === "profiles" || deletesTenant(deletion)) forget(deletion);
      await yieldToEventLoop();
    }
  }

  /** Calls {@link catchUp} every few seconds. Rejects when `stop` is aborted. */
  async followUntil(stop: AbortSignal): Promise<void> {
    for (;;) {
      await this.#deps.clock.sleep(POLL_INTERVAL_MS, stop);
      await this.catchUp(stop);
    }
  }
}
