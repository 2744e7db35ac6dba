import { Code, DomainError } from "@hearth/errors";
import { backoffMs, type Clock, type Random, type RateLimit } from "@hearth/runtime";
import { MAX_CHUNK_BYTES, InvalidFrameError, safeInteger } from "./frame.ts";
import { type SnapshotId, encodeSnapshotId } from "./snapshot-id.ts";
import type { SnapshotResponse } from "./snapshot-receiver.ts";
import type { RaftTransportSettings } from "./transport-settings.ts";
import { RaftTransportService, SnapshotState } from "@hearth/proto/hearth/raft/v1";
import type { ClosableTransport } from "@hearth/rpc";
import type { EnvelopeInit } from "./envelope.ts";

/** A local snapshot file, and the term of the leader that sends it. */
export interface OutgoingSnapshot extends SnapshotId {
  /** The current term of the leader that is sending the snapshot. */
  readonly term: number;
  /** Reads bytes `[offset, offset + length)` of the file. */
  readonly readAt: (offset: number, length: number) => Promise<Uint8Array>;
}

export interface SnapshotSendingDeps {
  readonly clock: Clock;
  readonly random: Random;
  readonly rateLimit: RateLimit;
  readonly settings: RaftTransportSettings;
  /** Sends one chunk. */
  readonly call: (offset: number, bytes: Uint8Array, signal: AbortSignal) => Promise<SnapshotResponse>;
}

/**
 * Sends a snapshot in chunks, starting at the offset that the receiver requests. Temporary failures
 * are retried. We give up if the transfer stalls for too long or the receiver repeatedly loses its
 * partial file.
 *
 * @returns whether the receiver has the complete snapshot and has verified it.
 * @throws if the file cannot be read or `signal` is aborted.
 */
export async function sendSnapshotChunks(
  snapshot: OutgoingSnapshot,
  deps: SnapshotSendingDeps,
  signal: AbortSignal,
): Promise<boolean> {
  const { clock, settings } = deps;
  const progress = new SendingProgress(settings, () => clock.monotonicMs());
  // The first call is a probe that carries no data. The response tells us where to resume if the
  // receiver has a partial file from an earlier attempt.
  let length = 0;
  for (let isProbe = true; ; isProbe = false) {
    const bytes = await snapshot.readAt(progress.offset, length);
    await deps.rateLimit.take(bytes.length, signal);
    const response = await callOnce(deps, progress.offset, bytes, signal);
    if (response === "permanent" || (typeof response === "object" && response.state === "rejected"))
      return false;
    if (typeof response === "object" && response.state === "installed") return true;
    const waitMs = progress.note(response, isProbe, deps.random.next());
    if (progress.isOver) return false;
    if (waitMs > 0) await clock.sleep(waitMs, signal);
    length = Math.min(MAX_CHUNK_BYTES, snapshot.sizeBytes - progress.offset);
  }
}

/** Classifies a failed call. Only temporary failures are worth retrying. */
type Failure = "temporary" | "permanent";

/**
 * How many times the receiver may lose its partial file before we give up on the transfer. Repeated
 * losses mean that the receiver has a broken disk or keeps crashing.
 */
const MAX_RESTARTS = 3;

/** Tracks how much of the snapshot the receiver has, and detects when the transfer has stalled. */
class SendingProgress {
  /** The file offset of the next chunk to send. */
  offset = 0;
  readonly #settings: RaftTransportSettings;
  readonly #nowMs: () => number;
  #giveUpAtMs: number;
  #isVerifying = false;
  /** The number of times the receiver has lost data and asked for an earlier offset. */
  #restarts = 0;
  /** Number of consecutive calls without progress. */
  #failures = 0;

  constructor(settings: RaftTransportSettings, nowMs: () => number) {
    this.#settings = settings;
    this.#nowMs = nowMs;
    this.#giveUpAtMs = nowMs() + settings.snapshotStallMs;
  }

  get isOver(): boolean {
    return this.#nowMs() >= this.#giveUpAtMs || this.#restarts > MAX_RESTARTS;
  }

  /**
   * Records the result of a call.
   *
   * @param wasProbe - whether the call intentionally sent no data.
   * @param jitter - a random number in `[0, 1)` that scales the backoff delay.
   * @returns how long to wait before the next call, in milliseconds.
   */
  note(response: SnapshotResponse | Failure, wasProbe: boolean, jitter: number): number {
    if (typeof response === "string") return jitter * backoffMs(this.#settings, this.#failures++);
    const before = this.offset;
    this.offset = response.offset;
    if (response.state === "verifying") {
      if (!this.#isVerifying) this.#extendBy(this.#settings.snapshotVerifyMs);
      this.#isVerifying = true;
      return this.#settings.snapshotPollMs;
    }
    this.#isVerifying = false;
    if (response.offset < before) this.#restarts++;
    if (response.offset > before) {
      this.#extendBy(this.#settings.snapshotStallMs);
      this.#failures = 0;
    } else if (!wasProbe) {
      return jitter * backoffMs(this.#settings, this.#failures++);
    }
    return 0;
  }

  #extendBy(ms: number): void {
    this.#giveUpAtMs = this.#nowMs() + ms;
  }
}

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

async function callOnce(
  deps: SnapshotSendingDeps,
  offset: number,
  bytes: Uint8Array,
  signal: AbortSignal,
): Promise<SnapshotResponse | Failure> {
  try {
    return await deps.call(offset, bytes, signal);
  } catch (error) {
    signal.throwIfAborted();
    const code = error instanceof DomainError ? error.code : undefined;
    const isPermanent =
      code === Code.PermissionDenied || code === Code.InvalidArgument || code === Code.Unimplemented;
    return isPermanent ? "permanent" : "temporary";
  }
}
