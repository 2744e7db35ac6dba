/*
 * Finds the debug files that need an index (of addresses to names), and stores the results. Workers
 * coordinate only through the bucket: a finished upload leaves a request there, and a worker takes
 * a lease on the file. A request only saves time, because `findUnindexed` finds the same files
 * without one.
 */
import {
  debugInfoFolder,
  INDEX_REQUESTS_PREFIX,
  Lease,
  parseIndexRequestKey,
  type BuildLocation,
  type ObjectStore,
} from "@hearth/object-store";
import { ulidTimeMs } from "@hearth/runtime";

import {
  BuildFolder,
  candidateName,
  FINISHED,
  INDEXED,
  indexName,
  isCandidate,
  isIndex,
  uploadOf,
  type Content,
  type IndexRecord,
  type UploadRecord,
} from "./build-folder.ts";
import { decline, isBetter } from "./replacement.ts";
import { listFolders } from "./sweep.ts";

export interface IndexRequest extends BuildLocation {
  /** The request's object in the bucket. Remove it once the file has been dealt with. */
  readonly key?: string;
  /** If the last attempt to index the file is to be retried, the earliest time for that. */
  readonly notBeforeMs?: number;
}

export type IndexOutcome = Omit<IndexRecord, "uploadId" | "index"> & { readonly bytes?: Uint8Array };

export interface IndexerRules {
  readonly nowMs: number;
  /** A lease of this age belongs to a worker that has died. */
  readonly staleMs: number;
  readonly memoryBytes: number;
}

/** The name prefix of the lease objects. */
const ATTEMPT = "indexing-";
/**
 * Name prefixes of empty objects that let a listing show three fields of the `IndexRecord`:
 * `missingSupplement`, `exceededBytes` and `retry.atMs`. The value follows the prefix.
 */
const WAITS_FOR = "waits-for-";
const EXCEEDED = "exceeded-";
const RETRY_AT = "retry-at-";
/** The limit is per tenant, so that one with many requests cannot hide those of the others. */
const MAX_LISTED_REQUESTS = 1000;

/** Lists the uploads that wait for an index, at most 1,000 for each tenant. */
export async function listIndexRequests(bucket: ObjectStore, signal: AbortSignal): Promise<IndexRequest[]> {
  const requests: IndexRequest[] = [];
  for await (const tenant of bucket.list(INDEX_REQUESTS_PREFIX, { delimiter: "/" }, signal)) {
    if (tenant.type !== "prefix") continue;
    const endCount = requests.length + MAX_LISTED_REQUESTS;
    for await (const entry of bucket.list(tenant.prefix, {}, signal)) {
      const key = entry.type === "object" ? entry.key : "";
      const build = parseIndexRequestKey(key);
      if (build && requests.push({ ...build, key }) === endCount) break;
    }
  }
  return requests;
}

/** Finds the files of a tenant that probably need a new index, with a single listing. */
export async function findUnindexed(
  bucket: ObjectStore,
  { tenant, memoryBytes }: { readonly tenant: string; readonly memoryBytes: number },
  signal: AbortSignal,
): Promise<IndexRequest[]> {
  const files = new Map<string, { isDue: boolean; retryMs: number; supplement: string | undefined }>();
  for await (const { buildId, entries } of listFolders(bucket, tenant, signal)) {
    const find = (start: string) => entries.find(({ name }) => name.startsWith(start));
    const finished = find(FINISHED);
    if (!finished) continue;
    const isOutdated = (find(INDEXED)?.modifiedUnixMs ?? -1) < finished.modifiedUnixMs;
    const hasMoreMemory = Number(find(EXCEEDED)?.name.slice(EXCEEDED.length)) < memoryBytes;
    files.set(buildId, {
      isDue: isOutdated || hasMoreMemory || entries.some(isCandidate),
      retryMs: Number(find(RETRY_AT)?.name.slice(RETRY_AT.length)),
      supplement: find(WAITS_FOR)?.name.slice(WAITS_FOR.length),
    });
  }
  return [...files].flatMap(([buildId, { isDue, retryMs, supplement = "" }]) => {
    if (isDue || files.has(supplement)) return { tenant, buildId };
    return retryMs > 0 ? { tenant, buildId, notBeforeMs: retryMs } : [];
  });
}

/** The upload that is indexed next in its folder. */
interface Work {
  readonly content: Content;
  readonly earlier?: IndexRecord | undefined;
  /** Set if the upload is another file for the same binary, which may replace the stored one. */
  readonly candidate?: UploadRecord;
  readonly isLast: boolean;
}

/** The right to index one upload. */
export class IndexClaim {
  readonly content: Content;
  /** How many workers have died while they were indexing the upload. */
  readonly crashCount: number;
  /** The result of the previous attempt, if there was one. */
  readonly earlier: IndexRecord | undefined;
  /** Whether no other upload of the binary waits to be indexed. */
  readonly isLast: boolean;
  readonly #candidate: UploadRecord | undefined;
  readonly #bucket: ObjectStore;
  readonly #build: BuildLocation;
  readonly #lease: Lease;

  private constructor(bucket: ObjectStore, build: BuildLocation, work: Work, lease: Lease) {
    this.#bucket = bucket;
    this.#build = build;
    this.content = work.content;
    this.earlier = work.earlier;
    this.isLast = work.isLast;
    this.#candidate = work.candidate;
    this.crashCount = lease.holders.length;
    this.#lease = lease;
  }

  /**
   * Claims the stored file if it needs a new index, and otherwise the oldest candidate. Returns
   * `done` if there is nothing to index, and `busy` if another worker is doing it.
   */
  static async take(
    bucket: ObjectStore,
    build: BuildLocation,
    rules: IndexerRules,
    signal: AbortSignal,
  ): Promise<IndexClaim | "done" | "busy"> {
    const folder = new BuildFolder(bucket, build, signal);
    const entries = await folder.entries();
    const upload = await folder.read(FINISHED);
    if (!upload?.content) return "done";
    const earlier = await folder.indexed(upload);
    const candidates = entries.filter(isCandidate);
    let work: Work = { content: upload.content, earlier, isLast: candidates.length === 0 };
    if (earlier && !(await isOutdated(earlier, rules, { bucket, build }, signal))) {
      if (candidates.length === 0) return "done";
      const candidate = await folder.read(candidates[0]!.name);
      if (!candidate?.content) return "busy";
      work = { content: candidate.content, candidate, isLast: candidates.length === 1 };
    }
    const lease = new Lease(bucket, `${debugInfoFolder(build)}${ATTEMPT}${work.content.uploadId}-`, entries);
    if (lease.isHeld(rules.nowMs, rules.staleMs) || !(await lease.take(signal))) return "busy";
    return new IndexClaim(bucket, build, work, lease);
  }

  /**
   * Stores the outcome, and removes all that earlier attempts have left. A candidate replaces the
   * stored file if its index has more functions or lines (see `isBetter`), and is removed
   * otherwise.
   *
   * @param id - a new ULID for the index.
   * @returns false if nothing was stored, which also happens if the file was deleted meanwhile.
   */
  async finish(outcome: IndexOutcome, id: string, signal: AbortSignal): Promise<boolean> {
    const folder = new BuildFolder(this.#bucket, this.#build, signal);
    const { uploadId } = this.content;
    const stored = await folder.read(FINISHED);
    const record = { name: candidateName(uploadId) };
    if (stored?.content?.uploadId === uploadId) {
      await this.#store(folder, outcome, id);
      // A crash can leave the record of a candidate that has won.
      if (this.#candidate) await folder.remove([record]);
      return true;
    }
    const current = stored && (await folder.indexed(stored));
    if (!this.#candidate || !current || !(await folder.has(record.name))) {
      await this.release(signal);
      return false;
    }
    if (isBetter(outcome, current)) {
      await this.#store(folder, outcome, id, this.#candidate);
      await folder.remove([record, ...(await folder.partsOf(current.uploadId))]);
      return true;
    }
    // A file that ran out of time or memory may be offered again.
    if (!outcome.retry) await decline(folder, this.#candidate.file);
    const isOwn = (entry: { name: string }): boolean =>
      uploadOf(entry) === uploadId || entry.name.startsWith(ATTEMPT + uploadId);
    await folder.remove([record, ...(await folder.entries()).filter(isOwn)]);
    return false;
  }

  /** Releases the lease without counting the attempt. */
  release(signal: AbortSignal): Promise<void> {
    return this.#lease.release(signal);
  }

  /** @param winner - becomes the stored file as soon as its index is in the bucket. */
  async #store(
    folder: BuildFolder,
    { bytes, ...facts }: IndexOutcome,
    id: string,
    winner?: UploadRecord,
  ): Promise<void> {
    const earlier = await folder.entries();
    const markerNames = [
      ...(facts.missingSupplement === undefined ? [] : [WAITS_FOR + facts.missingSupplement]),
      ...(facts.exceededBytes === undefined ? [] : [EXCEEDED + facts.exceededBytes]),
      ...(facts.retry ? [RETRY_AT + facts.retry.atMs] : []),
    ];
    for (const name of markerNames) await folder.touch(name);
    // A result that will be retried never replaces an index that queries already use.
    const { state, coverage, index } =
      facts.retry && this.earlier?.index
        ? this.earlier
        : { ...facts, index: bytes && { id, sizeBytes: bytes.length } };
    if (bytes && index?.id === id) await folder.writeIndex(id, bytes);
    // Until the next write, the file counts as new and being indexed, which queries wait for.
    if (winner) await folder.write(FINISHED, { ...winner, finishedUnixMs: ulidTimeMs(id) });
    await folder.write(INDEXED, { ...facts, uploadId: this.content.uploadId, state, coverage, index });
    const kept = new Set([...markerNames, indexName(index?.id ?? id)]);
    const isLeftover = (entry: { name: string }): boolean =>
      isIndex(entry) ||
      [ATTEMPT, WAITS_FOR, EXCEEDED, RETRY_AT].some((start) => entry.name.startsWith(start));
    await folder.remove(earlier.filter((entry) => isLeftover(entry) && !kept.has(entry.name)));
  }
}

async function isOutdated(
  { retry, exceededBytes = Infinity, missingSupplement: buildId }: IndexRecord,
  { nowMs, memoryBytes }: IndexerRules,
  { bucket, build }: { readonly bucket: ObjectStore; readonly build: BuildLocation },
  signal: AbortSignal,
): Promise<boolean> {
  if ((retry?.atMs ?? Infinity) <= nowMs || exceededBytes < memoryBytes) return true;
  return buildId !== undefined && new BuildFolder(bucket, { ...build, buildId }, signal).has(FINISHED);
}
