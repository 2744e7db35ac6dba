import { DomainError, InternalError, rejectionOf, RestatedError } from "@hearth/errors";
import { isAbort, isExpected } from "@hearth/rpc";
import { HttpRejection } from "@hearth/server";

/**
 * Rethrows the error of a push with a reason, so that the client always receives error details.
 * Errors from general code, such as that for timeouts, threads and connections, have no reason yet.
 */
export function throwWithReason(error: unknown): never {
  if (error instanceof DomainError) throw withRejection(error);
  if (isExpected(error) || error instanceof HttpRejection || isAbort(error)) throw error;
  throw new InternalError({ reason: "internal_error", problem: "internal error" }, { cause: error });
}

export function withRejection(error: DomainError): DomainError {
  return error.rejection ? error : new RestatedError(error, rejectionOf(error));
}
