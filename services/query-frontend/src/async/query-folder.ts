/*
 * Asynchronous queries live in the bucket, so that any query frontend can serve a poll:
 *
 *     {id}.request       the encoded request
 *     {id}.attempt-{n}   the lease of the frontend that runs the query
 *     {id}.result        one line of warnings, followed by the encoded response
 *     {id}.sources       which profiles the query reads, so that deletions can find it
 */
import {
  ASYNC_QUERIES_PREFIX,
  asyncQueriesFolder,
  Lease,
  listObjects,
  putIfAbsent,
  type ObjectStore,
} from "@hearth/object-store";
import { encodeSources, type QuerySources, readSources, SOURCES_NAME } from "@hearth/tenant-store";

export const QUERY_LIFETIME_MS = 30 * 60_000;

/** The state of a query according to a listing. Times are in Unix milliseconds, or 0 if unknown. */
export interface StoredQuery {
  readonly id: string;
  readonly keys: string[];
  readonly submittedMs: number;
  readonly lease: Lease;
  readonly isFinished: boolean;
  readonly sizeBytes: number;
}

export interface QueryResult {
  /** An encoded `SelectMergeStacktracesResponse`. */
  readonly response: Uint8Array;
  readonly warning: string;
}

/** The asynchronous queries of one tenant, or of one combination of tenants. */
export class QueryFolder {
  readonly prefix: string;
  readonly tenants: readonly string[];
  readonly #bucket: ObjectStore;

  constructor(bucket: ObjectStore, tenants: readonly string[]) {
    this.prefix = asyncQueriesFolder(tenants);
    this.tenants = tenants;
    this.#bucket = bucket;
  }

  /** Lists the queries whose ID starts with `idPrefix`. */
  async list(idPrefix: string, signal: AbortSignal): Promise<StoredQuery[]> {
    const listed = await listObjects(this.#bucket, this.prefix + idPrefix, signal);
    const byId = Map.groupBy(listed, ({ key }) => key.slice(this.prefix.length).split(".")[0] ?? "");
    return Array.from(byId, ([id, objects]) => ({
      id,
      keys: objects.map(({ key }) => key),
      submittedMs: objects.find(({ key }) => key === this.#key(id, "request"))?.modifiedUnixMs ?? 0,
      lease: this.leaseOf(id, objects),
      isFinished: objects.some(({ key }) => key === this.#key(id, "result")),
      sizeBytes: objects.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
    }));
  }

  leaseOf(id: string, listed: Lease["holders"]): Lease {
    return new Lease(this.#bucket, this.#key(id, "attempt-"), listed);
  }

  putRequest(id: string, request: Uint8Array, signal: AbortSignal): Promise<void> {
    return this.#bucket.put(this.#key(id, "request"), request, {}, signal);
  }

  getRequest(id: string, signal: AbortSignal): Promise<Uint8Array> {
    return this.#bucket.get(this.#key(id, "request"), signal);
  }

  putSources(id: string, sources: QuerySources, signal: AbortSignal): Promise<void> {
    return this.#bucket.put(this.#key(id, SOURCES_NAME), encodeSources(sources), {}, signal);
  }

  /** A query without recorded sources may contain anything that its tenants had at submission. */
  async getSources({ id, submittedMs }: StoredQuery, signal: AbortSignal): Promise<QuerySources> {
    const stored = await readSources(this.#bucket, this.#key(id, SOURCES_NAME), signal);
    // Deletions are numbered in ascending order, and a number is never less than the deletion's
    // time in milliseconds. So no deletion requested after the query has a lower number.
    const lastDeletion = Math.floor(submittedMs);
    return stored ?? { tenants: [...this.tenants], lastDeletion, startMs: 0, endMs: Infinity, labels: [] };
  }

  /** If two attempts finish, the first result stays, so that all polls agree. */
  async putResult(id: string, { response, warning }: QueryResult, signal: AbortSignal): Promise<void> {
    const bytes = Buffer.concat([Buffer.from(`${warning}\n`), response]);
    await putIfAbsent(this.#bucket, this.#key(id, "result"), bytes, signal);
  }

  async getResult(id: string, signal: AbortSignal): Promise<QueryResult> {
    const bytes = await this.#bucket.get(this.#key(id, "result"), signal);
    const lineEnd = bytes.indexOf(0x0a);
    return {
      warning: new TextDecoder().decode(bytes.subarray(0, lineEnd)),
      response: bytes.subarray(lineEnd + 1),
    };
  }

  /**
   * Removes a query's objects in key order, which removes the request before the result. In the
   * opposite order, a poll could find a request without a result and restart the query.
   */
  async remove({ keys }: StoredQuery, signal: AbortSignal): Promise<void> {
    for (const key of keys) await this.#bucket.delete(key, signal);
  }

  #key(id: string, name: string): string {
    return `${this.prefix}${id}.${name}`;
  }
}

/** Removes the expired objects of all tenants, and returns how many objects remain. */
export async function removeExpired(
  bucket: ObjectStore,
  nowMs: number,
  signal: AbortSignal,
): Promise<number> {
  let remaining = 0;
  for await (const entry of bucket.list(ASYNC_QUERIES_PREFIX, {}, signal)) {
    if (entry.type !== "object") continue;
    if (nowMs - entry.modifiedUnixMs < QUERY_LIFETIME_MS) remaining++;
    else await bucket.delete(entry.key, signal);
  }
  return remaining;
}
