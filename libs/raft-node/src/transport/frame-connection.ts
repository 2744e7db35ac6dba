import { deadline, type Clock } from "@hearth/runtime";
import { type ClosableTransport, abortReason, fromConnectError } from "@hearth/rpc";
import type { EnvelopeInit } from "./envelope.ts";
import { PassThrough } from "node:stream";
import { createClient } from "@connectrpc/connect";
import { UnavailableError } from "@hearth/errors";
import { RaftTransportService } from "@hearth/proto/hearth/raft/v1";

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

/**
 * A long-lived streaming RPC to a peer. Frames (encoded batches of Raft messages) are sent one at a
 * time, and the peer acknowledges each frame. The stream cannot be reused after an error or after
 * either side has ended it.
 */
class FrameStream implements AsyncDisposable {
  readonly #transport: ClosableTransport;
  readonly #requests = new PassThrough({ objectMode: true });
  /** The envelope to attach to the first frame. It is cleared once that frame has been sent. */
  #envelope: EnvelopeInit | undefined;
  /**
   * Resolves when the peer acknowledges the in-flight frame, and rejects if the stream ends first.
   */
  #pendingResponse: PromiseWithResolvers<void> | undefined;
  #isOver = false;

  /** Opens the stream. The stream takes ownership of `transport` and closes it when disposed. */
  constructor(transport: ClosableTransport, envelope: EnvelopeInit) {
    this.#transport = transport;
    this.#envelope = envelope;
    void this.#readResponses();
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  /**
   * Sends a frame and resolves once the peer has accepted it. This method must not be called
   * concurrently.
   *
   * @throws {DomainError} if the peer returns an error, the connection fails, or `signal` aborts.
   *   The caller must then dispose of the stream.
   */
  async deliver(frame: Uint8Array, signal: AbortSignal): Promise<void> {
    if (signal.aborted) throw abortReason(signal);
    const pendingResponse = Promise.withResolvers<void>();
    this.#pendingResponse = pendingResponse;
    const abort = (): void => this.#end(abortReason(signal));
    signal.addEventListener("abort", abort, { once: true });
    this.#requests.write({ envelope: this.#envelope, frame });
    this.#envelope = undefined;
    try {
      await pendingResponse.promise;
    } finally {
      signal.removeEventListener("abort", abort);
    }
  }

  /** Ends the stream and any call in progress. Closing twice is harmless. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#end(new UnavailableError("the stream was closed"));
    await this.#transport[Symbol.asyncDispose]();
  }

  async #readResponses(): Promise<void> {
    const client = createClient(RaftTransportService, this.#transport);
    try {
      for await (const _ of client.deliver(this.#requests)) {
        this.#pendingResponse?.resolve();
        this.#pendingResponse = undefined;
      }
      this.#end(new UnavailableError("the peer ended the stream"));
    } catch (error) {
      this.#end(fromConnectError(error));
    }
  }

  #end(reason: Error): void {
    this.#isOver = true;
    this.#requests.destroy();
    this.#pendingResponse?.reject(reason);
    this.#pendingResponse = undefined;
  }
}
