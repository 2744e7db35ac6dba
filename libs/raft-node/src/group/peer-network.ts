import type { Message, NodeId } from "@hearth/raft";
import type { Logger } from "@hearth/telemetry";

import type { NodeNetwork } from "../node/node-ports.ts";
import type { RaftTransport } from "../transport/index.ts";
import type { SnapshotStore } from "../replicated-log/snapshot-store.ts";

/**
 * Forwards a node's outgoing messages to the transport. The transport cannot be created until the
 * node's identity is known, so any messages sent before then are dropped.
 */
export class PeerNetwork implements NodeNetwork {
  readonly #snapshots: SnapshotStore;
  readonly #logger: Logger;
  #transport: RaftTransport | undefined;

  constructor(deps: { snapshots: SnapshotStore; logger: Logger }) {
    this.#snapshots = deps.snapshots;
    this.#logger = deps.logger;
  }

  connect(transport: RaftTransport): void {
    this.#transport = transport;
  }

  send(message: Message): void {
    this.#transport?.send(message);
  }

  sendSnapshot(to: NodeId, term: number, done: (index: number | undefined) => void): void {
    void this.#trySnapshot(to, term, done);
  }

  async #trySnapshot(to: NodeId, term: number, done: (index: number | undefined) => void): Promise<void> {
    let index: number | undefined;
    try {
      index = await this.#sendNewest(to, term);
    } catch (error) {
      this.#logger.warn("failed to send a snapshot", { to, error });
    }
    done(index);
  }

  async #sendNewest(to: NodeId, term: number): Promise<number | undefined> {
    const [index] = await this.#snapshots.indexes();
    const source = index === undefined ? undefined : await this.#snapshots.openForSending(index);
    if (!source || !this.#transport) return undefined;
    await using _ = source;
    const { position } = source.header;
    this.#logger.info("sending a snapshot", { to, index: position.index, sizeBytes: source.sizeBytes });
    const isInstalled = await this.#transport.sendSnapshot(to, { ...source, position, term });
    return isInstalled ? position.index : undefined;
  }
}
