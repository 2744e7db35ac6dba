/*
 * Finds the files that need an index, and stores the results. Workers meet only in the bucket: a
 * finished upload leaves a request there, and a worker takes a lease on the file. A
 * request only saves time, because `findUnindexed` finds the same files without one.
 */
import {
  debugInfoFolder,
  INDEX_REQUESTS_PREFIX,
  Lease,
  parseIndexRequestKey,
  type BuildLocation,
  type ObjectStore,
} from "@hearth/object-store";

import {
  BuildFolder,
  FINISHED,
  INDEXED,
  indexName,
  isIndex,
  type Content,
  type IndexRecord,
} from "./build-folder.ts";
import { listFolders } from "./sweep.ts";

export interface IndexRequest extends BuildLocation {
  /** Remove this object once the file has been dealt with. */
  readonly key?: string;
  /** The time before which a file with a provisional result is left alone. */
  readonly notBeforeMs?: number;
}

export type IndexOutcome = Omit<IndexRecord, "uploadId" | "index"> & { readonly bytes?: Uint8Array };

export interface IndexerRules {
  readonly nowMs: number;
  /** A claim of this age belongs to a worker that has died. */
  readonly staleMs: number;
  readonly memoryBytes: number;
}

const ATTEMPT = "indexing-";
/** These empty objects repeat facts of the record, so that a listing shows them. */
const WAITS_FOR = "waits-for-";
const EXCEEDED = "exceeded-";
const RETRY_AT = "retry-at-";
const MAX_LISTED_REQUESTS = 10_000;

export async function listIndexRequests(bucket: ObjectStore, signal: AbortSignal): Promise<IndexRequest[]> {
  const requests: IndexRequest[] = [];
  for await (const entry of bucket.list(INDEX_REQUESTS_PREFIX, {}, signal)) {
    const key = entry.type === "object" ? entry.key : "";
    const build = parseIndexRequestKey(key);
    if (build && requests.push({ ...build, key }) === MAX_LISTED_REQUESTS) break;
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
      isDue: isOutdated || hasMoreMemory,
      retryMs: Number(find(RETRY_AT)?.name.slice(RETRY_AT.length)),
      supplement: find(WAITS_FOR)?.name.slice(WAITS_FOR.length),
    });
  }
  return [...files].flatMap(([buildId, { isDue, retryMs, supplement = "" }]) => {
    if (isDue || files.has(supplement)) return { tenant, buildId };
    return retryMs > 0 ? { tenant, buildId, notBeforeMs: retryMs } : [];
  });
}

/** The right to index one upload. */
export class IndexClaim {
  readonly content: Content;
  /** How many workers have died while they were indexing the upload. */
  readonly crashCount: number;
  /** The result of the previous attempt, if there was one. */
  readonly earlier: IndexRecord | undefined;
  readonly #bucket: ObjectStore;
  readonly #build: BuildLocation;
  readonly #lease: Lease;

  private constructor(
    bucket: ObjectStore,
    build: BuildLocation,
    content: Content,
    lease: Lease,
    earlier?: IndexRecord,
  ) {
    this.#bucket = bucket;
    this.#build = build;
    this.content = content;
    this.earlier = earlier;
    this.crashCount = lease.holders.length;
    this.#lease = lease;
  }

  /** Returns `done` if the file needs no new index, and `busy` if another worker is building it. */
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
    const indexed = await folder.indexed(upload);
    const isRetryDue = (indexed?.retry?.atMs ?? Infinity) <= rules.nowMs;
    if (indexed && !isRetryDue && (indexed.exceededBytes ?? Infinity) >= rules.memoryBytes) {
      const buildId = indexed.missingSupplement;
      if (!buildId || !(await new BuildFolder(bucket, { ...build, buildId }, signal).has(FINISHED)))
        return "done";
    }
    const { content } = upload;
    const lease = new Lease(bucket, `${debugInfoFolder(build)}${ATTEMPT}${content.uploadId}-`, entries);
    if (lease.isRenewedAfter(rules.nowMs - rules.staleMs) || !(await lease.take(signal))) return "busy";
    return new IndexClaim(bucket, build, content, lease, indexed);
  }

  /**
   * Stores the outcome, and removes all that earlier attempts have left. If the file was deleted or
   * replaced meanwhile, nothing is stored.
   *
   * @param id - a new ULID for the index.
   */
  async finish({ bytes, ...facts }: IndexOutcome, id: string, signal: AbortSignal): Promise<void> {
    const folder = new BuildFolder(this.#bucket, this.#build, signal);
    const { uploadId } = this.content;
    if ((await folder.read(FINISHED))?.content?.uploadId !== uploadId) return this.release(signal);
    const earlier = await folder.entries();
    const marks = [
      ...(facts.missingSupplement === undefined ? [] : [WAITS_FOR + facts.missingSupplement]),
      ...(facts.exceededBytes === undefined ? [] : [EXCEEDED + facts.exceededBytes]),
      ...(facts.retry ? [RETRY_AT + facts.retry.atMs] : []),
    ];
    for (const name of marks) await folder.touch(name);
    // A provisional result is never better than the index that queries already use.
    const { state, index } =
      facts.retry && this.earlier?.index
        ? this.earlier
        : { state: facts.state, index: bytes && { id, sizeBytes: bytes.length } };
    if (bytes && index?.id === id) await folder.writeIndex(id, bytes);
    await folder.write(INDEXED, { ...facts, uploadId, state, index });
    const kept = new Set([...marks, indexName(index?.id ?? id)]);
    const isLeftover = (entry: { name: string }): boolean =>
      isIndex(entry) ||
      [ATTEMPT, WAITS_FOR, EXCEEDED, RETRY_AT].some((start) => entry.name.startsWith(start));
    await folder.remove(earlier.filter((entry) => isLeftover(entry) && !kept.has(entry.name)));
  }

  /** Gives the file back without counting the attempt. */
  release(signal: AbortSignal): Promise<void> {
    return this.#lease.release(signal);
  }
}
