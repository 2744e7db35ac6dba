import {
  assertNever,
  type DomainError,
  PermissionDeniedError,
  shorten,
  UnauthenticatedError,
} from "@hearth/errors";

/** docs/operations/access.md says what each role allows. */
export const ROLES = ["write", "read", "edit", "delete", "monitor", "operate"] as const;
export type Role = (typeof ROLES)[number];

/** A route that requires "none" is open to anybody. */
export type RequiredRole = Role | "none";

/** These roles reveal the names of all tenants, so they cannot be limited to some. */
export const CLUSTER_ROLES: readonly Role[] = ["monitor", "operate"];

/** By default, a caller needs a role only in the tenants that it names. */
export interface RoleReach {
  readonly inAllTenants?: true;
}

/** Gives each of the roles in each of the tenants. */
export interface Grant {
  readonly tenants: ReadonlySet<string> | "all";
  readonly roles: ReadonlySet<Role>;
}

export type CredentialsProblem = "invalid_token" | "expired_token" | "invalid_session";

/** The result of checking a request's credentials. */
export interface Identity {
  /** A user has signed in through OIDC. An anonymous caller has sent no credentials. */
  readonly type: "token" | "user" | "anonymous";
  /** The name of the token or the user, or an empty string if it is unknown. */
  readonly name: string;
  /** Identifies a user as `ISSUER#SUBJECT`. Unlike the name, they cannot choose or change it. */
  readonly userId?: string;
  readonly sentAs: "bearer" | "basic" | "cookie" | "nothing";
  /** A user has one grant per group. A role applies only to the tenants of its own grant. */
  readonly grants: readonly Grant[];
  /** Set if the credentials are not valid. There are no grants then. */
  readonly problem?: CredentialsProblem;
}

export function covers({ tenants }: Grant, tenant: string): boolean {
  return tenants === "all" || tenants.has(tenant);
}

/** Names an identity in logs and records, such as `token:grafana` or `user:ISSUER#SUBJECT`. */
export function identityName({ type, name, userId }: Pick<Identity, "type" | "name" | "userId">): string {
  if (type === "anonymous") return type;
  const id = type === "user" ? userId : name;
  return id ? `${type}:${id}` : "unknown";
}

/** Reasons are metric labels too, so they must not be renamed. */
export type AuthRejectionReason = CredentialsProblem | "no_credentials" | "wrong_tenant" | "missing_role";

export interface AuthRejection extends RoleReach {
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
export function authRejectionError(rejection: AuthRejection): DomainError {
  const { reason, role, identity, tenant, inAllTenants } = rejection;
  const where = inAllTenants ? " in all tenants" : tenant === undefined ? "" : ` in the tenant ${tenant}`;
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
      return new PermissionDeniedError(`${who} does not have the role ${role}${where}`);
    default:
      return assertNever(reason);
  }
}
