import { InvalidArgumentError } from "@hearth/errors";

import type { DiscardReason } from "./prepared-profile.ts";

/**
 * Thrown when a profile is malformed or violates one of its tenant's limits. No part of the profile
 * is stored.
 */
export class ProfileRejectedError extends InvalidArgumentError {
  readonly reason: DiscardReason;

  constructor(reason: DiscardReason, message: string) {
    super(message);
    this.reason = reason;
  }
}
