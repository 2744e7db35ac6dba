/**
 * Bounds the number of a process's connections, and the memory that they and their requests take,
 * not counting request bodies. All ports share one instance, as they share memory and open files.
 *
 * Everything is charged to a fairness key, usually a tenant. A connection belongs to
 * {@link UNAUTHENTICATED} until a request on it authenticates. A request has its own fairness key,
 * because a proxy sends those of many callers over one connection. Nobody is rejected at a limit,
 * since we cannot know who is calling before we have let them in. Instead, we evict (forcibly
 * close) something that is already open.
 */
import type { RequestMetrics } from "@hearth/rpc";
import { type Clock, ResourcePool, TokenBucket } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";

import { NEW_CONNECTIONS, UNAUTHENTICATED, UNAUTHENTICATED_KEYS } from "../access/callers.ts";

/** The fraction of the memory that unauthenticated clients may use. */
const MAX_UNAUTHENTICATED_FRACTION = 1 / 4;
/**
 * The fraction for connections that have not begun to speak HTTP. It is higher, because a whole
 * fleet connects at once when a network comes back.
 */
const MAX_NEW_CONNECTIONS_FRACTION = 1 / 2;
/**
 * The fraction of each limit that unauthenticated and new connections together may keep when the
 * limit is reached. Without it, a tenant could shut out health probes, and every agent that has
 * connected but not sent its token yet.
 */
const MIN_UNAUTHENTICATED_FRACTION = 1 / 8;
/** An idle connection ages this much faster than a request, since closing it loses no work. */
const IDLE_AGING = 16;

export interface ConnectionCapacity {
  readonly maxConnections: number;
  /** The memory for all connections and their open requests, without bodies. */
  readonly maxConnectionBytes: number;
}

export interface OpenRequest {
  readonly fairnessKey: string;
  readonly sizeBytes: number;
  /** Returns true while the client has done its part, and the response has not begun. */
  readonly waitsForServer: () => boolean;
  /** Ends the request, and its connection only if the protocol has no other way. */
  readonly evict: () => void;
}

export interface OpenConnection {
  /** False once the connection has been evicted or has closed. */
  readonly isOpen: boolean;
  /** Reports that the client has begun to speak HTTP, for which we need `bytes` more. */
  establish(bytes: number): void;
  /** Counts more memory for the connection, or less if `bytes` is negative. */
  readonly grow: (bytes: number) => void;
  /** Counts a request until the returned function is called. That may evict the request at once. */
  begin(request: OpenRequest): () => void;
  /** Reports that the connection has closed. */
  readonly end: () => void;
}

/** Says whose connection or request was evicted, and because of which limit. */
export interface Eviction {
  readonly fairnessKey: string;
  readonly limit: "count" | "memory";
}

/** A connection or a request, as it is counted. */
interface Entry {
  readonly connection: Connection;
  /** Undefined for the connection itself. */
  readonly request: OpenRequest | undefined;
  fairnessKey: string;
  sizeBytes: number;
  /** When the entry was last given to its fairness key, as a value of `#tick`. */
  sinceTick: number;
}

interface Connection {
  readonly address: string;
  readonly fairnessKey: () => string;
  readonly requests: Set<Entry>;
  readonly evict: () => void;
  readonly end: () => void;
}

/** Tracks open connections and requests, and evicts some of them when a limit is exceeded. */
export class OpenConnections {
  readonly #counts: ResourcePool;
  readonly #bytes: ResourcePool;
  /** The entries of each key, oldest first, and their bytes by address. */
  readonly #fairnessKeys = new Map<
    string,
    { readonly entries: Set<Entry>; readonly byAddress: ResourcePool }
  >();
  readonly #onEviction: (eviction: Eviction) => void;
  /** The clock for ages. It counts added entries, not time, since only they displace others. */
  #tick = 0;

  constructor(capacity: ConnectionCapacity, onEviction: (eviction: Eviction) => void = () => undefined) {
    this.#counts = new ResourcePool({ capacity: capacity.maxConnections });
    this.#bytes = new ResourcePool({ capacity: capacity.maxConnectionBytes });
    this.#onEviction = onEviction;
  }

  /** The most memory that unauthenticated clients may use. */
  get maxUnauthenticatedBytes(): number {
    return this.#bytes.capacity * MAX_UNAUTHENTICATED_FRACTION;
  }

  /** Counts a new connection, and makes room for it. `evict` must close it at once. */
  add(address: string, sizeBytes: number, evict: () => void): OpenConnection {
    const end = (): void => {
      handle.isOpen = false;
      for (const entry of [own, ...connection.requests]) this.#remove(entry);
    };
    const connection: Connection = {
      address,
      fairnessKey: () => own.fairnessKey,
      requests: new Set(),
      evict,
      end,
    };
    const own: Entry = {
      connection,
      request: undefined,
      fairnessKey: NEW_CONNECTIONS,
      sizeBytes,
      sinceTick: 0,
    };
    const handle = {
      isOpen: true,
      end,
      establish: (bytes: number): void => {
        if (handle.isOpen) this.#transfer(own, UNAUTHENTICATED);
        handle.grow(bytes);
      },
      grow: (bytes: number): void => {
        if (!handle.isOpen) return;
        own.sizeBytes += bytes;
        this.#charge(own, bytes);
        this.#enforceLimits();
      },
      begin: (request: OpenRequest) => (handle.isOpen ? this.#begin(own, request) : () => undefined),
    };
    this.#insert(own);
    this.#enforceLimits();
    return handle;
  }

  #begin(own: Entry, request: OpenRequest): () => void {
    const { fairnessKey, sizeBytes } = request;
    const entry: Entry = { connection: own.connection, request, fairnessKey, sizeBytes, sinceTick: 0 };
    // Unauthenticated requests don't reset a connection's age, or it could stay open forever.
    if (fairnessKey !== UNAUTHENTICATED) this.#transfer(own, fairnessKey);
    this.#insert(entry);
    this.#enforceLimits();
    return () => this.#remove(entry);
  }

  #transfer(entry: Entry, fairnessKey: string): void {
    this.#remove(entry);
    entry.fairnessKey = fairnessKey;
    this.#insert(entry);
  }

  #insert(entry: Entry): void {
    entry.sinceTick = this.#tick++;
    if (!this.#fairnessKeys.has(entry.fairnessKey))
      this.#fairnessKeys.set(entry.fairnessKey, { entries: new Set(), byAddress: new ResourcePool() });
    this.#fairnessKeys.get(entry.fairnessKey)!.entries.add(entry);
    this.#charge(entry, entry.sizeBytes);
    if (entry.request) entry.connection.requests.add(entry);
    else this.#counts.add(entry.fairnessKey, 1);
  }

  #remove(entry: Entry): void {
    const entries = this.#fairnessKeys.get(entry.fairnessKey)?.entries;
    if (!entries?.delete(entry)) return;
    this.#charge(entry, -entry.sizeBytes);
    if (entry.request) entry.connection.requests.delete(entry);
    else this.#counts.add(entry.fairnessKey, -1);
    if (entries.size === 0) this.#fairnessKeys.delete(entry.fairnessKey);
  }

  #charge({ fairnessKey, connection }: Entry, bytes: number): void {
    this.#bytes.add(fairnessKey, bytes);
    this.#fairnessKeys.get(fairnessKey)!.byAddress.add(connection.address, bytes);
  }

  #enforceLimits(): void {
    for (let eviction = this.#nextEviction(); eviction; eviction = this.#nextEviction()) {
      const entry = this.#leastImportant(eviction);
      const { connection, request } = entry;
      if (request && isShared(entry)) {
        this.#remove(entry);
        request.evict();
      } else {
        connection.end();
        connection.evict();
      }
      this.#onEviction(eviction);
    }
  }

  #nextEviction(): Eviction | undefined {
    if (this.#bytes.usedBy(UNAUTHENTICATED) > this.maxUnauthenticatedBytes)
      return { fairnessKey: UNAUTHENTICATED, limit: "memory" };
    if (this.#bytes.usedBy(NEW_CONNECTIONS) > this.#bytes.capacity * MAX_NEW_CONNECTIONS_FRACTION)
      return { fairnessKey: NEW_CONNECTIONS, limit: "memory" };
    if (this.#bytes.isOverCapacity) return { fairnessKey: victimOf(this.#bytes), limit: "memory" };
    if (this.#counts.isOverCapacity) return { fairnessKey: victimOf(this.#counts), limit: "count" };
    return undefined;
  }

  /**
   * Chooses the entry to evict by its age, multiplied by the bytes that its key uses from the same
   * address. Age alone would let one address displace all others. Size alone would let a caller
   * with many addresses displace every busy client on arrival. Requests that wait for our response
   * are evicted last, the newest of them first.
   */
  #leastImportant({ fairnessKey, limit }: Eviction): Entry {
    const { entries, byAddress } = this.#fairnessKeys.get(fairnessKey)!;
    let found: Entry | undefined;
    let highest = -1;
    for (const entry of entries) {
      if (limit === "count" && entry.request) continue;
      const age = ageOf(entry, this.#tick - entry.sinceTick, limit);
      const score = age * byAddress.usedBy(entry.connection.address);
      if (score < highest) continue;
      found = entry;
      highest = score;
    }
    return found!;
  }
}

const LOG_BUDGET = { ratePerSecond: 1 / 60, burst: 1 };
/**
 * The fraction of the process's open file limit that connections may use. The rest is reserved for
 * data files.
 */
const SHARE_OF_OPEN_FILES = 0.5;

const REMEDIES = {
  count: "raise the limit of open files (ulimit -n)",
  memory: "raise -server.max-connection-memory",
} as const;

/**
 * Returns the limit for the connections of all ports of a process. It counts the connections and
 * requests that it closes in a metric, and logs a warning at most once a minute.
 */
export function limitConnections(
  { maxConnections, maxConnectionBytes }: ConnectionCapacity,
  deps: { readonly clock: Clock; readonly logger: Logger; readonly metrics: RequestMetrics },
): OpenConnections {
  const capacity = { maxConnections: limitByOpenFiles(maxConnections), maxConnectionBytes };
  const logBudget = new TokenBucket(LOG_BUDGET, deps.clock);
  return new OpenConnections(capacity, ({ fairnessKey, limit }) => {
    deps.metrics.connectionsCut.inc({
      limit,
      authenticated: String(!UNAUTHENTICATED_KEYS.includes(fairnessKey)),
    });
    if (!logBudget.tryTake()) return;
    deps.logger.warn(
      `too many connections, closing some; find the client that leaves connections or requests open, or ${REMEDIES[limit]}`,
      { fairnessKey, ...capacity },
    );
  });
}

/**
 * Returns `maxConnections`, lowered if necessary to stay well within the process's open file limit.
 */
function limitByOpenFiles(maxConnections: number): number {
  // Without this option, generating the report would resolve host names, which can be slow.
  Object.assign(process.report, { excludeNetwork: true });
  const { userLimits } = process.report.getReport() as {
    readonly userLimits?: { readonly open_files: { readonly soft: number | "unlimited" } };
  };
  const openFiles = Number(userLimits?.open_files.soft);
  return openFiles > 0
    ? Math.min(maxConnections, Math.floor(openFiles * SHARE_OF_OPEN_FILES))
    : maxConnections;
}

/**
 * Returns the key to evict from. Unauthenticated and new connections come first, down to their
 * minimum, and then the key that uses the most.
 */
function victimOf(pool: ResourcePool): string {
  const [unauthenticated, newConnections] = [pool.usedBy(UNAUTHENTICATED), pool.usedBy(NEW_CONNECTIONS)];
  if (unauthenticated + newConnections <= Math.ceil(pool.capacity * MIN_UNAUTHENTICATED_FRACTION))
    return pool.largest(UNAUTHENTICATED_KEYS)!;
  return newConnections > unauthenticated ? NEW_CONNECTIONS : UNAUTHENTICATED;
}

/** Returns whether other tenants would suffer if we closed the connection of this request. */
function isShared({ fairnessKey, connection }: Entry): boolean {
  return (
    connection.fairnessKey() !== fairnessKey ||
    [...connection.requests].some((other) => other.fairnessKey !== fairnessKey)
  );
}

/**
 * Returns an entry's weighted age. A health probe looks like an unauthenticated client with a
 * single request that waits for us. It hardly ages, since the wait is our fault: after 4,000 ticks,
 * its age is 12. It must still age a little, or a flood of probes would displace every agent that
 * has just connected.
 */
function ageOf(entry: Entry, ticks: number, limit: Eviction["limit"]): number {
  if (!UNAUTHENTICATED_KEYS.includes(entry.fairnessKey)) return ticks * agingOf(entry, limit);
  const [only, other] = entry.connection.requests;
  return !other && only?.request!.waitsForServer() ? Math.log2(1 + ticks) : ticks;
}

function agingOf({ request, connection }: Entry, limit: Eviction["limit"]): number {
  if (request) return request.waitsForServer() ? 0 : 1;
  if (connection.requests.size === 0) return IDLE_AGING;
  // A busy connection frees memory through its requests, which may have other fairness keys.
  if (limit === "memory") return 0;
  return [...connection.requests].every((entry) => entry.request!.waitsForServer()) ? 0 : 1;
}
