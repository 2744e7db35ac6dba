import { Code } from "./code.ts";
import { DomainError } from "./domain-error.ts";

/** Default delay before a client should retry (`Retry-After`, gRPC `RetryInfo`). */
export const RETRY_AFTER_MS = 1_000;

const RETRYABLE: ReadonlySet<Code> = new Set([Code.Unavailable, Code.Aborted, Code.ResourceExhausted]);

/**
 * Returns whether the protocol lets a client send the same request again. What becomes of work
 * whose requests have failed for good is decided by `failureClassOf`.
 */
export function isRetryable(error: unknown): boolean {
  return error instanceof DomainError && RETRYABLE.has(error.code);
}
