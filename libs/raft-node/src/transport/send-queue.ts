import { Code, DomainError } from "@hearth/errors";
import type { NodeId } from "@hearth/raft";
import { backoffMs, type Backoff, type Clock, type Random } from "@hearth/runtime";
import {
  splitAppend,
  type FrameMessage,
  MAX_FRAME_BYTES,
  MAX_FRAME_MESSAGES,
  messageSizeBytes,
} from "./frame.ts";
import type { DropReason, TransportObserver } from "./transport-observer.ts";
import type { QueueLimits } from "./transport-settings.ts";
import { encodeFrame } from "./wire-messages.ts";

export interface SendQueueDeps {
  readonly node: NodeId;
  readonly clock: Clock;
  readonly random: Random;
  readonly observer: TransportObserver;
  /**
   * Delivers one frame (an encoded batch of messages) to the peer. The returned promise must reject
   * promptly if `signal` aborts.
   */
  readonly deliver: (frame: Uint8Array, signal: AbortSignal) => Promise<void>;
  readonly onUnreachable: (node: NodeId) => void;
}

export interface SendQueueSettings extends Backoff {
  readonly queue: QueueLimits;
}

/**
 * A send queue for one peer and one class of messages: either log replication, or control messages
 * such as votes. It keeps their order. Only one frame is in flight at a time. Messages queued in
 * the meantime are batched into the next frame, so frames grow with the load. If a frame cannot be
 * delivered, its messages are dropped, and we rely on Raft to resend any that are still needed.
 */
export class SendQueue implements AsyncDisposable {
  readonly #deps: SendQueueDeps;
  readonly #settings: SendQueueSettings;
  readonly #queue: MessageQueue;
  readonly #closing = new AbortController();
  #running: Promise<void> | undefined;
  /** Number of consecutive failed calls. */
  #failures = 0;

  constructor(deps: SendQueueDeps, settings: SendQueueSettings) {
    this.#deps = deps;
    this.#settings = settings;
    this.#queue = new MessageQueue(settings.queue);
  }

  /**
   * Queues a message, or drops it if the queue is full or closed. This method never
   * calls `onUnreachable` synchronously.
   */
  send(message: FrameMessage): void {
    if (this.#closing.signal.aborted) return this.#drop("closed", 1);
    const parts = message.type === "append" ? splitAppend(message) : [message];
    for (const part of parts) {
      if (this.#queue.push(part)) continue;
      this.#drop("queue-full", 1);
      queueMicrotask(() => this.#noteUnreachable());
      break;
    }
    this.#running ??= this.#run();
  }

  /**
   * Aborts the delivery in progress and drops all queued messages. It is safe to call this more
   * than once.
   */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#closing.abort();
    await this.#running;
    const count = this.#queue.clear();
    if (count > 0) this.#drop("closed", count);
  }

  async #run(): Promise<void> {
    // Yield first, so that messages queued in the same tick are batched into one frame.
    await Promise.resolve();
    while (this.#queue.length > 0 && !this.#closing.signal.aborted) {
      await this.#sendFrame(this.#queue.takeFrame());
    }
    this.#running = undefined;
  }

  async #sendFrame(messages: readonly FrameMessage[]): Promise<void> {
    const frame = this.#encode(messages);
    if (!frame) return;
    try {
      await this.#deps.deliver(frame, this.#closing.signal);
    } catch (error) {
      await this.#noteFailure(error, messages.length);
      return;
    }
    this.#failures = 0;
    this.#deps.observer.onFrame({
      direction: "sent",
      node: this.#deps.node,
      messageCount: messages.length,
      sizeBytes: frame.length,
    });
  }

  #encode(messages: readonly FrameMessage[]): Uint8Array | undefined {
    try {
      return encodeFrame(messages);
    } catch {
      this.#drop("not-sendable", messages.length);
      return undefined;
    }
  }

  async #noteFailure(error: unknown, messageCount: number): Promise<void> {
    const isClosing = this.#closing.signal.aborted;
    this.#drop(isClosing ? "closed" : reasonOf(error), messageCount);
    if (isClosing) return;
    this.#noteUnreachable();
    await this.#sleep(this.#deps.random.next() * backoffMs(this.#settings, this.#failures++));
  }

  /** Sleeps for `ms` milliseconds, or until the queue is closed. */
  async #sleep(ms: number): Promise<void> {
    try {
      await this.#deps.clock.sleep(ms, this.#closing.signal);
    } catch {
      // The sleep was aborted because the queue was closed, which is not an error.
    }
  }

  #noteUnreachable(): void {
    if (!this.#closing.signal.aborted) this.#deps.onUnreachable(this.#deps.node);
  }

  #drop(reason: DropReason, messageCount: number): void {
    this.#deps.observer.onDropped({ node: this.#deps.node, reason, messageCount });
  }
}

/**
 * A FIFO queue of messages for one peer, with limits on the number of messages and their total
 * size.
 */
class MessageQueue {
  readonly #limits: QueueLimits;
  #waiting: { readonly message: FrameMessage; readonly sizeBytes: number }[] = [];
  #sizeBytes = 0;

  constructor(limits: QueueLimits) {
    this.#limits = limits;
  }

  get length(): number {
    return this.#waiting.length;
  }

  /**
   * Adds a message to the queue. An empty queue always accepts the message, however large it is.
   *
   * @returns false if the message was not added because the queue is full.
   */
  push(message: FrameMessage): boolean {
    const sizeBytes = messageSizeBytes(message);
    const { messageCount, sizeBytes: maxBytes } = this.#limits;
    const isFull = this.length >= messageCount || this.#sizeBytes + sizeBytes > maxBytes;
    if (isFull && this.length > 0) return false;
    this.#waiting.push({ message, sizeBytes });
    this.#sizeBytes += sizeBytes;
    return true;
  }

  /**
   * Removes and returns as many messages as fit into one frame (a batch that is sent at once).
   * Unless the queue is empty, at least one message is returned.
   */
  takeFrame(): FrameMessage[] {
    let sizeBytes = 0;
    let count = 0;
    for (const waiting of this.#waiting) {
      if (count >= MAX_FRAME_MESSAGES) break;
      if (count > 0 && sizeBytes + waiting.sizeBytes > MAX_FRAME_BYTES) break;
      sizeBytes += waiting.sizeBytes;
      count++;
    }
    this.#sizeBytes -= sizeBytes;
    return this.#waiting.splice(0, count).map(({ message }) => message);
  }

  /** Empties the queue and returns the number of messages removed. */
  clear(): number {
    const count = this.length;
    this.#waiting = [];
    this.#sizeBytes = 0;
    return count;
  }
}

function reasonOf(error: unknown): DropReason {
  const code = error instanceof DomainError ? error.code : undefined;
  return code === Code.PermissionDenied || code === Code.InvalidArgument ? "rejected" : "call-failed";
}
