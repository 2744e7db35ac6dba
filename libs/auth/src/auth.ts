import type { IncomingHttpHeaders } from "node:http";

import type { Clock } from "@hearth/runtime";
import type { MetricRegistry } from "@hearth/telemetry";
import {
  type Caller,
  type Identity,
  authRejectionError,
  type RequiredRole,
  type RoleReach,
} from "@hearth/tenancy";

import { Authenticator, type AuthenticatorDeps } from "./authenticator.ts";
import type { AuditEvent, AuditLog } from "./observation/audit-log.ts";
import { type AuthMetrics, authMetrics } from "./observation/metrics.ts";
import { RejectedPushes } from "./observation/rejected-pushes.ts";
import type { Session } from "./secrets/session.ts";
import { shortHash } from "./tokens/token.ts";

export interface AuthDeps extends AuthenticatorDeps {
  readonly clock: Clock;
  readonly audit: AuditLog;
  readonly registry: MetricRegistry;
}

/** An RPC or a route, and the role that it has declared. */
export interface ProtectedAction {
  readonly action: string;
  readonly role: RequiredRole;
}

interface OpenStream {
  readonly caller: Caller;
  readonly role: RequiredRole;
  readonly end: (error: Error) => void;
}

/** Decides who may do what on the client port and the admin port, and records rejections. */
export class Auth {
  readonly audit: AuditLog;
  readonly rejectedPushes: RejectedPushes;
  readonly file: AuthDeps["file"];
  readonly secrets: AuthDeps["secrets"];
  readonly #authenticator: Authenticator;
  readonly #metrics: AuthMetrics;
  readonly #streams = new Set<OpenStream>();

  constructor(deps: AuthDeps) {
    this.audit = deps.audit;
    this.rejectedPushes = new RejectedPushes(deps.clock);
    this.file = deps.file;
    this.secrets = deps.secrets;
    this.#authenticator = new Authenticator(deps);
    this.#metrics = authMetrics(deps.registry);
    deps.registry.onScrape(() => this.#reportTokens());
  }

  readonly identify = (headers: IncomingHttpHeaders): Identity => this.#authenticator.identify(headers);

  /** Returns the identity that a browser would have with this session. */
  identifySession(session: Session): Identity {
    return this.#authenticator.identifySession(session);
  }

  /** @throws {UnauthenticatedError | PermissionDeniedError} unless the caller has the role. */
  admit(caller: Caller, { action, role }: ProtectedAction, reach?: RoleReach): void {
    const rejection = caller.rejectionFor(role, reach);
    if (rejection === undefined) {
      if (caller.identity?.type === "anonymous" && role !== "none")
        this.#metrics.anonymousRequests.inc({ role });
      return;
    }
    this.noteRejection(caller, { action, role }, rejection.reason);
    if (role === "write") this.rejectedPushes.add(caller, rejection);
    throw authRejectionError(rejection);
  }

  /** Counts and logs a rejection. `reason` becomes a metric label, so it must be a constant. */
  noteRejection(
    caller: Caller,
    { role, ...event }: ProtectedAction & Pick<AuditEvent, "identity" | "target">,
    reason: string,
  ): void {
    this.#metrics.rejections.inc({ reason, role });
    this.audit.recordRejection(caller, { ...event, outcome: reason });
  }

  /** Until `closed` aborts, {@link applyChanges} ends the stream if its caller loses the role. */
  watchStream(stream: OpenStream, closed: AbortSignal): void {
    if (closed.aborted) return;
    this.#streams.add(stream);
    closed.addEventListener("abort", () => this.#streams.delete(stream), { once: true });
  }

  /**
   * Ends the open streams whose callers have lost their role, and forgets the last use of removed
   * tokens. Call this after each reload of `-auth.file`.
   */
  applyChanges(): void {
    for (const { caller, role, end } of this.#streams) {
      const rejection = caller.identifyAgain().rejectionFor(role);
      if (rejection) end(authRejectionError(rejection));
    }
    const { lastUsesUnixMs } = this.#authenticator;
    for (const sha256 of lastUsesUnixMs.keys())
      if (!this.file.current.tokensByHash.has(sha256)) lastUsesUnixMs.delete(sha256);
  }

  #reportTokens(): void {
    const { tokenLastUse, tokenExpiry } = this.#metrics;
    tokenLastUse.reset();
    tokenExpiry.reset();
    for (const [sha256, { name, expiresUnixMs }] of this.file.current.tokensByHash) {
      const labels = { token: name, hash: shortHash(sha256) };
      tokenLastUse.set(labels, Math.floor((this.#authenticator.lastUsesUnixMs.get(sha256) ?? 0) / 1000));
      if (expiresUnixMs < Infinity) tokenExpiry.set(labels, expiresUnixMs / 1000);
    }
  }
}
