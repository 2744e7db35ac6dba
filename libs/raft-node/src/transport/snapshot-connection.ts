import { RaftTransportService, SnapshotState } from "@hearth/proto/hearth/raft/v1";
import type { ClosableTransport } from "@hearth/rpc";
import type { EnvelopeInit } from "./envelope.ts";
import { InvalidFrameError, safeInteger } from "./invalid-frame-error.ts";
import { encodeSnapshotId, type SnapshotId } from "./snapshot-id.ts";
import type { SnapshotResponse } from "./snapshot-receiver.ts";

/** Sends a snapshot to a peer, one chunk at a time. */
export class SnapshotConnection implements AsyncDisposable {
  readonly #transport: ClosableTransport;
  readonly #envelope: EnvelopeInit;
  readonly #timeoutMs: number;

  /** Takes ownership of `options.transport` and closes it when this connection is disposed. */
  constructor(options: { transport: ClosableTransport; envelope: EnvelopeInit; timeoutMs: number }) {
    this.#transport = options.transport;
    this.#envelope = options.envelope;
    this.#timeoutMs = options.timeoutMs;
  }

  /**
   * Sends one chunk of a snapshot. Returns the state of the transfer and the number of bytes that
   * the peer has received so far.
   */
  async installSnapshot(
    chunk: { term: number; id: SnapshotId; offset: number; bytes: Uint8Array },
    signal: AbortSignal,
  ): Promise<SnapshotResponse> {
    const { message } = await this.#transport.unary(
      RaftTransportService.method.installSnapshot,
      signal,
      this.#timeoutMs,
      undefined,
      {
        envelope: this.#envelope,
        term: BigInt(chunk.term),
        snapshot: encodeSnapshotId(chunk.id),
        offset: BigInt(chunk.offset),
        chunk: chunk.bytes,
      },
    );
    const offset = safeInteger("offset", message.offset);
    const state = STATES.get(message.state);
    if (state === undefined) throw new InvalidFrameError("state", "unknown");
    if (offset > chunk.id.sizeBytes) throw new InvalidFrameError("offset", "beyond the end of the file");
    return { state, offset };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#transport[Symbol.asyncDispose]();
  }
}

const STATES: ReadonlyMap<number, SnapshotResponse["state"]> = new Map([
  [SnapshotState.RECEIVING, "receiving"],
  [SnapshotState.VERIFYING, "verifying"],
  [SnapshotState.INSTALLED, "installed"],
  [SnapshotState.REJECTED, "rejected"],
]);
