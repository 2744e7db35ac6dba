import { Code, DomainError, RETRY_AFTER_MS, UnavailableError } from "@hearth/errors";
import type { PushResponse } from "@hearth/proto/hearth/segmentwriter/v1";
import { deadline, type Clock } from "@hearth/runtime";
import type { Batch, StoreOutcome } from "../batch.ts";
import { attemptTimeoutMs } from "./attempt-timeout.ts";
import { batchError } from "./batch-error.ts";
import type { KnownWriter } from "./writer-client.ts";

/** Maximum number of segment writers to try for one request. */
const MAX_ATTEMPTS = 6;

/** Batches of one tenant that belong to the same shard. */
export interface ShardRequest {
  readonly tenant: string;
  readonly shard: number;
  readonly batches: readonly Batch[];
}

export interface SendOptions {
  readonly clock: Pick<Clock, "monotonicMs" | "sleep">;
  /** Time for all attempts together. */
  readonly timeLimitMs: number;
  /** Called before each attempt with the address of the writer. */
  readonly onAttempt: (address: string) => void;
}

/**
 * Sends one request to the segment writers of a shard, one after the other, until one accepts it.
 * Never rejects.
 *
 * @param writers - preferred writer first.
 * @returns the outcome of each batch, in order.
 */
export async function sendToShard(
  request: ShardRequest,
  writers: readonly KnownWriter[],
  options: SendOptions,
  signal: AbortSignal,
): Promise<StoreOutcome[]> {
  const { batches } = request;
  try {
    const { failures } = await pushToFirstAvailable(request, writers, options, signal);
    return outcomesOf(batches.length, failures);
  } catch (error) {
    const outcome = storeError(error);
    return batches.map(() => outcome);
  }
}

/**
 * Converts a failure to store profiles into the error for the client. If our own time limit was
 * exceeded, the client may retry.
 */
export function storeError(error: unknown): Error {
  if (error instanceof DomainError && error.code === Code.DeadlineExceeded)
    return new UnavailableError("timed out storing the profiles; retry", {
      cause: error,
      retryAfterMs: RETRY_AFTER_MS,
    });
  return error instanceof Error ? error : new Error(String(error));
}

/** Tries the next writer whenever the writer, not the request, caused the failure. */
async function pushToFirstAvailable(
  { tenant, shard, batches }: ShardRequest,
  writers: readonly KnownWriter[],
  { clock, timeLimitMs, onAttempt }: SendOptions,
  signal: AbortSignal,
): Promise<PushResponse> {
  const endMs = clock.monotonicMs() + timeLimitMs;
  const candidates = writers.slice(0, MAX_ATTEMPTS);
  let lastError: unknown;
  for (const [index, { address, client }] of candidates.entries()) {
    const remainingMs = endMs - clock.monotonicMs();
    const writersLeft = candidates.length - index;
    // The last writer gets all the remaining time, which the caller's signal already limits.
    using limit =
      writersLeft > 1 ? deadline(attemptTimeoutMs({ remainingMs, writersLeft }), clock, signal) : undefined;
    try {
      onAttempt(address);
      return await client.push({ tenant, shard, batches: [...batches] }, limit?.signal ?? signal);
    } catch (error) {
      if (signal.aborted || failsOnAnyWriter(error) || isTransferred(batches)) throw error;
      lastError = error;
    }
  }
  throw writerFailure(lastError);
}

/**
 * Whether a segment writer in this process has taken over the memory of the columns. They are empty
 * then, and cannot be sent again.
 */
function isTransferred(batches: readonly Batch[]): boolean {
  return batches.some(({ columns }) => columns.length === 0);
}

/** Codes for which trying another writer is pointless. */
const FINAL_CODES: ReadonlySet<Code> = new Set([
  Code.InvalidArgument,
  Code.Canceled,
  Code.PermissionDenied,
  Code.Unauthenticated,
]);

function failsOnAnyWriter(error: unknown): boolean {
  return error instanceof DomainError && FINAL_CODES.has(error.code);
}

/** @param failures - the batches that the writer did not store. All others are stored. */
function outcomesOf(count: number, failures: PushResponse["failures"]): StoreOutcome[] {
  const outcomes: StoreOutcome[] = Array.from({ length: count });
  for (const { batch, code, message } of failures) {
    if (batch >= count)
      throw writerFailure(
        new Error(`segment writer reported an unknown batch: batch=${batch} batches=${count}`),
      );
    outcomes[batch] = storeError(batchError(code, message));
  }
  return outcomes;
}

/** Failures of segment writers are never the client's fault, so it may retry. */
function writerFailure(cause: unknown): DomainError {
  if (cause instanceof DomainError && cause.code === Code.ResourceExhausted) return cause;
  return new UnavailableError("no segment writer could store the profiles; retry", {
    cause,
    retryAfterMs: RETRY_AFTER_MS,
  });
}
