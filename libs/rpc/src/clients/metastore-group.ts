import type { Transport } from "@connectrpc/connect";
import { UnimplementedError } from "@hearth/errors";

import type { ClosableTransport } from "../undici-transport.ts";
import { Connection } from "./connection.ts";

/** The local metastore node's view of the other nodes of its group. */
export interface MetastorePeers {
  readonly peerNames: readonly string[];
  connectPeer(name: string): ClosableTransport;
}

/**
 * Maintains connections to the nodes of the metastore group that this process belongs to. The local
 * node is listed first and is called in memory. The other nodes are called on their Raft peer
 * ports. Reusing the peer addresses means that no extra setting is needed, and that a call can
 * never reach another installation's metastore by mistake.
 */
export class MetastoreGroup implements AsyncDisposable {
  readonly #own: Connection;
  readonly #metastore: MetastorePeers;
  readonly #peers = new Map<string, Connection>();
  /**
   * One promise for each connection that we are closing because its node left the group. The
   * promise resolves once the connection's remaining calls have finished.
   */
  readonly #closing = new Set<Promise<void>>();

  constructor(own: { readonly name: string; readonly transport: Transport }, metastore: MetastorePeers) {
    this.#own = new Connection(addressOf(own.name), { ...own.transport, ...nothingToClose });
    this.#metastore = metastore;
  }

  /** The connections to the current members of the group, starting with the local node. */
  get members(): readonly Connection[] {
    const names = this.#metastore.peerNames;
    for (const [name, peer] of this.#peers) if (!names.includes(name)) this.#drop(name, peer);
    return [this.#own, ...names.map((name) => this.#peer(name))];
  }

  readonly stream: Transport["stream"] = () =>
    Promise.reject(new UnimplementedError("the metastore has no streaming methods"));

  async [Symbol.asyncDispose](): Promise<void> {
    for (const [name, peer] of this.#peers) this.#drop(name, peer);
    await Promise.all(this.#closing);
  }

  #peer(name: string): Connection {
    const known = this.#peers.get(name);
    if (known) return known;
    const peer = new Connection(addressOf(name), this.#metastore.connectPeer(name));
    this.#peers.set(name, peer);
    return peer;
  }

  #drop(name: string, peer: Connection): void {
    this.#peers.delete(name);
    const closed = peer[Symbol.asyncDispose]().finally(() => this.#closing.delete(closed));
    this.#closing.add(closed);
  }
}

const nothingToClose: Pick<ClosableTransport, typeof Symbol.asyncDispose> = {
  async [Symbol.asyncDispose]() {},
};

/** Parses a node name of the form `host:port` into an address. */
function addressOf(name: string): Connection["address"] {
  const colon = name.lastIndexOf(":");
  return { id: name, host: name.slice(0, colon), port: Number(name.slice(colon + 1)) };
}
