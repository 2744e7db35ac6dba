import {
  Code,
  DeadlineExceededError,
  ResourceExhaustedError,
  RETRY_AFTER_MS,
  UnavailableError,
  type DomainError,
} from "@hearth/errors";
import { invalidRequest, unavailable } from "../errors.ts";

/**
 * Converts a batch failure reported by a segment writer into an error for the client.
 *
 * @param code - the Connect error code that the writer sent, which may be a code we do not
 *   recognize.
 */
export function batchError(code: number, message: string): DomainError {
  switch (code) {
    case Code.InvalidArgument:
      return invalidRequest(message);
    case Code.ResourceExhausted:
      return new ResourceExhaustedError(message, { retryAfterMs: RETRY_AFTER_MS });
    case Code.Unavailable:
      return new UnavailableError(message, { retryAfterMs: RETRY_AFTER_MS });
    case Code.DeadlineExceeded:
      return new DeadlineExceededError(message);
    default:
      // Any other code indicates a problem in the segment writer. Tell the client to retry, without
      // exposing the internal details.
      return unavailable("a segment writer could not store the profiles", { cause: new Error(message) });
  }
}
