/**
 * An error converted to plain data so that it can be sent between threads. Sending the error object
 * itself would lose its class and custom fields, such as the code of a {@link DomainError}.
 */
import {
  type Code,
  DomainError,
  errorWithCode,
  type FailureClass,
  failureClassOf,
  InvariantError,
  type Rejection,
} from "@hearth/errors";

export interface Failure {
  readonly type: "domain" | "invariant" | "other";
  readonly failureClass: FailureClass;
  readonly name: string;
  readonly message: string;
  /** The error code if `type` is `domain`, and undefined otherwise. */
  readonly code?: Code;
  readonly retryAfterMs?: number | undefined;
  readonly rejection?: Rejection | undefined;
  /** Stack trace of the original error, for the log. */
  readonly stack: string;
}

/**
 * Converts a thrown value to plain data. If the value is not an `Error`, its string form is used as
 * the message.
 */
export function encodeFailure(error: unknown): Failure {
  const { name, message, stack } = error instanceof Error ? error : new Error(String(error));
  const failureClass = failureClassOf(error);
  const common = { failureClass, name, message, stack: stack ?? "" };
  if (error instanceof DomainError) {
    const { code, retryAfterMs, rejection } = error;
    return { ...common, type: "domain", code, retryAfterMs, rejection };
  }
  return { ...common, type: error instanceof InvariantError ? "invariant" : "other" };
}

/**
 * Rebuilds an error from a {@link Failure}, keeping the original stack trace. For a domain error,
 * the error code determines which class is used.
 */
export function decodeFailure(failure: Failure): Error {
  const { failureClass, stack } = failure;
  const error = Object.assign(rebuild(failure), { stack });
  return failureClassOf(error) === failureClass ? error : Object.assign(error, { failureClass });
}

function rebuild({ type, code, name, message, retryAfterMs, rejection }: Failure): Error {
  if (type === "invariant") return new InvariantError(message);
  const error =
    code === undefined ? new Error(message) : errorWithCode(code, rejection ?? message, { retryAfterMs });
  return Object.assign(error, { name });
}
