import { type ContextKey, createContextKey, type HandlerContext } from "@connectrpc/connect";
import { type Caller, onlyTenant } from "@hearth/tenancy";

/**
 * The IDs of the tenants that a call is made for, sorted and without duplicates. A write has
 * exactly one tenant, while a read may have several.
 */
export type Tenants = readonly string[];

/**
 * The context key under which `requestGate` stores the list of tenants of the caller.
 * The list is empty for services that do not require a tenant.
 */
export const tenantsKey: ContextKey<Tenants> = createContextKey<Tenants>([], { description: "tenants" });

/** Returns the call's tenant, and throws an `InvalidArgumentError` unless there is exactly one. */
export function singleTenant({ values }: HandlerContext): string {
  return onlyTenant(values.get(tenantsKey));
}

/** The context key for the sender of a call from a client. The server sets it. */
export const callerKey = createContextKey<Caller | undefined>(undefined, {
  description: "caller",
});

/** The context key for the ID that identifies a request in logs. The server sets the ID. */
export const requestIdKey: ContextKey<string> = createContextKey("", { description: "request id" });

/** The caller's timeout in ms. In-process and fast-path calls set it instead of Connect's timer. */
export const callerTimeKey = createContextKey(Infinity, { description: "the caller's time" });

/** Returns how long the caller will wait. Call this when the handler starts. */
export function timeLimitMs(context: HandlerContext): number {
  return Math.min(context.timeoutMs() ?? Infinity, context.values.get(callerTimeKey));
}
