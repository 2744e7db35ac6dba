import {
  diskErrorOf,
  DomainError,
  FailedPreconditionError,
  storageFailure,
  UnavailableError,
} from "@hearth/errors";

import { ObjectNotFoundError, ObjectUnreadableError } from "../object-store.ts";

/** Returns the system's error name, such as `ENOENT`. */
export function errnoOf(error: unknown): string | undefined {
  const code: unknown =
    typeof error === "object" && error !== null && "code" in error ? error.code : undefined;
  return typeof code === "string" ? code : undefined;
}

/** Returns whether an error says that a path, or one of its parent folders, does not exist. */
export function isMissingPath(error: unknown): boolean {
  return errnoOf(error) === "ENOENT" || errnoOf(error) === "ENOTDIR";
}

/** Converts a filesystem error that occurred while reading `key` into a `DomainError`. */
export function readFailure(key: string, error: unknown): unknown {
  if (isMissingPath(error) || errnoOf(error) === "EISDIR") return new ObjectNotFoundError(key);
  return fileFailure(key, error);
}

/** Wraps a read error that affects a single object rather than the whole bucket. */
export function objectFailure(key: string, error: unknown): ObjectUnreadableError {
  return new ObjectUnreadableError(key, problemOf(error), { cause: error });
}

/** Converts the error from a failed write into a `DomainError`. */
export function writeFailure(key: string, error: unknown): unknown {
  const errno = errnoOf(error);
  if (errno === "ENOTDIR" || errno === "EISDIR" || errno === "ENOTEMPTY") {
    return new FailedPreconditionError(`object key is a folder: key=${key}`, { cause: error });
  }
  return fileFailure(key, error);
}

/**
 * Converts a system error to an `UnavailableError`. The system error's message contains file paths,
 * so we keep that error only in `cause`, which is not sent to clients.
 */
function fileFailure(key: string, error: unknown): unknown {
  if (error instanceof DomainError || errnoOf(error) === undefined) return error;
  const problem = `object storage failed: ${problemOf(error)}: key=${key}`;
  return new UnavailableError(storageFailure({ problem }), { cause: error });
}

function problemOf(error: unknown): string {
  return diskErrorOf(error, "")?.message ?? String(errnoOf(error));
}
