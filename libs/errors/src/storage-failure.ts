import { Code } from "./code.ts";
import { DomainError } from "./domain-error.ts";

/**
 * Every error that the bucket causes starts with these words. An error loses its class when it
 * passes between threads or processes, but its code and its message survive.
 */
export const STORAGE_FAILED = "object storage failed";

type StorageFailure = DomainError & { readonly message: `${typeof STORAGE_FAILED}${string}` };

/**
 * Returns whether the bucket is the cause of an error. Pass such an error on as it is, because
 * wrapping it would blame the service that merely reported it.
 */
export function isStorageFailure(error: unknown): error is StorageFailure {
  return (
    error instanceof DomainError &&
    error.code === Code.Unavailable &&
    error.message.startsWith(STORAGE_FAILED)
  );
}
