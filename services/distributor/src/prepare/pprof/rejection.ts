import { RejectedError } from "@hearth/errors";

/**
 * Thrown when a profile could be read, but is invalid or violates one of its tenant's limits. No
 * part of the profile is stored.
 */
export class ProfileRejectedError extends RejectedError {}
