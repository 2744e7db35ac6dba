import type { Message } from "@bufbuild/protobuf";
import { createContextKey, type Interceptor } from "@connectrpc/connect";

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
