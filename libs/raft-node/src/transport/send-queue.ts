import { Code, DomainError } from "@hearth/errors";
import type { NodeId } from "@hearth/raft";
import { backoffMs, type Backoff, type Clock, type Random } from "@hearth/runtime";
import { splitAppend } from "./append-parts.ts";
import type { FrameMessage } from "./frame-message.ts";
import { MessageQueue } from "./message-queue.ts";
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

function reasonOf(error: unknown): DropReason {
  const code = error instanceof DomainError ? error.code : undefined;
  return code === Code.PermissionDenied || code === Code.InvalidArgument ? "rejected" : "call-failed";
}
