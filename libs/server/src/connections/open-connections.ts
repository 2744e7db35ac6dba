import { Ledger } from "@hearth/runtime";

/** A socket or an HTTP/2 session. */
export interface Connection {
  destroy(): unknown;
  once(event: "close", listener: () => void): unknown;
}

interface ConnectionState {
  readonly address: string;
  requestCount: number;
}

/**
 * Tracks open connections and chooses one to close when there are too many. We start with the
 * client address that has the most connections, and choose among its connections in this order:
 *
 * 1. Connections that have never sent a request.
 * 2. Idle connections.
 * 3. Connections that are still sending a request.
 *
 * If several are in the same state, we pick the one that entered it first. If that address has no
 * candidate, we apply the same rules to all other connections. A connection that is only waiting
 * for our response is never closed.
 */
export class OpenConnections {
  readonly #states = new Map<Connection, ConnectionState>();
  readonly #byAddress = new Ledger();
  /** Connections that have not sent a request yet, oldest first. */
  readonly #silent = new Set<Connection>();
  /** Connections without a pending request, in the order in which they became idle. */
  readonly #idle = new Set<Connection>();
  /** Pending requests, oldest first. */
  readonly #requests = new Map<{ readonly complete: boolean }, Connection>();

  get count(): number {
    return this.#states.size;
  }

  add(connection: Connection, address = ""): void {
    this.#states.set(connection, { address, requestCount: 0 });
    this.#byAddress.add(address, 1);
    this.#silent.add(connection);
    connection.once("close", () => this.remove(connection));
  }

  remove(connection: Connection): void {
    const state = this.#states.get(connection);
    if (state === undefined) return;
    this.#states.delete(connection);
    this.#silent.delete(connection);
    this.#idle.delete(connection);
    this.#byAddress.add(state.address, -1);
  }

  /**
   * Records a new request.
   *
   * @param response - emits `close` when the request is answered or aborted.
   */
  begin(
    connection: Connection,
    request: { readonly complete: boolean },
    response: Pick<Connection, "once">,
  ): void {
    const state = this.#states.get(connection);
    if (state === undefined) return;
    state.requestCount++;
    this.#silent.delete(connection);
    this.#idle.delete(connection);
    this.#requests.set(request, connection);
    response.once("close", () => {
      this.#requests.delete(request);
      state.requestCount--;
      if (state.requestCount === 0 && this.#states.has(connection)) this.#idle.add(connection);
    });
  }

  /** Closes the least important connection. Returns false if no connection is eligible. */
  makeRoom(): boolean {
    const found = this.#leastImportant();
    if (found === undefined) return false;
    this.remove(found);
    found.destroy();
    return true;
  }

  #leastImportant(): Connection | undefined {
    const preferredAddress = this.#byAddress.largest();
    let other: Connection | undefined;
    for (const connection of this.#waitingForClients()) {
      if (this.#states.get(connection)?.address === preferredAddress) return connection;
      other ??= connection;
    }
    return other;
  }

  *#waitingForClients(): Generator<Connection> {
    yield* this.#silent;
    yield* this.#idle;
    for (const [request, connection] of this.#requests) {
      if (!request.complete && this.#states.has(connection)) yield connection;
    }
  }
}
