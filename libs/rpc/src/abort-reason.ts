import { ConnectError } from "@connectrpc/connect";
import { CanceledError, DomainError } from "@hearth/errors";

import { fromConnectError } from "./error-mapping.ts";

/**
 * The abort reason given to a call's signal once the call has finished. If we passed no reason,
 * Node would create a `DOMException` with a stack trace every time, which would account for much of
 * the cost of a small call.
 */
export const CALL_IS_OVER = new CanceledError("the call is over");

/**
 * Returns the reason of an aborted signal as a `DomainError`. If the caller simply disconnected,
 * the result is a `CanceledError`.
 */
export function abortReason(signal: AbortSignal): DomainError {
  const reason: unknown = signal.reason;
  if (reason instanceof DomainError || reason instanceof ConnectError) return fromConnectError(reason);
  return new CanceledError("the call was canceled", { cause: reason });
}

/** Returns whether `error` only reports that a signal was aborted, as opposed to a real failure. */
export function isAbort(error: unknown): boolean {
  return error instanceof CanceledError || (error instanceof Error && error.name === "AbortError");
}
