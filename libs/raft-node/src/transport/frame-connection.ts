import { deadline, type Clock } from "@hearth/runtime";
import type { ClosableTransport } from "@hearth/rpc";
import type { EnvelopeInit } from "./envelope.ts";
import { FrameStream } from "./frame-stream.ts";

export interface FrameConnectionOptions {
  /** Opens a new connection. */
  readonly connect: () => ClosableTransport;
  readonly envelope: EnvelopeInit;
  /** How long to wait for the peer to acknowledge each frame. */
  readonly timeoutMs: number;
  readonly clock: Clock;
}

/**
 * Maintains a stream to a peer. The stream is opened lazily when the first frame (an encoded batch
 * of Raft messages) is sent. If the stream ends, sending the next frame opens a new one.
 */
export class FrameConnection implements AsyncDisposable {
  readonly #options: FrameConnectionOptions;
  #stream: FrameStream | undefined;

  constructor(options: FrameConnectionOptions) {
    this.#options = options;
  }

  /**
   * Sends a frame and resolves once the peer has accepted it. This method must not be called
   * concurrently.
   *
   * @throws {DomainError} if the peer rejected the frame or the outcome is unknown.
   */
  async deliver(frame: Uint8Array, signal: AbortSignal): Promise<void> {
    using limit = deadline(this.#options.timeoutMs, this.#options.clock, signal);
    if (this.#stream?.isOver) await this.#close();
    this.#stream ??= new FrameStream(this.#options.connect(), this.#options.envelope);
    try {
      await this.#stream.deliver(frame, limit.signal);
    } catch (error) {
      await this.#close();
      throw error;
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#close();
  }

  async #close(): Promise<void> {
    await this.#stream?.[Symbol.asyncDispose]();
    this.#stream = undefined;
  }
}
