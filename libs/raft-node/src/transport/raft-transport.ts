import {
  http2Transport,
  undiciTransport,
  type CallToken,
  type ClientTls,
  type Http2TransportSettings,
} from "@hearth/rpc";
import type { Message, NodeId } from "@hearth/raft";
import { type Clock, type Random, RateLimit, Semaphore } from "@hearth/runtime";
import type { Identity } from "../replicated-log/identity.ts";
import { envelopeTo, originOf } from "./envelope.ts";
import { FrameConnection } from "./frame-connection.ts";
import { SnapshotConnection, sendSnapshotChunks, type OutgoingSnapshot } from "./snapshot-sending.ts";
import type { DropReason, TrafficClass, TransportObserver } from "./transport-observer.ts";
import type { RaftTransportSettings, QueueLimits } from "./transport-settings.ts";
import type { FrameMessage } from "./frame.ts";
import { SendQueue, type SendQueueDeps } from "./send-queue.ts";

export interface RaftTransportDeps {
  /** Identity of this node. */
  readonly identity: Identity;
  readonly clock: Clock;
  readonly random: Random;
  readonly observer: TransportObserver;
  /**
   * Called when messages to a node have been lost. {@link RaftTransport.send} never invokes this
   * callback synchronously.
   */
  readonly onUnreachable: (node: NodeId) => void;
  /**
   * Returns a node's address as a URL origin, such as `https://10.0.0.1:9099`, or undefined if the
   * address is unknown. By default, the node's name (`host:port`) is used as its address.
   */
  readonly resolve?: (node: NodeId) => string | undefined;
  /** The certificates for mutual TLS. If they are omitted, connections are not encrypted. */
  readonly tls?: ClientTls;
  readonly token?: CallToken | undefined;
}

/**
 * The maximum size of a response from a peer. A low limit is enough, because responses are only
 * acknowledgments.
 */
const MAX_RESPONSE_BYTES = 64 * 1024;

/**
 * Sends a node's messages to its peers. Each peer has two send queues with separate
 * connections. This keeps votes and heartbeats from waiting behind log entries. Messages can be
 * lost, but a queue never reorders them.
 */
export class RaftTransport implements AsyncDisposable {
  readonly #deps: RaftTransportDeps;
  readonly #settings: RaftTransportSettings;
  readonly #peers = new Map<NodeId, Peer>();
  /** One pending promise for each peer whose connections are still being closed. */
  readonly #leaving = new Set<Promise<void>>();
  readonly #snapshotSlots: Semaphore;
  readonly #snapshotRate: RateLimit;
  #isClosed = false;

  constructor(deps: RaftTransportDeps, settings: RaftTransportSettings) {
    this.#deps = deps;
    this.#settings = settings;
    this.#snapshotSlots = new Semaphore(settings.maxSnapshots);
    this.#snapshotRate = new RateLimit(settings.snapshotBytesPerSecond, deps.clock);
  }

  /**
   * Queues a message for delivery, or drops the message if it cannot be queued. This method never
   * blocks or throws, and it never calls `onUnreachable` synchronously. Use {@link sendSnapshot}
   * for `install-snapshot` messages, because this method drops them.
   */
  send(message: Message): void {
    if (message.type === "install-snapshot") return this.#drop(message.to, "not-sendable");
    const peer = this.#peerOf(message.to);
    if (typeof peer === "object") return peer.send(message);
    this.#drop(message.to, peer);
    if (peer !== "closed") queueMicrotask(() => this.#deps.onUnreachable(message.to));
  }

  /**
   * Sends a snapshot in chunks, resuming an earlier attempt if possible. At most `maxSnapshots`
   * transfers run at a time, and further transfers wait their turn. A transfer is rejected if
   * another one to the same peer is in progress.
   *
   * @param snapshot - the file to send, which must stay open until the transfer has ended.
   * @returns true if the peer has received and verified the snapshot. Returns false if the peer was
   *   unreachable, the snapshot was corrupt or superseded, or this node is shutting down.
   */
  async sendSnapshot(to: NodeId, snapshot: OutgoingSnapshot): Promise<boolean> {
    const peer = this.#peerOf(to);
    if (typeof peer !== "object" || peer.isReceivingSnapshot) return false;
    return peer.whileReceivingSnapshot(async (closing) => {
      try {
        return await this.#snapshotSlots.run(() => this.#sendChunks(peer, snapshot, closing), closing);
      } catch {
        return false;
      }
    });
  }

  /** Closes the connections to nodes that are not in `nodes`. */
  retain(nodes: Iterable<NodeId>): void {
    const staying = new Set(nodes);
    for (const [node, peer] of this.#peers) {
      if (!staying.has(node)) this.#close(node, peer);
    }
  }

  /** Aborts all calls and closes all connections. Closing twice is harmless. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    this.retain([]);
    await Promise.all(this.#leaving);
  }

  async #sendChunks(peer: Peer, snapshot: OutgoingSnapshot, signal: AbortSignal): Promise<boolean> {
    await using connection = this.#connectForSnapshot(peer);
    const { term } = snapshot;
    return await sendSnapshotChunks(
      snapshot,
      {
        clock: this.#deps.clock,
        random: this.#deps.random,
        rateLimit: this.#snapshotRate,
        settings: this.#settings,
        call: (offset, bytes, stop) =>
          connection.installSnapshot({ term, id: snapshot, offset, bytes }, stop),
      },
      signal,
    );
  }

  /**
   * Returns the peer for `node`, creating it if necessary. If the peer cannot be created, returns
   * the reason for dropping messages to that node.
   */
  #peerOf(node: NodeId): Peer | DropReason {
    const known = this.#peers.get(node);
    if (known) return known;
    if (this.#isClosed) return "closed";
    if (this.#peers.size >= this.#settings.maxPeers) return "too-many-peers";
    const origin = this.#originOf(node);
    if (origin === undefined) return "no-address";
    const connect = (traffic: TrafficClass): FrameConnection =>
      new FrameConnection({
        connect: () => http2Transport({ origin, ...this.#connectionSettings() }),
        envelope: envelopeTo(node, this.#deps.identity),
        timeoutMs: this.#settings.transportTimeoutMs[traffic],
        clock: this.#deps.clock,
      });
    const peer = new Peer({ ...this.#deps, node, origin, connect }, this.#settings);
    this.#peers.set(node, peer);
    return peer;
  }

  #originOf(node: NodeId): string | undefined {
    const { resolve, tls } = this.#deps;
    return resolve ? resolve(node) : originOf(node, tls ? "https" : "http");
  }

  #connectForSnapshot({ node, origin }: Peer): SnapshotConnection {
    const timeoutMs = this.#settings.transportTimeoutMs.snapshot;
    return new SnapshotConnection({
      transport: undiciTransport({
        origin,
        maxConnections: 1,
        defaultTimeoutMs: timeoutMs,
        ...this.#connectionSettings(),
      }),
      envelope: envelopeTo(node, this.#deps.identity),
      timeoutMs,
    });
  }

  #connectionSettings(): Omit<Http2TransportSettings, "origin"> {
    const { tls, token } = this.#deps;
    const { connectTimeoutMs } = this.#settings;
    return { connectTimeoutMs, readMaxBytes: MAX_RESPONSE_BYTES, token, ...(tls && { tls }) };
  }

  #close(node: NodeId, peer: Peer): void {
    this.#peers.delete(node);
    const leaving = peer[Symbol.asyncDispose]().finally(() => this.#leaving.delete(leaving));
    this.#leaving.add(leaving);
  }

  #drop(node: NodeId, reason: DropReason): void {
    this.#deps.observer.onDropped({ node, reason, messageCount: 1 });
  }
}

export interface PeerDeps extends Omit<SendQueueDeps, "deliver"> {
  readonly origin: string;
  /**
   * Creates the connection for a class of messages. The connection is established lazily, on first
   * use.
   */
  readonly connect: (traffic: TrafficClass) => FrameConnection;
}

/**
 * Manages the outgoing traffic to another node. Control messages and log replication each have
 * their own stream. At most one snapshot transfer to the peer can be in progress.
 */
class Peer implements AsyncDisposable {
  readonly node: NodeId;
  readonly origin: string;
  readonly #connections: readonly FrameConnection[];
  readonly #control: SendQueue;
  readonly #append: SendQueue;
  readonly #closing = new AbortController();
  #snapshot: Promise<boolean> | undefined;

  constructor(deps: PeerDeps, settings: RaftTransportSettings) {
    this.node = deps.node;
    this.origin = deps.origin;
    const [control, append] = [deps.connect("control"), deps.connect("append")];
    this.#connections = [control, append];
    const sendQueue = (connection: FrameConnection, queue: QueueLimits): SendQueue =>
      new SendQueue(
        { ...deps, deliver: (frame, signal) => connection.deliver(frame, signal) },
        { ...settings, queue },
      );
    this.#control = sendQueue(control, settings.controlQueue);
    this.#append = sendQueue(append, settings.appendQueue);
  }

  send(message: FrameMessage): void {
    const isEntries = message.type === "append" || message.type === "append-response";
    (isEntries ? this.#append : this.#control).send(message);
  }

  get isReceivingSnapshot(): boolean {
    return this.#snapshot !== undefined;
  }

  /**
   * Runs `work`, which transfers a snapshot, and marks this peer as receiving a snapshot for the
   * duration of the transfer. Only one transfer may run at a time. `work` must return promptly once
   * its signal aborts.
   */
  whileReceivingSnapshot(work: (closing: AbortSignal) => Promise<boolean>): Promise<boolean> {
    this.#snapshot = work(this.#closing.signal).finally(() => {
      this.#snapshot = undefined;
    });
    return this.#snapshot;
  }

  /**
   * Aborts any snapshot transfer, and closes the two send queues along with their
   * connections. It is safe to call this more than once.
   */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#closing.abort();
    await Promise.all([this.#control, this.#append].map((sendQueue) => sendQueue[Symbol.asyncDispose]()));
    await this.#snapshot;
    await Promise.all(this.#connections.map((connection) => connection[Symbol.asyncDispose]()));
  }
}
