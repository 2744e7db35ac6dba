import {
  Code,
  DeadlineExceededError,
  RejectedError,
  ResourceExhaustedError,
  RETRY,
  RETRY_AFTER_MS,
  UnavailableError,
  type DomainError,
} from "@hearth/errors";

/**
 * Converts a batch failure reported by a segment writer into an error for the client.
 *
 * @param code - the Connect error code that the writer sent, which may be a code we do not
 *   recognize.
 */
export function batchError(code: number, message: string): DomainError {
  switch (code) {
    case Code.InvalidArgument:
      return new RejectedError({ reason: "invalid_request", problem: message });
    case Code.ResourceExhausted:
      return new ResourceExhaustedError(message, { retryAfterMs: RETRY_AFTER_MS });
    case Code.Unavailable:
      return new UnavailableError(message, { retryAfterMs: RETRY_AFTER_MS });
    case Code.DeadlineExceeded:
      return new DeadlineExceededError(message);
    default:
      // Any other code indicates a problem in the segment writer. Tell the client to retry, without
      // exposing the internal details.
      return new UnavailableError(
        { reason: "unavailable", problem: "a segment writer could not store the profiles", remedy: RETRY },
        {
          cause: new Error(message),
          retryAfterMs: RETRY_AFTER_MS,
        },
      );
  }
}
