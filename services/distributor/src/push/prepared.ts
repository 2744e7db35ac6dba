import { RejectedError } from "@hearth/errors";
import type { PushSize } from "../admit/admission.ts";
import type { PushedProfile } from "../prepare/pprof/prepare-input.ts";
import type { RejectedProfile } from "../prepare/pprof/prepared-profile.ts";
import type { EncodedOutcome } from "../prepare/prepare-profiles.ts";
import type { PreparedBatch } from "../prepare/prepared-batch.ts";
import type { EncodedRecording } from "../prepare/recording/prepare-recording.ts";
import { UnreadableProfileError } from "../errors.ts";

/**
 * The size at which a chunk (see `splitIntoChunks`) is complete. With default settings, this much
 * data fills a segment, so the segment writer flushes the chunk without waiting.
 */
const CHUNK_BYTES = 8 << 20;

/** A profile that has come back from a worker thread. */
export interface Prepared {
  readonly profile: Pick<PushedProfile, "labels" | "id">;
  readonly outcome: EncodedOutcome;
  /** The error for the client, if the profile was rejected. */
  readonly error: Error | undefined;
}

export interface PreparedRecording extends Omit<EncodedRecording, "profiles"> {
  readonly prepared: readonly Prepared[];
}

export function preparedOf(profile: Prepared["profile"], outcome: EncodedOutcome): Prepared {
  return { profile, outcome, error: outcome.type === "rejected" ? rejectionError(outcome) : undefined };
}

export function pushSizeOf(prepared: readonly Prepared[]): PushSize {
  return {
    sizeBytes: sum(prepared, decompressedSizeBytes) + sum(prepared, labelBytes),
    ...sizesOf(prepared.flatMap(batchesOf)),
  };
}

/**
 * Splits an uploaded file's profiles into chunks that are sent one after another.
 * Sending all profiles at once might exceed the size limit for a request to a segment writer.
 */
export function splitIntoChunks(prepared: readonly Prepared[]): Prepared[][] {
  const chunks: Prepared[][] = [];
  let chunkBytes = Infinity;
  for (const profile of prepared) {
    if (chunkBytes >= CHUNK_BYTES) {
      chunks.push([]);
      chunkBytes = 0;
    }
    chunks.at(-1)!.push(profile);
    chunkBytes += sum(batchesOf(profile), ({ columns }) => columns.length);
  }
  return chunks;
}

export function batchesOf({ outcome }: Prepared): readonly PreparedBatch[] {
  return outcome.type === "rejected" ? [] : outcome.batches;
}

function decompressedSizeBytes({ outcome }: Prepared): number {
  return outcome.type === "rejected" ? outcome.decompressedSizeBytes : outcome.counts.decompressedSizeBytes;
}

function labelBytes({ profile: { labels } }: Prepared): number {
  return sum(labels, ({ name, value }) => Buffer.byteLength(name) + Buffer.byteLength(value));
}

export function sizesOf(batches: readonly PreparedBatch[]): { indexedBytes: number; preparedBytes: number } {
  return {
    indexedBytes: indexedBytesOf(batches),
    preparedBytes: sum(batches, ({ columns }) => columns.length),
  };
}

/**
 * Returns the total size of the service names and profile type names in the batches. The
 * metastore's index stores these names for each block. A name that appears in several batches is
 * counted once.
 */
function indexedBytesOf(batches: readonly PreparedBatch[]): number {
  const texts = new Set(batches.flatMap(({ serviceName, profileTypes }) => [serviceName, ...profileTypes]));
  return sum([...texts], (text) => Buffer.byteLength(text));
}

function rejectionError({ isUnreadable, reason, message, setting, remedy }: RejectedProfile): Error {
  const rejection = { reason, message, setting, remedy };
  return isUnreadable ? new UnreadableProfileError(rejection) : new RejectedError(rejection);
}

export function sum<T>(items: readonly T[], sizeOf: (item: T) => number): number {
  return items.reduce((total, item) => total + sizeOf(item), 0);
}
