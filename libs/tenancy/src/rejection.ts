import {
  assertNever,
  type DomainError,
  PermissionDeniedError,
  shorten,
  UnauthenticatedError,
} from "@hearth/errors";

import type { CredentialsProblem, Identity, Role } from "./identity.ts";

/** Reasons are metric labels too, so they must not be renamed. */
export type AuthRejectionReason = CredentialsProblem | "no_credentials" | "wrong_tenant" | "missing_role";

export interface AuthRejection {
  readonly reason: AuthRejectionReason;
  readonly role: Role;
  readonly identity: Identity;
  /** The tenant in which the identity lacks the role, if it has the role elsewhere. */
  readonly tenant?: string;
}

/**
 * Returns the error for a rejected request. Authenticated callers get a 403, because Grafana's
 * proxy would turn a 401 into a 400 without the message.
 */
export function authRejectionError({ reason, role, identity, tenant }: AuthRejection): DomainError {
  const who = `the ${identity.type} ${shorten(identity.name)}`;
  switch (reason) {
    case "no_credentials":
      return new UnauthenticatedError(
        `this request needs a token with the role ${role}: send it as a bearer token, or as the password of Basic authentication`,
      );
    case "invalid_token":
      return new UnauthenticatedError(
        "the token is unknown or has been revoked: send a valid one as a bearer token, or as the password of Basic authentication",
      );
    case "expired_token":
      return new UnauthenticatedError(`${who} has expired: ask an operator for a new one`);
    case "invalid_session":
      return new UnauthenticatedError("the session has ended: sign in again");
    case "wrong_tenant":
    case "missing_role":
      return new PermissionDeniedError(
        `${who} does not have the role ${role}${tenant === undefined ? "" : ` in the tenant ${tenant}`}`,
      );
    default:
      return assertNever(reason);
  }
}
