/**
 * All conversions between `DomainError` and protocol errors happen in this module. Internally,
 * Hearth throws and catches `DomainError`. The code, message, rejection (structured reason and
 * remedy) and retry delay of such an error are passed on to clients. Any other error is a bug, and
 * is reported to clients only as `internal error`.
 */
import { Code, ConnectError } from "@connectrpc/connect";
import { codeToHttpStatus } from "@connectrpc/connect/protocol-connect";
import {
  CanceledError,
  DomainError,
  errorWithCode,
  FAILURE_CLASSES,
  failureClassOf,
  type GroupMember,
  impliedFailureClass,
  InternalError,
  NotLeaderError,
} from "@hearth/errors";

import {
  decodeRaftNode,
  decodeRetryInfo,
  encodeRaftNode,
  encodeRetryInfo,
  errorInfoOf,
  RAFT_NODE_TYPE,
  rejectionIn,
  RETRY_INFO_TYPE,
} from "./error-details.ts";

const INTERNAL_MESSAGE = "internal error";
/** Carries the `FailureClass`, such as `transient`, if the receiver would infer a different one. */
const FAILURE_CLASS_HEADER = "hearth-failure-class";

/**
 * Returns whether `error` is safe to show to clients. Any other error is a bug, which must be
 * logged and hidden from the client.
 */
export function isExpected(error: unknown): error is DomainError | ConnectError {
  return error instanceof DomainError || error instanceof ConnectError;
}

/**
 * Converts `error` to the `ConnectError` that is sent to the client. The original error is kept as
 * the `cause`.
 */
export function toConnectError(error: unknown): ConnectError {
  if (error instanceof ConnectError) return error;
  if (!(error instanceof DomainError)) {
    return new ConnectError(INTERNAL_MESSAGE, Code.Internal, undefined, undefined, error);
  }
  const mapped = new ConnectError(error.message, error.code, retryHeader(error), undefined, error);
  if (error.retryAfterMs !== undefined) {
    mapped.details.push({ type: RETRY_INFO_TYPE, value: encodeRetryInfo(error.retryAfterMs) });
  }
  const failureClass = failureClassOf(error);
  if (failureClass !== impliedFailureClass(error)) mapped.metadata.set(FAILURE_CLASS_HEADER, failureClass);
  if (error.rejection) mapped.details.push(errorInfoOf(error.rejection));
  if (error instanceof NotLeaderError) {
    mapped.details.push({ type: RAFT_NODE_TYPE, value: encodeRaftNode(error.leader) });
  }
  return mapped;
}

/**
 * Formats a delay for the `Retry-After` header, in whole seconds. The result is at least 1, because
 * 0 would make the client retry immediately.
 */
export function retryAfterSeconds(retryAfterMs: number): string {
  return String(Math.max(1, Math.ceil(retryAfterMs / 1000)));
}

/** Connect calls and plain HTTP routes map error codes to HTTP statuses in the same way. */
export const httpStatusOf = codeToHttpStatus;

/**
 * Converts the error from a failed remote call to a `DomainError`. Anything other than a
 * `DomainError` or a `ConnectError` is wrapped in an `InternalError`.
 */
export function fromConnectError(error: unknown): DomainError {
  if (error instanceof DomainError) return error;
  if (!(error instanceof ConnectError)) return new InternalError(INTERNAL_MESSAGE, { cause: error });
  const retryAfterMs = retryAfterOf(error);
  const failureClass = FAILURE_CLASSES.find((name) => name === error.metadata.get(FAILURE_CLASS_HEADER));
  const options = { cause: error, failureClass, retryAfterMs };
  const leader = leaderOf(error);
  if (leader !== undefined) return new NotLeaderError(error.rawMessage, { ...options, ...leader });
  return errorWithCode(error.code, rejectionIn(error) ?? error.rawMessage, options);
}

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

function retryHeader(error: DomainError): Record<string, string> | undefined {
  return error.retryAfterMs === undefined
    ? undefined
    : { "Retry-After": retryAfterSeconds(error.retryAfterMs) };
}

/**
 * Extracts the leader hint from a "not the leader" error. Returns undefined for any other error.
 */
function leaderOf(error: ConnectError): { leader: GroupMember | undefined } | undefined {
  for (const detail of error.details) {
    if ("type" in detail && detail.type === RAFT_NODE_TYPE) return { leader: decodeRaftNode(detail.value) };
  }
  return undefined;
}

/**
 * Returns the retry delay that an error asks for, in milliseconds. We prefer the `RetryInfo` detail
 * because it is exact. If the detail is missing, for example because a proxy stripped it, we use
 * the `Retry-After` header, which is in whole seconds.
 */
function retryAfterOf(error: ConnectError): number | undefined {
  for (const detail of error.details) {
    if (!("type" in detail) || detail.type !== RETRY_INFO_TYPE) continue;
    const delayMs = decodeRetryInfo(detail.value);
    if (delayMs !== undefined) return delayMs;
  }
  const header = error.metadata.get("retry-after");
  return header !== null && /^\d{1,9}$/.test(header) ? Number(header) * 1000 : undefined;
}
