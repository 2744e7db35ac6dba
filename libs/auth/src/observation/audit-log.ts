import { shorten } from "@hearth/errors";
import { type Clock, TokenBucket } from "@hearth/runtime";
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
const MAX_TARGET_LENGTH = 1000;
const REFUSAL_RATE = { ratePerSecond: 1, burst: 60 };

/** Returns whether every call that needs `role` gets a line in the audit log. */
export function isAudited(role: RequiredRole): boolean {
  return AUDITED_ROLES.has(role);
}

/** Writes who changed what, who signed in, and who was refused. */
export class AuditLog {
  readonly #logger: Logger;
  readonly #refusals: TokenBucket;
  /** The number of refusals that were left out since the last one that was logged. */
  #skippedCount = 0;

  constructor(logger: Logger, clock: Pick<Clock, "monotonicMs">) {
    this.#logger = logger;
    this.#refusals = new TokenBucket(REFUSAL_RATE, clock);
  }

  record(caller: Caller, event: AuditEvent): void {
    this.#logger.info("request", fieldsOf(caller, event));
  }

  /** Anybody can cause refusals, so they are logged at a limited rate. */
  recordRefusal(caller: Caller, event: AuditEvent): void {
    if (!this.#refusals.tryTake()) {
      this.#skippedCount++;
      return;
    }
    const skipped = this.#skippedCount > 0 ? { skippedRefusals: this.#skippedCount } : {};
    this.#skippedCount = 0;
    this.#logger.warn("request refused", { ...fieldsOf(caller, event), ...skipped });
  }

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
}

function fieldsOf(
  caller: Caller,
  { action, target, outcome, identity = caller.identity }: AuditEvent,
): LogFields {
  const { remoteAddress, headers } = caller.request;
  const forwardedFor = headers["x-forwarded-for"];
  return {
    identity: identity && identityName(identity),
    address: remoteAddress,
    // Any client can set this header, so it is no substitute for the address.
    ...(forwardedFor !== undefined && { forwardedFor: shorten(maskTokens(String(forwardedFor))) }),
    tenants: shorten(caller.tenants.join("|")),
    action,
    ...(target && { target: maskTokens(target.slice(0, MAX_TARGET_LENGTH)) }),
    outcome,
  };
}
