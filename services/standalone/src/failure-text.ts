import { diskErrorOf, DomainError } from "@hearth/errors";
import { StorageError } from "@hearth/object-store";

/**
 * Formats an error for display on the command line. A problem that the user can fix gets a one-line
 * message. Anything else is treated as a bug and gets a full stack trace.
 */
export function failureText(error: unknown): string {
  if (error instanceof StorageError) return error.report;
  const failure = diskErrorOf(error, "a file");
  if (failure) return failure.report;
  if (error instanceof DomainError) return error.message;
  return error instanceof Error && error.stack !== undefined ? error.stack : String(error);
}
