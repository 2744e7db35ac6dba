import { RejectedError } from "@hearth/errors";

/**
 * Thrown when a request body cannot be parsed as a profile. `/ingest` responds to this error with
 * status 422 rather than 400.
 */
export class UnreadableProfileError extends RejectedError {}
