import { UnavailableError } from "@hearth/errors";

/**
 * Wraps an I/O error on a temporary file in an `UnavailableError`. Such an error means that the
 * local disk is full or broken, not that the blocks are bad, so the job may succeed later or on
 * another worker.
 */
export function tempFileError(error: unknown): UnavailableError {
  const { code } = error as NodeJS.ErrnoException;
  return new UnavailableError(`cannot use a temporary file: errno=${code}`, { cause: error });
}
