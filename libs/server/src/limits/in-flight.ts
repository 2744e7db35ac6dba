/**
 * The one limit on what clients can make a port hold: the bytes that each tenant has in flight. A
 * request is charged for itself, for its body and for its response, until that has been sent. What
 * does not fit is rejected with 429.
 *
 * A compressed push needs several times its size to be decoded, so a burst of pushes would not fit
 * at once. A push therefore waits briefly for that memory. It is counted apart from the bodies, or
 * the pushes that wait could hold all the memory that they are waiting for.
 */
import type { IncomingMessage, ServerResponse } from "node:http";

import { CanceledError, ResourceExhaustedError, RETRY_AFTER_MS } from "@hearth/errors";
import { type Clock, FairQueue, ResourcePool } from "@hearth/runtime";

/** A tenant has a limit for each use of memory, so its queries cannot stop its agents. */
export type Use = "pushes" | "decoding" | "queries";

/** The fraction of the total that a tenant may hold for one use. */
const TENANT_FRACTION = 1 / 4;
/** A tenant is small while it holds no more than this fraction of the total. */
const SMALL_TENANT_FRACTION = 1 / 32;
/** Small tenants may exceed the total by this factor, or a few large ones could shut them out. */
const SMALL_TENANTS_FACTOR = 1.25;
/**
 * A request is large if it holds more than this fraction. One large request at a time is not
 * charged further, because a retry would have no better chance of fitting. This also keeps an
 * upload from displacing the tenant's agents.
 */
const LARGE_REQUEST_FRACTION = TENANT_FRACTION / 2;
/** The longest wait for memory. Clients time out after about twice this time. */
export const MAX_WAIT_MS = 5_000;

/** An account counts the bytes that one request holds for one use. */
interface Account {
  readonly use: Use;
  /** The use and the tenant. */
  readonly fairnessKey: string;
  heldBytes: number;
}

interface WaitingPush {
  readonly fairnessKey: string;
  readonly bytes: number;
  readonly start: () => void;
}

interface OpenRequest {
  readonly limit: InFlightLimit;
  readonly own: Account;
  readonly decoding: Account;
  /** Ends the request's wait for memory, if it is waiting. */
  stopWaiting?: () => void;
}

const openRequests = new WeakMap<IncomingMessage, OpenRequest>();

/**
 * Charges `bytes` to a request until its response ends. It does nothing on a port without a limit.
 *
 * @throws {ResourceExhaustedError} if this exceeds the tenant's limit or the total.
 */
export function countBytes(request: IncomingMessage | undefined, bytes: number): void {
  const open = request && openRequests.get(request);
  open?.limit.charge(open.own, bytes);
}

/** Like {@link countBytes}, for an estimate, which we cap because it may be far too high. */
export function countEstimate(request: IncomingMessage, bytes: number): void {
  const open = openRequests.get(request);
  open?.limit.charge(open.own, Math.min(bytes, open.limit.largeRequestBytes));
}

/**
 * Charges a push for an estimate of the memory to decode it. If that doesn't fit, it waits behind
 * the tenant's earlier pushes. Call it once, after the whole body has been read.
 *
 * @throws {ResourceExhaustedError} if there is still no room after {@link MAX_WAIT_MS}.
 * @throws {CanceledError} if the client leaves meanwhile.
 */
export async function waitToDecode(request: IncomingMessage | undefined, bytes: number): Promise<void> {
  const open = request && openRequests.get(request);
  await open?.limit.chargeInTurn(open, Math.min(bytes, open.limit.largeRequestBytes));
}

/** The limit of one port. Handlers reach it through the functions above. */
export class InFlightLimit {
  readonly largeRequestBytes: number;
  readonly #clock: Clock;
  readonly #used: ResourcePool;
  /** The one large request of each use that is not charged further. */
  readonly #exempt = new Map<Use, Account>();
  readonly #waiting = new FairQueue<WaitingPush>();

  /** @param maxBytes - the total for all tenants, or 0 for no limit. */
  constructor(maxBytes: number, clock: Clock) {
    const capacity = maxBytes || Infinity;
    this.#used = new ResourcePool({ capacity, maxPerKey: Math.floor(capacity * TENANT_FRACTION) });
    this.largeRequestBytes = Math.floor(capacity * LARGE_REQUEST_FRACTION);
    this.#clock = clock;
  }

  /** The memory that all requests are charged for. */
  get bytes(): number {
    return this.#used.total;
  }

  /**
   * Lets a request be charged from now on, until its response closes.
   *
   * @param tenant - the name that it is charged to (see `fairnessKeyOfClient`).
   */
  open(request: IncomingMessage, response: ServerResponse, tenant: string, use: Use): void {
    const accountFor = (its: Use): Account => ({ use: its, fairnessKey: `${its} ${tenant}`, heldBytes: 0 });
    const open: OpenRequest = { limit: this, own: accountFor(use), decoding: accountFor("decoding") };
    openRequests.set(request, open);
    response.once("close", () => {
      openRequests.delete(request);
      open.stopWaiting?.();
      this.#release(open.own);
      this.#release(open.decoding);
      this.#startWaiting();
    });
  }

  /** See {@link countBytes}. */
  charge(account: Account, bytes: number): void {
    const { use, fairnessKey } = account;
    const isLarge = account.heldBytes + bytes > this.largeRequestBytes;
    if (isLarge && !this.#exempt.has(use)) this.#exempt.set(use, account);
    if (this.#exempt.get(use) === account) return;
    if (!this.#fits(fairnessKey, bytes)) throw this.#overloaded(account);
    this.#add(account, bytes);
  }

  /** See {@link waitToDecode}. */
  async chargeInTurn(open: OpenRequest, bytes: number): Promise<void> {
    const { decoding } = open;
    const { fairnessKey } = decoding;
    if (!this.#waiting.has(fairnessKey) && this.#fits(fairnessKey, bytes)) return this.#add(decoding, bytes);
    const timer = new AbortController();
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const push = { fairnessKey, bytes, start: () => resolve(this.#add(decoding, bytes)) };
    const giveUp = (error: () => Error): void => {
      if (this.#waiting.drop(push)) reject(error());
    };
    this.#waiting.add(push);
    open.stopWaiting = () => giveUp(() => new CanceledError("the client disconnected"));
    this.#clock.sleep(MAX_WAIT_MS, timer.signal).then(
      () => giveUp(() => this.#overloaded(decoding)),
      () => undefined,
    );
    try {
      await promise;
    } finally {
      timer.abort();
    }
  }

  #add(account: Account, bytes: number): void {
    account.heldBytes += bytes;
    this.#used.add(account.fairnessKey, bytes);
  }

  #fits(fairnessKey: string, bytes: number): boolean {
    const { capacity, total } = this.#used;
    const isSmall = this.#used.usedBy(fairnessKey) + bytes <= capacity * SMALL_TENANT_FRACTION;
    return isSmall ? total + bytes <= capacity * SMALL_TENANTS_FACTOR : this.#used.fits(fairnessKey, bytes);
  }

  #release(account: Account): void {
    if (this.#exempt.get(account.use) === account) this.#exempt.delete(account.use);
    this.#used.add(account.fairnessKey, -account.heldBytes);
  }

  /** Serves tenants round-robin, and skips those whose next push does not fit. */
  #startWaiting(): void {
    while (!this.#waiting.isEmpty) {
      const next = this.#waiting.takeIf(({ fairnessKey, bytes }) => this.#fits(fairnessKey, bytes));
      if (next === undefined) return;
      next.start();
    }
  }

  #overloaded({ use, fairnessKey }: Account): ResourceExhaustedError {
    const { capacity, maxPerKey, total } = this.#used;
    return new ResourceExhaustedError(
      {
        reason: "overloaded",
        problem:
          `too many large requests at once: use=${use} tenant_bytes=${this.#used.usedBy(fairnessKey)} ` +
          `tenant_limit_bytes=${maxPerKey} all_bytes=${total} limit_bytes=${capacity}`,
        setting: "-server.max-request-memory",
        remedy: "retry, or raise -server.max-request-memory",
      },
      { retryAfterMs: RETRY_AFTER_MS },
    );
  }
}
