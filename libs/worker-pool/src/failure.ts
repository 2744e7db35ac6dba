/**
 * An error converted to plain data so that it can be sent between threads. Sending the error object
 * itself would lose its class and custom fields, such as the code of a {@link DomainError}.
 */
import {
  AlreadyExistsError,
  CanceledError,
  Code,
  DataLossError,
  DeadlineExceededError,
  DomainError,
  FailedPreconditionError,
  type FailureClass,
  failureClassOf,
  InternalError,
  InvalidArgumentError,
  InvariantError,
  NotFoundError,
  type Rejection,
  ResourceExhaustedError,
  UnauthenticatedError,
  UnavailableError,
  UnimplementedError,
} from "@hearth/errors";

export interface Failure {
  readonly type: "domain" | "invariant" | "other";
  readonly failureClass: FailureClass;
  readonly name: string;
  readonly message: string;
  /** The error code if `type` is `domain`, and undefined otherwise. */
  readonly code: Code | undefined;
  readonly retryAfterMs: number | undefined;
  readonly rejection?: Rejection | undefined;
  /** Stack trace of the original error, for the log. */
  readonly stack: string;
}

type DomainErrorClass = new (
  what: string | Rejection,
  options: ErrorOptions & { retryAfterMs?: number },
) => DomainError;

const CLASSES = new Map<Code, DomainErrorClass>([
  [Code.InvalidArgument, InvalidArgumentError],
  [Code.Unauthenticated, UnauthenticatedError],
  [Code.NotFound, NotFoundError],
  [Code.AlreadyExists, AlreadyExistsError],
  [Code.FailedPrecondition, FailedPreconditionError],
  [Code.ResourceExhausted, ResourceExhaustedError],
  [Code.Unavailable, UnavailableError],
  [Code.DeadlineExceeded, DeadlineExceededError],
  [Code.Canceled, CanceledError],
  [Code.Unimplemented, UnimplementedError],
  [Code.DataLoss, DataLossError],
]);

/**
 * Converts a thrown value to plain data. If the value is not an `Error`, its string form is used as
 * the message.
 */
export function encodeFailure(error: unknown): Failure {
  const { name, message, stack } = error instanceof Error ? error : new Error(String(error));
  const failureClass = failureClassOf(error);
  const common = {
    failureClass,
    name,
    message,
    stack: stack ?? "",
    code: undefined,
    retryAfterMs: undefined,
  };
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
  const { failureClass } = failure;
  const error = rebuild(failure);
  error.stack = failure.stack;
  return failureClassOf(error) === failureClass ? error : Object.assign(error, { failureClass });
}

function rebuild({ type, code, name, message, retryAfterMs, rejection }: Failure): Error {
  if (type === "invariant") return new InvariantError(message);
  if (code === undefined) return Object.assign(new Error(message), { name });
  const DomainErrorOfCode = CLASSES.get(code) ?? InternalError;
  const error = new DomainErrorOfCode(
    rejection ?? message,
    retryAfterMs === undefined ? {} : { retryAfterMs },
  );
  error.name = name;
  return error;
}
