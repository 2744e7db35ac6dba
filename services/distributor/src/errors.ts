import { RejectedError, RETRY, RETRY_AFTER_MS, UnavailableError } from "@hearth/errors";

/** Thrown when a body cannot be parsed as a profile. `/ingest` responds with 422, not 400. */
export class UnreadableProfileError extends RejectedError {}

/** Creates the error for a request that is malformed as a whole. */
export function invalidRequest(problem: string, remedy?: string, options?: ErrorOptions): RejectedError {
  return new RejectedError({ reason: "invalid_request", problem, remedy }, options);
}

/** Creates the error for profiles that could not be stored now, and should be sent again. */
export function unavailable(problem: string, options?: ErrorOptions): UnavailableError {
  const facts = { reason: "unavailable", problem, remedy: RETRY } as const;
  return new UnavailableError(facts, { ...options, retryAfterMs: RETRY_AFTER_MS });
}
