import type { Message } from "@bufbuild/protobuf";
import {
  type ContextKey,
  createContextKey,
  type HandlerContext,
  type Interceptor,
} from "@connectrpc/connect";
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

/**
 * The caller's timeout in ms. In-process calls and the server's unary calls set it instead of
 * Connect's timer, which would also count the time in which this process could not run.
 */
export const callerTimeKey = createContextKey(Infinity, { description: "the caller's time" });

/** Returns how long the caller will wait. Call this when the handler starts. */
export function timeLimitMs(context: HandlerContext): number {
  return Math.min(context.timeoutMs() ?? Infinity, context.values.get(callerTimeKey));
}

/** A large request message that our server decoded directly, bypassing Connect's decoder. */
export interface ReceivedMessage {
  readonly message: Message;
  /**
   * The encoded message. The `bytes` fields in the decoded `message` are views into this buffer.
   */
  readonly bytes: Uint8Array;
  /** Set if `bytes` are still compressed, in which case `message` is empty. */
  readonly compression?: "zstd";
}

/**
 * The context key under which the server stores a large request that it has already decoded.
 * Connect would copy the body several times on the main thread before decoding it. To avoid that,
 * the server gives Connect an empty body, and {@link receivedMessageInterceptor} later swaps in the
 * real message.
 */
export const receivedMessageKey = createContextKey<ReceivedMessage | undefined>(undefined, {
  description: "received message",
});

/**
 * Returns an interceptor that replaces the request's message with the message that the server has
 * already decoded, if any (see {@link receivedMessageKey}). This interceptor must run before any
 * other interceptor reads the message.
 */
export function receivedMessageInterceptor(): Interceptor {
  return (next) => async (request) => {
    const received = request.contextValues.get(receivedMessageKey);
    return received === undefined || request.stream
      ? next(request)
      : next({ ...request, message: received.message });
  };
}
