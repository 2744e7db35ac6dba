import { MAX_FRAME_BYTES, MAX_FRAME_MESSAGES, messageSizeBytes } from "./frame-limits.ts";
import type { FrameMessage } from "./frame-message.ts";
import type { QueueLimits } from "./transport-settings.ts";

/**
 * A FIFO queue of messages for one peer, with limits on the number of messages and their total
 * size.
 */
export class MessageQueue {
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
