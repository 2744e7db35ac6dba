import { once } from "node:events";
import { connect, createServer, type Server, type Socket } from "node:net";

import type { CutKind } from "./partition.ts";
import { senderOf } from "./request-sender.ts";

export interface PeerProxyOptions {
  /** The port on which the proxy accepts connections from the node's peers. */
  readonly port: number;
  /** The node's real port, to which the proxy forwards traffic. */
  readonly nodePort: number;
  /**
   * Returns how traffic from `sender` is currently blocked, or undefined if it is allowed through.
   */
  readonly cutFor: (sender: string | undefined) => CutKind | undefined;
}

/**
 * A TCP proxy that sits between a node and its peers to simulate network partitions. It listens on
 * the port that the node advertises.
 */
export class PeerProxy implements AsyncDisposable {
  readonly #server: Server;
  readonly #links = new Set<Link>();

  static async listen(options: PeerProxyOptions): Promise<PeerProxy> {
    const proxy = new PeerProxy(options);
    proxy.#server.listen(options.port, "127.0.0.1");
    await once(proxy.#server, "listening");
    return proxy;
  }

  private constructor(options: PeerProxyOptions) {
    this.#server = createServer((socket) => {
      const link = new Link(socket, options, () => this.#links.delete(link));
      this.#links.add(link);
    });
  }

  /**
   * Applies the current network partition to connections that are already open. Call this whenever
   * the results of `cutFor` change.
   */
  applyCuts(): void {
    for (const link of this.#links) link.applyCut();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.close();
    for (const link of this.#links) link.destroy();
    if (this.#server.listening) await once(this.#server, "close");
  }
}

/**
 * One proxied connection, consisting of the incoming socket from a peer and the outgoing socket to
 * the node.
 */
class Link {
  readonly #peer: Socket;
  readonly #options: PeerProxyOptions;
  #node: Socket | undefined;
  #sender: string | undefined;
  #isSenderKnown = false;
  /**
   * Data from the peer that has not been forwarded yet, because the sender is still unidentified or
   * the link is cut.
   */
  #waiting: Buffer[] = [];

  constructor(peer: Socket, options: PeerProxyOptions, onClose: () => void) {
    this.#peer = peer;
    this.#options = options;
    peer.setNoDelay(true);
    peer.on("error", () => {});
    peer.on("close", () => {
      // Close the socket gracefully so that any data in flight still reaches the node, as it would
      // on a real network.
      this.#node?.end();
      onClose();
    });
    peer.on("data", (bytes: Buffer) => this.#onPeerData(bytes));
  }

  applyCut(): void {
    if (!this.#isSenderKnown) return;
    const cut = this.#options.cutFor(this.#sender);
    if (cut === "refused") this.#peer.resetAndDestroy();
    else if (cut === "silent") this.#pause();
    else this.#passOn();
  }

  destroy(): void {
    this.#peer.destroy();
  }

  #onPeerData(bytes: Buffer): void {
    if (this.#node) {
      passOn(this.#peer, this.#node, bytes);
      return;
    }
    this.#waiting.push(bytes);
    const sender = senderOf(Buffer.concat(this.#waiting));
    if (sender.type === "unknown yet") return;
    this.#sender = sender.name;
    this.#isSenderKnown = true;
    this.applyCut();
  }

  #pause(): void {
    this.#peer.pause();
    this.#node?.pause();
  }

  #passOn(): void {
    this.#node ??= this.#connect();
    this.#peer.resume();
    this.#node.resume();
  }

  #connect(): Socket {
    const node = connect({ port: this.#options.nodePort, host: "127.0.0.1", noDelay: true });
    node.on("error", () => {});
    node.on("close", () => this.#peer.destroy());
    node.on("data", (bytes: Buffer) => passOn(node, this.#peer, bytes));
    node.write(Buffer.concat(this.#waiting));
    this.#waiting = [];
    return node;
  }
}

function passOn(from: Socket, to: Socket, bytes: Buffer): void {
  if (to.write(bytes)) return;
  from.pause();
  to.once("drain", () => from.resume());
}
