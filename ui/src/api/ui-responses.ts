/** The response of `GET /ui/config`. If the tenant is known, the UI's page contains it too. */
export interface UiConfig {
  readonly multitenancyEnabled: boolean;
  /** The request's tenants, joined by `|`. It is empty if the request must name one but did not. */
  readonly tenant: string;
  /** The longest time range that the tenant may query, or 0 if there is no limit. */
  readonly maxQueryLengthMs: number;
  /** How far back the tenant may query, or 0 if there is no limit. */
  readonly maxQueryLookbackMs: number;
}

export type UiRole = "write" | "read" | "edit" | "delete" | "monitor" | "operate";

/** The response of `GET /ui/session`, which is `null` without authentication. */
export interface UiSession {
  /** A user has signed in through OIDC. A caller whose credentials are invalid is anonymous. */
  readonly type: "token" | "user" | "anonymous";
  readonly name: string;
  /** False if the credentials are not in a cookie, for example because a proxy adds them. */
  readonly canSignOut: boolean;
  /** The tenants that the request names or implies, joined by `|`. */
  readonly tenant: string;
  /** Each grant gives its roles in its tenants. */
  readonly grants: readonly {
    readonly tenants: readonly string[] | "all";
    readonly roles: readonly UiRole[];
  }[];
  /** The ways of signing in that this port offers. */
  readonly methods: readonly ("token" | "oidc")[];
}
