import { diskErrorOf } from "./disk-error.ts";
import { DomainError } from "./domain-error.ts";

/**
 * Formats an error for the operator. A problem that they can fix gets a one-line message, which is
 * the error's `report` if it has one, since that includes details that clients must not see.
 * Anything else is treated as a bug and gets a full stack trace.
 */
export function failureText(error: unknown): string {
  if (error instanceof DomainError && "report" in error) return String(error.report);
  const failure = diskErrorOf(error, "a file");
  if (failure) return failure.report;
  if (error instanceof DomainError) return operatorMessage(error);
  return error instanceof Error && error.stack !== undefined ? error.stack : String(error);
}

/** Returns an error's message plus the first operator-only details in its chain of causes. */
export function operatorMessage(error: Error): string {
  for (let cause: unknown = error; cause instanceof DomainError; cause = cause.cause)
    if (cause.operatorFacts) return `${error.message}: ${cause.operatorFacts}`;
  return error.message;
}
