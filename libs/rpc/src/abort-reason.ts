import { Code, ConnectError } from "@connectrpc/connect";
import { CanceledError, DomainError } from "@hearth/errors";

import { fromConnectError } from "./error-mapping.ts";

/**
 * The reason with which we abort a call's signal once the call has finished. Without an explicit
 * reason, Node would create a `DOMException` and capture a stack trace each time. That overhead is
 * significant for small calls.
 */
export const CALL_IS_OVER = new CanceledError("the call is over");

/**
 * Returns a signal's abort reason as a `DomainError`. If the client simply disconnected, the result
 * is a `CanceledError`.
 */
export function abortReason(signal: AbortSignal): DomainError {
  const reason: unknown = signal.reason;
  if (reason instanceof DomainError) return reason;
  // Connect reports a client's reset of its HTTP/2 stream as `Internal`. That is a cancellation.
  if (reason instanceof ConnectError && reason.code !== Code.Internal) return fromConnectError(reason);
  return new CanceledError("the call was canceled", { cause: reason });
}

/** Returns whether `error` only reports that a signal was aborted, as opposed to a real failure. */
export function isAbort(error: unknown): boolean {
  return error instanceof CanceledError || (error instanceof Error && error.name === "AbortError");
}
