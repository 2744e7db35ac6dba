import { RejectedError } from "@hearth/errors";
import type { PushSize } from "../admit/admission.ts";
import {
  explainDrop,
  STRIPPED_WARNING,
  type ArrivalReport,
  type DropReason,
  type ReportedProfile,
} from "../arrivals/report.ts";
import { UnreadableProfileError } from "../errors.ts";
import type { Batch, PreparedBatch, StoreOutcome } from "../prepare/batch.ts";
import type { PushedProfile } from "../prepare/pprof/prepare-input.ts";
import type { PrepareCounts, RejectedProfile } from "../prepare/pprof/prepared-profile.ts";
import type { EncodedOutcome, EncodedProfile } from "../prepare/prepare-profiles.ts";
import type { EncodedRecording } from "../prepare/recording/prepare-recording.ts";

/**
 * The size at which a chunk (see `splitIntoChunks`) is complete. With default settings, this much
 * data fills a segment, so the segment writer flushes the chunk without waiting.
 */
const CHUNK_BYTES = 8 << 20;

/** A profile that a worker thread has prepared: validated and encoded for storage, or rejected. */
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
 * Splits the content of a large upload into chunks that are sent one after another. All at once
 * might exceed what a segment writer accepts.
 */
export function splitIntoChunks<T>(items: readonly T[], batchesIn: (item: T) => readonly Batch[]): T[][] {
  const chunks: T[][] = [];
  let chunkBytes = Infinity;
  for (const item of items) {
    if (chunkBytes >= CHUNK_BYTES) {
      chunks.push([]);
      chunkBytes = 0;
    }
    chunks.at(-1)!.push(item);
    chunkBytes += sum(batchesIn(item), ({ columns }) => columns.length);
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

export function sizesOf(batches: readonly PreparedBatch[]): Omit<PushSize, "sizeBytes"> {
  return {
    indexedBytes: indexedBytesOf(batches),
    serviceCount: new Set(batches.map(({ serviceName }) => serviceName)).size,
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

const DEFECT_WARNINGS = [
  ["truncatedStacks", "deep stacks were truncated (-validation.max-profile-stacktrace-depth)"],
  ["truncatedStrings", "long symbols were truncated (-validation.max-profile-symbol-value-length)"],
  ["truncatedLabels", "long label values were truncated (-validation.max-length-label-value)"],
  ["droppedLabels", "invalid or excess labels were removed (-validation.max-label-names-per-series)"],
  ["negativeValues", "negative values were removed"],
] as const satisfies readonly (readonly [keyof PrepareCounts, string])[];

/** Describes the result of preparing a profile for the tenant's list of its latest pushes. */
export function reportedProfile({ profile: { labels }, outcome }: Prepared): ReportedProfile {
  if (outcome.type === "rejected") return { labels, explanation: outcome };
  const warnings = [...(outcome.warnings ?? []), ...defectWarnings(outcome.counts)];
  if (outcome.metering?.action === "strip") warnings.push(STRIPPED_WARNING);
  const dropped = dropReason(outcome);
  return { labels, batches: outcome.batches, explanation: dropped && explainDrop(dropped), warnings };
}

export function reportRecording(
  report: ArrivalReport,
  { prepared, format, warnings }: Omit<PreparedRecording, "sizeBytes">,
): void {
  if (format !== undefined) report.format = format;
  report.warnings = [...(report.warnings ?? []), ...warnings];
  // If the recording has no profiles, keep the existing entry, which has the labels from the URL.
  if (prepared.length > 0) report.profiles = prepared.map(reportedProfile);
}

/**
 * Sets the outcome of each reported profile. A profile has failed if a batch of any of its services
 * has failed, and then gets the first such error.
 */
export function reportBatches(
  report: ArrivalReport,
  batches: readonly Batch[],
  outcomes: readonly StoreOutcome[],
): void {
  const errors = new Map<string, StoreOutcome>();
  for (const [index, { serviceName }] of batches.entries())
    errors.set(serviceName, errors.get(serviceName) ?? outcomes[index]);
  report.outcomes = (report.profiles ?? []).map((profile) =>
    profile.batches?.map(({ serviceName }) => errors.get(serviceName)).find(Boolean),
  );
}

/** Returns a warning for each kind of data that had to be discarded before storing a profile. */
export function defectWarnings(counts: Partial<PrepareCounts>): string[] {
  return DEFECT_WARNINGS.filter(([defect]) => (counts[defect] ?? 0) > 0).map(([, warning]) => warning);
}

function dropReason({ batches, counts, metering }: EncodedProfile): DropReason | undefined {
  if (batches.length > 0) return undefined;
  if (metering?.action === "drop") return "dropped_by_sampling_rules";
  if (counts.relabelDroppedSamples > 0) return "dropped_by_relabel_rules";
  return counts.droppedSampleTypes > 0 ? "dropped_by_sample_type_rules" : undefined;
}
