/**
 * Bounds the number of a process's connections. All ports share one instance, as they share memory
 * and open files.
 *
 * Nobody is rejected at the limit, since we cannot know who is calling before we have let them in.
 * Instead, we close the oldest connection that isn't waiting for the server. That is an idle one, or
 * one whose client is slow to send or to read.
 */
import type { RequestMetrics } from "@hearth/rpc";
import { type Clock, scaledLimit, TokenBucket } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";

const MAX_CONNECTIONS = 10_000;
/** The fraction of the process's open file limit for connections. The rest is for data files. */
const SHARE_OF_OPEN_FILES = 0.5;
const LOG_BUDGET = { ratePerSecond: 1 / 60, burst: 1 };

export interface OpenConnection {
  readonly close: () => void;
  /** For each open request, tells whether the client has done its part and awaits the response. */
  readonly requests: Set<() => boolean>;
}

export class OpenConnections {
  readonly #maxCount: number;
  readonly #onCut: () => void;
  /** Ordered by the start of their last request, oldest first. */
  readonly #connections = new Set<OpenConnection>();

  /** @param onCut - is called for each connection that is closed to make room. */
  constructor(maxCount: number, onCut: () => void = () => undefined) {
    this.#maxCount = maxCount;
    this.#onCut = onCut;
  }

  /** Counts a new connection. If all others are waiting for the server, it is closed at once. */
  add(close: () => void): OpenConnection {
    const added: OpenConnection = { close, requests: new Set() };
    this.#connections.add(added);
    if (this.#connections.size > this.#maxCount) this.#closeOldest();
    return added;
  }

  /** Notes a request on a connection, until the returned function is called. */
  begin(connection: OpenConnection, isWaiting: () => boolean): () => void {
    if (this.#connections.delete(connection)) this.#connections.add(connection);
    connection.requests.add(isWaiting);
    return () => connection.requests.delete(isWaiting);
  }

  delete(connection: OpenConnection): void {
    this.#connections.delete(connection);
  }

  #closeOldest(): void {
    for (const connection of this.#connections) {
      if ([...connection.requests].some((isWaiting) => isWaiting())) continue;
      this.delete(connection);
      connection.close();
      return this.#onCut();
    }
  }
}

/**
 * Returns the limit for the connections of all ports of a process. It counts the connections that it
 * closes in a metric, and logs a warning at most once a minute.
 */
export function limitConnections(deps: {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: RequestMetrics;
}): OpenConnections {
  const maxConnections = Math.min(
    scaledLimit(MAX_CONNECTIONS),
    Math.floor(maxOpenFiles() * SHARE_OF_OPEN_FILES),
  );
  const logBudget = new TokenBucket(LOG_BUDGET, deps.clock);
  return new OpenConnections(maxConnections, () => {
    deps.metrics.connectionsCut.inc();
    if (!logBudget.tryTake()) return;
    deps.logger.warn(
      "too many connections, closing the oldest; find the client that leaves connections open, " +
        "or raise the limit of open files (ulimit -n) and -memory-limit",
      { maxConnections },
    );
  });
}

function maxOpenFiles(): number {
  // Without this option, generating the report would resolve host names, which can be slow.
  Object.assign(process.report, { excludeNetwork: true });
  const { userLimits } = process.report.getReport() as {
    readonly userLimits?: { readonly open_files: { readonly soft: number | "unlimited" } };
  };
  return Number(userLimits?.open_files.soft) || Infinity;
}
