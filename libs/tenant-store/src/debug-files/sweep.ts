import { DataLossError } from "@hearth/errors";
import {
  DEBUG_INFO_PREFIX,
  debugInfoPrefix,
  parseDebugInfoKey,
  parseDebugInfoPrefix,
  type ObjectStore,
} from "@hearth/object-store";
import { mapAhead } from "@hearth/runtime";
import { DAY_MS } from "@hearth/runtime/time-units";

import {
  BuildFolder,
  FINISHED,
  isCandidate,
  PENDING,
  uploadOf,
  USED,
  type FolderEntry,
} from "./build-folder.ts";
import { MAX_UPLOAD_MS } from "./debug-info-store.ts";

/**
 * The age at which leftovers of an upload count as abandoned. The margin beyond `MAX_UPLOAD_MS`
 * allows for clocks that disagree.
 */
const ABANDONED_MS = 2 * MAX_UPLOAD_MS;

/** Removing a file takes about ten requests, which must follow each other. */
const CONCURRENT_FOLDERS = 32;

/** All times are in Unix milliseconds. */
export interface SweepRules {
  readonly nowMs: number;
  /** Files that were last used before this time have expired. */
  readonly usedBeforeMs: number;
  /** The tenant was deleted at this time, so files that were uploaded earlier must be removed. */
  readonly deletedBeforeMs: number;
}

export interface Removal {
  readonly reason: "deleted" | "expired" | "abandoned";
  readonly entries: readonly FolderEntry[];
}

/**
 * Returns the interval at which a file that is in use gets marked as used. The file's real last use
 * can be up to this much later than the recorded one.
 */
export function usePrecisionMs(retentionMs: number): number {
  return Math.min(DAY_MS, retentionMs / 4 || DAY_MS);
}

export async function tenantsWithDebugInfo(bucket: ObjectStore, signal: AbortSignal): Promise<string[]> {
  const entries = await Array.fromAsync(bucket.list(DEBUG_INFO_PREFIX, { delimiter: "/" }, signal));
  return entries.flatMap((entry) =>
    entry.type === "prefix" ? (parseDebugInfoPrefix(entry.prefix) ?? []) : [],
  );
}

/**
 * Removes a tenant's deleted, expired and abandoned debug information (uploaded ELF files, one
 * folder per build ID), and yields each removal. Decisions are based on one listing, so a file that
 * is kept normally needs no further request.
 */
export async function* sweepTenant(
  bucket: ObjectStore,
  tenant: string,
  rules: SweepRules,
  signal: AbortSignal,
): AsyncGenerator<Removal> {
  const sweep = async ({ buildId, entries }: ListedFolder): Promise<Removal | undefined> => {
    const folder = new BuildFolder(bucket, { tenant, buildId }, signal);
    if ((await planRemoval(folder, entries, rules)).entries.length === 0) return undefined;
    // The listing may be minutes old by now, and the file may have been used or replaced since.
    const removal = await planRemoval(folder, await folder.entries(), rules);
    await folder.remove(removal.entries);
    return removal;
  };
  for await (const removal of mapAhead(listFolders(bucket, tenant, signal), CONCURRENT_FOLDERS, sweep))
    if (removal) yield removal;
}

async function planRemoval(
  folder: BuildFolder,
  entries: readonly FolderEntry[],
  rules: SweepRules,
): Promise<Removal> {
  const timeOf = (name: string): number | undefined =>
    entries.find((entry) => entry.name === name)?.modifiedUnixMs;
  const olderThan = (unixMs: number): FolderEntry[] =>
    entries.filter((entry) => entry.modifiedUnixMs < unixMs);
  const finishedMs = timeOf(FINISHED);
  const old = olderThan(rules.nowMs - ABANDONED_MS);
  // An upload may have been running when its tenant was deleted, so go by its recorded start.
  const recordMs = finishedMs ?? timeOf(PENDING);
  const mayBeDeleted = recordMs !== undefined && recordMs < rules.deletedBeforeMs + ABANDONED_MS;
  if (mayBeDeleted && (await folder.isDeleted(rules.deletedBeforeMs))) return { reason: "deleted", entries };
  if (finishedMs === undefined) {
    const deleted = recordMs === undefined ? olderThan(rules.deletedBeforeMs) : [];
    return deleted.length > old.length
      ? { reason: "deleted", entries: deleted }
      : { reason: "abandoned", entries: old };
  }
  if (Math.max(finishedMs, timeOf(USED) ?? 0) < rules.usedBeforeMs) return { reason: "expired", entries };
  const uploads = new Set(entries.flatMap((entry) => uploadOf(entry) ?? []));
  // A deletion that races with the end of an upload can leave the `FINISHED` record without the
  // parts that hold the file's bytes.
  if (uploads.size === 0) return { reason: "abandoned", entries: old };
  const winner = uploads.size > 1 ? await finishedUpload(folder) : undefined;
  const hasLost = (entry: FolderEntry): boolean =>
    winner !== undefined && (uploadOf(entry) ?? winner) !== winner;
  const isLeftover = (entry: FolderEntry): boolean =>
    entry.name === PENDING || isCandidate(entry) || hasLost(entry);
  return { reason: "abandoned", entries: old.filter(isLeftover) };
}

/**
 * Returns the ID of the finished upload. A corrupt record yields undefined instead of an error, so
 * that the rest of the sweep can continue.
 */
async function finishedUpload(folder: BuildFolder): Promise<string | undefined> {
  try {
    return (await folder.read(FINISHED))?.content?.uploadId;
  } catch (error) {
    if (error instanceof DataLossError) return undefined;
    throw error;
  }
}

interface ListedFolder {
  readonly buildId: string;
  readonly entries: FolderEntry[];
}

export async function* listFolders(
  bucket: ObjectStore,
  tenant: string,
  signal: AbortSignal,
): AsyncGenerator<ListedFolder> {
  let folder: ListedFolder | undefined;
  for await (const entry of bucket.list(debugInfoPrefix(tenant), {}, signal)) {
    if (entry.type !== "object") continue;
    const key = parseDebugInfoKey(entry.key);
    if (!key) continue;
    if (folder?.buildId !== key.buildId) {
      if (folder) yield folder;
      folder = { buildId: key.buildId, entries: [] };
    }
    folder.entries.push({ ...entry, name: key.name });
  }
  if (folder) yield folder;
}
