import type { NodeId } from "@hearth/raft";
import type { FrameMessage } from "./frame-message.ts";
import { SendQueue, type SendQueueDeps } from "./send-queue.ts";
import type { FrameConnection } from "./frame-connection.ts";
import type { TrafficClass } from "./transport-observer.ts";
import type { QueueLimits, RaftTransportSettings } from "./transport-settings.ts";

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
export class Peer implements AsyncDisposable {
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
