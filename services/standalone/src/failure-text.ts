import { diskErrorOf, DomainError } from "@hearth/errors";
import { StorageError } from "@hearth/object-store";

/**
 * Formats an error for the person who ran a command: one line if they can fix the cause, or the
 * stack trace of a defect.
 */
export function failureText(error: unknown): string {
  if (error instanceof StorageError) return error.report;
  const failure = diskErrorOf(error, "a file");
  if (failure) return failure.report;
  if (error instanceof DomainError) return error.message;
  return error instanceof Error && error.stack !== undefined ? error.stack : String(error);
}
