import type { Clock } from "@hearth/runtime";
import type { Caller, AuthRejection, AuthRejectionReason } from "@hearth/tenancy";

import { maskTokens } from "../tokens/token.ts";

/** The pushes that were rejected for one reason, from one address and with one token. */
export interface RejectedSender {
  readonly reason: AuthRejectionReason;
  /** Empty if the token is unknown. */
  readonly tokenName: string;
  readonly address: string;
  /** The header `X-Forwarded-For`, which tells the senders behind a proxy apart. */
  readonly forwardedFor: string;
  readonly userAgent: string;
  readonly count: number;
  readonly lastUnixMs: number;
}

/** Together, these two limits keep the list below 100 KB. */
const MAX_SENDERS = 100;
const MAX_HEADER_LENGTH = 100;
const KEEP_MS = 60 * 60_000;

/**
 * Remembers whose pushes were recently rejected, because some SDKs hide a 401 from their users. The
 * list is for operators only. It names no tenant, since a rejected sender could claim any.
 */
export class RejectedPushes {
  readonly #clock: Pick<Clock, "nowMs">;
  /** The sender that was rejected last comes last. */
  readonly #senders = new Map<string, RejectedSender>();

  constructor(clock: Pick<Clock, "nowMs">) {
    this.#clock = clock;
  }

  add({ request }: Caller, { reason, identity }: AuthRejection): void {
    const address = request.remoteAddress ?? "";
    const forwardedFor = truncatedCopy(request.headers["x-forwarded-for"]);
    const userAgent = truncatedCopy(request.headers["user-agent"]);
    const key = JSON.stringify([reason, identity.name, address, forwardedFor, userAgent]);
    const count = (this.#senders.get(key)?.count ?? 0) + 1;
    this.#senders.delete(key);
    this.#senders.set(key, {
      reason,
      tokenName: identity.name,
      address,
      forwardedFor,
      userAgent,
      count,
      lastUnixMs: this.#clock.nowMs(),
    });
    if (this.#senders.size > MAX_SENDERS) this.#senders.delete(this.#senders.keys().next().value!);
  }

  /** Returns the senders of the last hour, the most recent one first. */
  list(): RejectedSender[] {
    const sinceMs = this.#clock.nowMs() - KEEP_MS;
    return [...this.#senders.values()].filter(({ lastUnixMs }) => lastUnixMs > sinceMs).reverse();
  }
}

/** A slice would keep the whole header in memory, so this copies it. */
function truncatedCopy(header: string | string[] = ""): string {
  return Buffer.from(maskTokens(String(header)).slice(0, MAX_HEADER_LENGTH)).toString();
}
