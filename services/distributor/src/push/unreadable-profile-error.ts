import { RejectedError } from "@hearth/errors";

/** Thrown when a body cannot be parsed as a profile. `/ingest` responds with 422, not 400. */
export class UnreadableProfileError extends RejectedError {}
