import type { IncomingMessage, ServerResponse } from "node:http";

import { CanceledError, ResourceExhaustedError, RETRY_AFTER_MS } from "@hearth/errors";
import { type Clock, FairQueue, ResourcePool } from "@hearth/runtime";

/** The fraction of the memory limit that a single tenant may use. */
const MAX_TENANT_FRACTION = 0.5;
/**
 * The fraction of the memory limit that is reserved for small tenants. Without this reserve, a few
 * large tenants could occupy all of the memory.
 */
const RESERVED_FRACTION = 0.25;
/** A tenant counts as small while it uses no more than this fraction of the memory limit. */
const SMALL_TENANT_FRACTION = 1 / 32;
/** We start to read a body only if usage stays below this fraction, leaving it room to grow. */
const START_READ_FRACTION = 0.5;
/** A request that could not wait any longer may fill this fraction of the limits. */
const LATE_FRACTION = 0.75;
/** A tenant's requests start their work below this fraction of the limit. The rest is for bodies. */
const WORKING_FRACTION = MAX_TENANT_FRACTION / 2;

/**
 * Estimates of the memory that one request needs are capped at this fraction of the limit. A very
 * large request could otherwise never pass while its tenant sends others.
 */
const MAX_ESTIMATED_FRACTION = 1 / 8;

/**
 * However much the largest request holds, all others together may use this fraction of the limit.
 */
const MIN_OTHERS_FRACTION = 1 / 8;

/** Node reads this much from a socket at once, so a smaller body may have arrived already. */
export const READ_BYTES = 64 * 1024;

/**
 * Limits the memory of HTTP/1.1 requests that are queued before their handler starts. Node would
 * read four buffers ahead for each of them. Pausing the socket leaves at most two.
 */
export class UnreadRequests {
  readonly #used: ResourcePool<IncomingMessage>;

  /** @param maxBytes - the memory for all waiting requests, or 0 for no limit. */
  constructor(maxBytes: number) {
    this.#used = new ResourcePool({ capacity: maxBytes || Infinity });
  }

  /**
   * Stops reading a request until {@link resume}. If too many are waiting, we close its
   * connection, because even a rejection would have to wait in the queue.
   */
  pause(request: IncomingMessage): void {
    if (deferrableBodyBytes(request) === 0) return;
    if (this.#used.total >= this.#used.capacity) return void request.socket.destroy();
    this.#used.set(request, 2 * READ_BYTES);
    request.socket.pause();
    request.once("close", () => this.#used.set(request, 0));
  }

  resume(request: IncomingMessage): void {
    if (this.#used.usedBy(request) > 0) request.socket.resume();
    this.#used.set(request, 0);
  }
}

/**
 * Starts a request for which no memory could be reserved. It is rejected at a lower limit, so that
 * the requests with a reservation have room to finish.
 */
function beginWithoutReservation(account: Account): void {
  account.fraction = LATE_FRACTION;
  account.begin();
}

/** Returns the limits for a tenant that uses `tenantBytes` bytes. */
function limitsFor(tenantBytes: number, maxBytes: number): { maxTenantBytes: number; maxTotalBytes: number } {
  const isSmall = tenantBytes <= maxBytes * SMALL_TENANT_FRACTION;
  return {
    maxTenantBytes: maxBytes * MAX_TENANT_FRACTION,
    maxTotalBytes: isSmall ? maxBytes : maxBytes * (1 - RESERVED_FRACTION),
  };
}

function memoryLimitError(
  bytes: Record<"tenantBytes" | "maxTenantBytes" | "all" | "maxTotalBytes", number>,
): ResourceExhaustedError {
  return new ResourceExhaustedError(
    {
      reason: "overloaded",
      problem:
        `too many large requests at once: tenant_bytes=${bytes.tenantBytes} tenant_limit_bytes=${bytes.maxTenantBytes} ` +
        `all_bytes=${bytes.all} limit_bytes=${bytes.maxTotalBytes}`,
      setting: "-server.max-request-memory",
      remedy: "retry, or raise -server.max-request-memory",
    },
    { retryAfterMs: RETRY_AFTER_MS },
  );
}
/** The memory that a waiting request holds in the buffers of Node and of the kernel. */
const SOCKET_BYTES = 3 * READ_BYTES;
/** The fraction of the limit that the buffers of waiting requests may take. */
const WAITING_FRACTION = 0.5;
/** How much memory we expect a request to need for each byte of its body. */
const EXPECTED_GROWTH = 6;
/** How long we keep the expected memory free. After that, a slow sender holds only what it sent. */
export const RESERVATION_MS = 1_000;
/** The longest wait for memory. Clients time out after about twice this time. */
export const MAX_WAIT_MS = 5_000;

/** The memory accounting of one request. */
interface Account {
  /** The tenant. */
  readonly fairnessKey: string;
  readonly expectedBytes: number;
  readonly begin: () => void;
  /** The bytes that are in memory. */
  usedBytes: number;
  /** The bytes that are expected in addition. */
  reservedBytes: number;
  /** The fraction of the limit beyond which the request is rejected. */
  fraction: number;
  /** When the wait or the reservation ends. */
  untilMs: number;
  /** Set while the request has its body, and waits for the memory to process it. */
  startWork?: (() => void) | undefined;
}

/**
 * Limits the memory that client requests hold until their responses end: bodies, their copies, and
 * what is decompressed from them. A single tenant may use at most half of the limit.
 *
 * A large body stays in its socket until there is room for it, which slows its sender down. Once we
 * read a body, it never waits again, but is rejected if it does not fit. Half-read bodies therefore
 * cannot block each other. Reservations only delay others and never cause a rejection, so a sender
 * cannot take more from others than it has really sent.
 *
 * Other bodies are read at once. They are usually compressed, and need several times their size to
 * be processed. So in a burst, they wait for that memory until their tenant's earlier requests end.
 *
 * One request may exceed the limit, because a retry would have no better chance of fitting. The
 * others keep a small part of the limit beside it, so that a large upload and the agents' regular
 * pushes never cause each other to be rejected.
 */
export class RequestMemory {
  readonly #maxBytes: number;
  readonly #clock: Clock;
  readonly #used = new ResourcePool();
  readonly #reserved = new ResourcePool();
  /** Counts the requests in `#waiting`. */
  readonly #waitCounts: ResourcePool;
  readonly #waiting = new FairQueue<Account>();
  /** The requests that wait to be processed, and the bytes of their bodies. */
  readonly #parked = new FairQueue<Account>();
  readonly #parkedBytes = new ResourcePool();
  /** The accounts that wait or have a reservation. */
  readonly #timed = new Set<Account>();
  #isTicking = false;
  #largest: Account | undefined;

  /** Creates a limiter that allows `maxBytes` in total. Pass 0 to disable the limit. */
  constructor(maxBytes: number, deps: { clock: Clock }) {
    this.#maxBytes = maxBytes || Infinity;
    this.#clock = deps.clock;
    const capacity = Math.ceil((this.#maxBytes * WAITING_FRACTION) / SOCKET_BYTES);
    this.#waitCounts = new ResourcePool({ capacity, maxPerKey: Math.ceil(capacity * MAX_TENANT_FRACTION) });
  }

  /** The memory that all requests hold. */
  get bytes(): number {
    return this.#used.total;
  }

  /**
   * Calls `begin` when the request's body may be read, unless the response closes before. From then
   * on, {@link countBody} charges the request's bytes, until the response closes.
   *
   * @param tenant - the name that the request is charged to (see `fairnessKeyOf`).
   */
  admit(request: IncomingMessage, response: ServerResponse, tenant: string, begin: () => void): void {
    const bodyBytes = deferrableBodyBytes(request);
    const expectedBytes = bodyBytes > SOCKET_BYTES ? this.#capped(bodyBytes * EXPECTED_GROWTH) : 0;
    const account = {
      fairnessKey: tenant,
      expectedBytes,
      begin,
      usedBytes: 0,
      reservedBytes: 0,
      fraction: 1,
      untilMs: 0,
    };
    counters.set(request, {
      body: (bytes) => this.#take(account, bytes),
      work: (bytes) => this.#take(account, this.#capped(bytes)),
      workInTurn: (bytes) => this.#takeForWork(account, this.#capped(bytes), request),
    });
    response.once("close", () => {
      counters.delete(request);
      this.#end(account);
    });
    if (expectedBytes === 0) begin();
    else if (this.#waitCounts.usedBy(tenant) === 0 && this.#hasCapacityFor(account)) this.#reserve(account);
    else if (this.#waitCounts.fits(tenant, 1)) this.#wait(account);
    else beginWithoutReservation(account);
  }

  /** Charges `bytes` to the request, or throws if that would exceed a limit. */
  #take(account: Account, bytes: number): void {
    const tenantBytes = this.#used.usedBy(account.fairnessKey) + bytes;
    const all = this.#used.total + bytes;
    const own = account.usedBytes + bytes;
    const limits = limitsFor(tenantBytes, this.#maxBytes * account.fraction);
    const isOver = (tenantBytes > own && tenantBytes > limits.maxTenantBytes) || all > limits.maxTotalBytes;
    const largestBytes = Math.max(own, this.#largest?.usedBytes ?? 0);
    const maxOthersBytes = account.fraction === 1 ? this.#maxBytes * MIN_OTHERS_FRACTION : 0;
    if (isOver && all - largestBytes > maxOthersBytes)
      throw memoryLimitError({ tenantBytes, all, ...limits });
    if (own === largestBytes) this.#largest = account;
    account.usedBytes = own;
    this.#used.add(account.fairnessKey, bytes);
    this.#addReserved(account, -Math.min(bytes, account.reservedBytes));
  }

  async #takeForWork(account: Account, bytes: number, request: IncomingMessage): Promise<void> {
    const { fairnessKey, expectedBytes, usedBytes } = account;
    const isNext = this.#parkedBytes.usedBy(fairnessKey) === 0 && this.#mayWork(account, usedBytes);
    const hadReservation = expectedBytes > 0 && account.fraction === 1;
    if (isNext || hadReservation) return this.#take(account, bytes);
    return new Promise((resolve, reject) => {
      account.startWork = () => {
        account.startWork = undefined;
        this.#parkedBytes.add(fairnessKey, -usedBytes);
        try {
          if (!counters.has(request)) throw new CanceledError("the client disconnected");
          resolve(this.#take(account, bytes));
        } catch (error) {
          reject(error);
        }
      };
      this.#parkedBytes.add(fairnessKey, usedBytes);
      this.#parked.add(account);
      this.#limitTime(account, MAX_WAIT_MS);
    });
  }

  /** @param ownBytes - what the request holds, unless that already counts as parked. */
  #mayWork(account: Account, ownBytes = 0): boolean {
    const { fairnessKey } = account;
    const largest = this.#largest;
    const isOtherLargest = largest?.fairnessKey === fairnessKey && largest !== account && !largest.startWork;
    const idleBytes = this.#parkedBytes.usedBy(fairnessKey) + ownBytes;
    const workingBytes =
      this.#used.usedBy(fairnessKey) - idleBytes - (isOtherLargest ? largest.usedBytes : 0);
    return workingBytes < this.#maxBytes * WORKING_FRACTION;
  }

  #hasCapacityFor({ fairnessKey, expectedBytes }: Account): boolean {
    const tenantBytes = this.#used.usedBy(fairnessKey) + this.#reserved.usedBy(fairnessKey);
    const all = this.#used.total + this.#reserved.total;
    const othersBytes = all + expectedBytes - (this.#largest?.usedBytes ?? 0);
    if (othersBytes < this.#maxBytes * MIN_OTHERS_FRACTION) return true;
    const { maxTenantBytes, maxTotalBytes } = limitsFor(
      tenantBytes + expectedBytes,
      this.#maxBytes * START_READ_FRACTION,
    );
    return (
      (tenantBytes === 0 || tenantBytes + expectedBytes <= maxTenantBytes) &&
      (all === 0 || all + expectedBytes <= maxTotalBytes)
    );
  }

  #wait(account: Account): void {
    this.#waitCounts.add(account.fairnessKey, 1);
    this.#waiting.add(account);
    this.#limitTime(account, MAX_WAIT_MS);
  }

  #reserve(account: Account): void {
    this.#addReserved(account, account.expectedBytes);
    this.#limitTime(account, RESERVATION_MS);
    account.begin();
  }

  #end(account: Account): void {
    if (this.#largest === account) this.#largest = undefined;
    this.#endWaitOrReservation(account);
    this.#used.add(account.fairnessKey, -account.usedBytes);
    this.#beginWaiting();
  }

  /** Ends the account's wait or its reservation, and returns whether it was waiting. */
  #endWaitOrReservation(account: Account): boolean {
    if (!this.#timed.delete(account)) return false;
    this.#addReserved(account, -account.reservedBytes);
    if (this.#parked.drop(account)) account.startWork!();
    const wasWaiting = this.#waiting.drop(account);
    if (wasWaiting) this.#waitCounts.add(account.fairnessKey, -1);
    return wasWaiting;
  }

  /** Serves tenants round-robin, and skips those whose next request does not fit. */
  #beginWaiting(): void {
    while (!this.#parked.isEmpty) {
      const next = this.#parked.takeIf((account) => this.#mayWork(account));
      if (next === undefined) break;
      this.#timed.delete(next);
      next.startWork!();
    }
    while (!this.#waiting.isEmpty) {
      const next = this.#waiting.takeIf((account) => this.#hasCapacityFor(account));
      if (next === undefined) return;
      this.#waitCounts.add(next.fairnessKey, -1);
      this.#reserve(next);
    }
  }

  #limitTime(account: Account, ms: number): void {
    account.untilMs = this.#clock.monotonicMs() + ms;
    this.#timed.add(account);
    if (!this.#isTicking) void this.#tick();
  }

  /** One timer serves all accounts, since their times need not be exact. */
  async #tick(): Promise<void> {
    this.#isTicking = true;
    while (this.#timed.size > 0) {
      await this.#clock.sleep(RESERVATION_MS / 4);
      const nowMs = this.#clock.monotonicMs();
      for (const account of [...this.#timed].filter(({ untilMs }) => untilMs <= nowMs)) {
        const hasWaited = this.#endWaitOrReservation(account);
        if (hasWaited) beginWithoutReservation(account);
      }
      this.#beginWaiting();
    }
    this.#isTicking = false;
  }

  #capped(estimatedBytes: number): number {
    return Math.min(estimatedBytes, Math.ceil(this.#maxBytes * MAX_ESTIMATED_FRACTION));
  }

  #addReserved(account: Account, bytes: number): void {
    account.reservedBytes += bytes;
    this.#reserved.add(account.fairnessKey, bytes);
  }
}

interface Counter {
  body(bytes: number): void;
  work(bytes: number): void;
  workInTurn(bytes: number): Promise<void>;
}

const counters = new WeakMap<IncomingMessage, Counter>();

/**
 * Charges `bytes` to a request, until its response ends.
 *
 * @throws {ResourceExhaustedError} if this exceeds the per-tenant or the overall limit.
 */
export function countBody(request: IncomingMessage, bytes: number): void {
  counters.get(request)?.body(bytes);
}

/** Like {@link countBody}, for an estimate (which we cap) of the memory to process the body. */
export function countWork(request: IncomingMessage, bytes: number): void {
  counters.get(request)?.work(bytes);
}

/**
 * Like {@link countWork}, but first waits for up to `MAX_WAIT_MS` while the tenant's other requests
 * use much memory. Call it once, after the whole body has been read.
 *
 * @throws {CanceledError} if the client leaves meanwhile.
 */
export async function countWorkInTurn(request: IncomingMessage, bytes: number): Promise<void> {
  await counters.get(request)?.workInTurn(bytes);
}

/** Returns the size of a body that can be left in its socket, or else 0. */
function deferrableBodyBytes({ httpVersionMajor, headers }: IncomingMessage): number {
  // An HTTP/2 connection delivers a body whether we read it or not. See `UnreadBodies`.
  const sizeBytes = httpVersionMajor === 1 ? Number(headers["content-length"] ?? 0) : 0;
  return sizeBytes > READ_BYTES ? sizeBytes : 0;
}
