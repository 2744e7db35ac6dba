/**
 * Tells queries about a tenant's uploaded debug files and their indexes (of addresses to names),
 * without writing to the bucket.
 */
import type { RangeSource } from "@hearth/elf";
import {
  debugInfoPrefix,
  parseDebugInfoKey,
  type BucketReader,
  type BuildLocation,
} from "@hearth/object-store";

import { FINISHED, FolderReader, type IndexLocation, type IndexRecord } from "./build-folder.ts";

export type IndexState =
  | { readonly state: "missing" }
  | { readonly state: "indexing"; readonly uploadedUnixMs: number }
  | Pick<IndexRecord, "state" | "problem" | "index" | "missingSupplement">;

/** Replaces the index ID if the frames of one result were symbolized with different indexes. */
export const MIXED_INDEXES = "mixed";

/**
 * Combines the IDs of the indexes with which two reads have symbolized the frames of one binary. If
 * they differ, the file has just been uploaded, replaced or deleted. A result that is made of both
 * is then out of date, whichever ID is the current one.
 */
export function joinIndexIds(earlier: string | undefined, id: string): string {
  return earlier === undefined || earlier === id ? id : MIXED_INDEXES;
}

/** Lists the build IDs that may have a file, which saves lookups for all other binaries. */
export async function listBuildIds(
  bucket: BucketReader,
  tenant: string,
  signal: AbortSignal,
): Promise<Set<string>> {
  const buildIds = new Set<string>();
  for await (const entry of bucket.list(debugInfoPrefix(tenant), { delimiter: "/" }, signal)) {
    const build = entry.type === "prefix" ? parseDebugInfoKey(entry.prefix) : undefined;
    if (build) buildIds.add(build.buildId);
  }
  return buildIds;
}

/**
 * Returns a file's state. An upload from before `tenantDeletedMs` counts as missing.
 *
 * @throws {DataLossError} if the record of the upload is corrupt.
 */
export async function readIndexState(
  bucket: BucketReader,
  build: BuildLocation & { readonly tenantDeletedMs: number },
  signal: AbortSignal,
): Promise<IndexState> {
  const folder = new FolderReader(bucket, build, signal);
  const upload = await folder.read(FINISHED);
  if (!upload || upload.startedUnixMs < build.tenantDeletedMs) return { state: "missing" };
  return (await folder.indexed(upload)) ?? { state: "indexing", uploadedUnixMs: upload.finishedUnixMs ?? 0 };
}

export function openIndex(
  bucket: BucketReader,
  location: BuildLocation & IndexLocation,
  signal: AbortSignal,
): RangeSource {
  return new FolderReader(bucket, location, signal).openIndex(location);
}

/** Opens the file that was uploaded for a build ID, if there is one. */
export async function openUpload(
  bucket: BucketReader,
  build: BuildLocation,
  signal: AbortSignal,
): Promise<RangeSource | undefined> {
  const folder = new FolderReader(bucket, build, signal);
  const content = (await folder.read(FINISHED))?.content;
  return content && folder.open(content);
}
