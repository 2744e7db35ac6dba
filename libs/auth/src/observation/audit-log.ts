import { shorten } from "@hearth/errors";
import { type Clock, ByteCache, TokenBucket } from "@hearth/runtime";
import type { LogFields, Logger } from "@hearth/telemetry";
import { type Caller, type Identity, identityName, type RequiredRole } from "@hearth/tenancy";

import { maskTokens } from "../tokens/token.ts";

export interface AuditEvent {
  /** The RPC, the HTTP method and route, or a verb such as "sign in". */
  readonly action: string;
  /** The thing that the action was aimed at, if any. */
  readonly target?: string | undefined;
  /** "success", or the reason for a failure. */
  readonly outcome: string;
  /** Replaces the caller's identity, as when the caller signs in. */
  readonly identity?: Identity;
}

const AUDITED_ROLES: ReadonlySet<RequiredRole> = new Set(["edit", "delete", "operate"]);
/** This leaves room for the suffix "(cut from …)" within the logger's length limit for a field. */
const MAX_TARGET_LENGTH = 8000;
const LIMITED_RATE = { ratePerSecond: 1, burst: 60 };
const RATE_LIMITS_BYTES = 2 ** 20;

interface LineLimit {
  readonly lines: TokenBucket;
  /** The number of lines that were left out since the last one that was written. */
  skippedCount: number;
}

/** Returns whether every call that needs `role` gets a line in the audit log. */
export function isAudited(role: RequiredRole): boolean {
  return AUDITED_ROLES.has(role);
}

/** Writes who changed what, who signed in, and who was rejected. */
export class AuditLog {
  readonly #logger: Logger;
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #rateLimits = new ByteCache<LineLimit>(RATE_LIMITS_BYTES);

  constructor(logger: Logger, clock: Pick<Clock, "monotonicMs">) {
    this.#logger = logger;
    this.#clock = clock;
  }

  /** Records a call that needs an audited role. These lines have no rate limit. */
  record(caller: Caller, event: AuditEvent): void {
    this.#logger.info("request", fieldsOf(caller, event));
  }

  /** Records that a session has begun or ended. Any token can sign in, so we limit the rate. */
  recordSession(caller: Caller, event: AuditEvent): void {
    const fields = this.#withinRateLimit("session", fieldsOf(caller, event));
    if (fields) this.#logger.info("request", fields);
  }

  /** Anybody can cause rejections, so they are logged at a limited rate. */
  recordRejection(caller: Caller, event: AuditEvent): void {
    const fields = this.#withinRateLimit("rejection", fieldsOf(caller, event));
    if (fields) this.#logger.warn("request rejected", fields);
  }

  /** Records the reload of the file that `flag` names. `problem` is set if the reload failed. */
  recordReload(flag: string, problem?: string): void {
    const fields = { action: "reload", target: flag };
    if (problem === undefined) this.#logger.info("file reloaded", { ...fields, outcome: "success" });
    else
      this.#logger.error("cannot reload a file, keeping its previous content", {
        ...fields,
        outcome: "failure",
        problem,
      });
  }

  /**
   * Each identity has its own rate limit, so that it cannot hide in a flood of anonymous requests.
   */
  #withinRateLimit(type: "session" | "rejection", fields: LogFields): LogFields | undefined {
    const key = `${type} ${String(fields["identity"])}`;
    const rateLimit = this.#rateLimits.get(key) ?? {
      lines: new TokenBucket(LIMITED_RATE, this.#clock),
      skippedCount: 0,
    };
    this.#rateLimits.set(key, rateLimit, 0);
    const { skippedCount } = rateLimit;
    const isAllowed = rateLimit.lines.tryTake();
    rateLimit.skippedCount = isAllowed ? 0 : skippedCount + 1;
    return isAllowed ? { ...fields, ...(skippedCount > 0 && { skipped: skippedCount }) } : undefined;
  }
}

function fieldsOf(
  caller: Caller,
  { action, target, outcome, identity = caller.identity }: AuditEvent,
): LogFields {
  const { remoteAddress, headers } = caller.request;
  const forwardedFor = headers["x-forwarded-for"];
  return {
    identity: identity && identityName(identity),
    // Users can often choose their name, so it is only an aid for the reader.
    ...(identity?.type === "user" && identity.name !== "" && { name: identity.name }),
    address: remoteAddress,
    // Any client can set this header, so it is no substitute for the address.
    ...(forwardedFor !== undefined && { forwardedFor: shorten(maskTokens(String(forwardedFor))) }),
    tenants: shorten(
      maskTokens((caller.tenants.length > 0 ? caller.tenants : caller.namedTenants).join("|")),
    ),
    action,
    ...(target && { target: truncateTarget(target) }),
    outcome,
  };
}

function truncateTarget(target: string): string {
  const masked = maskTokens(target);
  if (masked.length <= MAX_TARGET_LENGTH) return masked;
  return `${masked.slice(0, MAX_TARGET_LENGTH)}… (cut from ${target.length} characters)`;
}
