import {
  Code,
  DeadlineExceededError,
  DomainError,
  isStorageFailure,
  problemOf,
  rejectionOf,
  ResourceExhaustedError,
  RETRY_AFTER_MS,
  UnavailableError,
} from "@hearth/errors";
import type { PushResponse } from "@hearth/proto/hearth/segmentwriter/v1";
import { deadline, runningMs, type Clock } from "@hearth/runtime";
import { invalidRequest, unavailable } from "../errors.ts";
import type { Batch, StoreOutcome } from "../prepare/batch.ts";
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
  /** The total time allowed for all attempts. */
  readonly timeLimitMs: number;
  /** Called with the writer's address before each attempt. */
  readonly onAttempt: (address: string) => void;
}

/**
 * Sends a request to a shard, trying its segment writers in turn until a writer accepts the
 * request. The returned promise never rejects.
 *
 * @param writers - the writers to try, in order of preference.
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
 * Converts an error from storing profiles to the error that the client should receive. An internal
 * timeout is reported as `unavailable`, so that the client retries.
 */
export function storeError(error: unknown): Error {
  if (error instanceof DomainError && error.code === Code.DeadlineExceeded)
    return unavailable("timed out storing the profiles", { cause: error });
  return error instanceof Error ? error : new Error(String(error));
}

/**
 * Pushes the request to each writer in turn until a push succeeds. It gives up early if the request
 * itself is at fault, because another writer would fail in the same way.
 */
async function pushToFirstAvailable(
  { tenant, shard, batches }: ShardRequest,
  writers: readonly KnownWriter[],
  { clock, timeLimitMs, onAttempt }: SendOptions,
  signal: AbortSignal,
): Promise<PushResponse> {
  const endMs = runningMs(clock) + timeLimitMs;
  const candidates = writers.slice(0, MAX_ATTEMPTS);
  let lastError: unknown;
  for (const [index, { address, client }] of candidates.entries()) {
    const remainingMs = endMs - runningMs(clock);
    const writersLeft = candidates.length - index;
    // The last writer gets all the remaining time. It needs no deadline of its own, because the
    // caller's signal already enforces the overall time limit.
    using limit =
      writersLeft > 1 ? deadline(attemptTimeoutMs({ remainingMs, writersLeft }), clock, signal) : undefined;
    try {
      onAttempt(address);
      return await client.push({ tenant, shard, batches: [...batches] }, limit?.signal ?? signal);
    } catch (error) {
      if (signal.aborted && isStorageFailure(lastError)) throw lastError;
      if (signal.aborted || failsOnAnyWriter(error) || isTransferred(batches)) throw error;
      // All writers share the bucket, so its failure explains more than a later writer's timeout.
      if (!isStorageFailure(lastError)) lastError = error;
    }
  }
  throw writerFailure(lastError);
}

/**
 * Returns whether an in-process segment writer has taken ownership of any batch's buffer. A
 * transferred buffer appears empty, so the batch cannot be resent to another writer.
 */
function isTransferred(batches: readonly Batch[]): boolean {
  return batches.some(({ columns }) => columns.length === 0);
}

/** We do not fail over for these codes, because any other writer would return the same error. */
const FINAL_CODES: ReadonlySet<Code> = new Set([
  Code.InvalidArgument,
  Code.Canceled,
  Code.PermissionDenied,
  Code.Unauthenticated,
]);

function failsOnAnyWriter(error: unknown): boolean {
  return error instanceof DomainError && FINAL_CODES.has(error.code);
}

/** Returns one outcome per batch. Any batch that is not listed in `failures` was stored. */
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

/** Converts a segment writer's failure, which is never the client's fault, to a retryable error. */
function writerFailure(cause: unknown): DomainError {
  if (cause instanceof DomainError && cause.code === Code.ResourceExhausted) return cause;
  if (isStorageFailure(cause)) return cause;
  // A writer logs its own errors, but only the distributor sees why one was unreachable, so the
  // message includes that cause.
  const isOutage = cause instanceof UnavailableError || cause instanceof DeadlineExceededError;
  const why = isOutage ? `: ${problemOf(rejectionOf(cause))}` : "";
  return unavailable(`no segment writer could store the profiles${why}`, { cause });
}

/**
 * The shortest time we wait for a segment writer before trying another. A write takes about a
 * second on a busy system, so a shorter timeout would cause needless retries.
 */
const MIN_ATTEMPT_MS = 1000;

/**
 * Returns how long to wait for a segment writer before moving on to the next writer. Normally we
 * wait for half of the remaining time. That is usually enough for a slow writer, and still leaves
 * time to fail over even if several writers hang. We wait for all of the remaining time if this is
 * the last writer, or if half would be less than `MIN_ATTEMPT_MS`.
 *
 * @param remainingMs - the time left until the request's deadline.
 * @param writersLeft - the number of writers not yet tried, including the current writer (so at
 *   least 1).
 */
export function attemptTimeoutMs({
  remainingMs,
  writersLeft,
}: {
  readonly remainingMs: number;
  readonly writersLeft: number;
}): number {
  const halfMs = remainingMs / 2;
  return writersLeft > 1 && halfMs >= MIN_ATTEMPT_MS ? halfMs : Math.max(0, remainingMs);
}

/**
 * Converts a batch failure reported by a segment writer into an error for the client.
 *
 * @param code - the Connect error code that the writer sent, which may be a code we do not
 *   recognize.
 */
function batchError(code: number, message: string): DomainError {
  switch (code) {
    case Code.InvalidArgument:
      return invalidRequest(message);
    case Code.ResourceExhausted:
      return new ResourceExhaustedError(message, { retryAfterMs: RETRY_AFTER_MS });
    case Code.Unavailable:
      return new UnavailableError(message, { retryAfterMs: RETRY_AFTER_MS });
    case Code.DeadlineExceeded:
      return new DeadlineExceededError(message);
    default:
      // Any other code indicates a problem in the segment writer. Tell the client to retry, without
      // exposing the internal details.
      return unavailable("a segment writer could not store the profiles", { cause: new Error(message) });
  }
}
