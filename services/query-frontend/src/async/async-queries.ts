/*
 * An asynchronous query runs on the frontend that received it. If that frontend disappears, the
 * query's heartbeat stops, and the frontend that receives the next poll takes over. Nobody has to
 * scan the bucket for abandoned queries. Queries only read data, so running a query twice is
 * harmless.
 */
import { NotFoundError, ResourceExhaustedError, RETRY_AFTER_MS } from "@hearth/errors";
import type { Lease, ObjectStore } from "@hearth/object-store";
import {
  childController,
  type Clock,
  deadline,
  KeyedSemaphore,
  type Random,
  TaskGroup,
} from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";
import { fairnessKeyOf } from "@hearth/tenancy";
import { isOutdatedBy, type QuerySources, type TenantDeletions } from "@hearth/tenant-store";

import { uuid } from "../merge/time-series/series-response.ts";
import type { QueryCall, QueryFrontend } from "../query-frontend.ts";
import { failedResult, runQuery } from "./run-query.ts";
import {
  QUERY_LIFETIME_MS,
  QueryFolder,
  type QueryResult,
  removeExpired,
  type StoredQuery,
} from "./query-folder.ts";

const HEARTBEAT_MS = 10_000;
const LEASE_MS = 3 * HEARTBEAT_MS;
const RELEASE_TIMEOUT_MS = 1000;
const SWEEP_INTERVAL_MS = 5 * 60_000;
/** Limits the attempts, so that a query that crashes frontends cannot crash all of them. */
const MAX_ATTEMPTS = 3;
const MAX_RUNNING_PER_PROCESS = 100;
/** When a tenant exceeds these limits, its oldest results are removed to make room. */
const MAX_KEPT = { count: 100, sizeBytes: 256 * 2 ** 20 };
/** Limits the memory for polls, each of which may load a result of up to 16 MiB. */
const CONCURRENT_LOADS = { perKey: 2, total: 8 };

export interface AsyncQueriesDeps {
  readonly openBucket: () => Promise<ObjectStore>;
  readonly tenantDeletions: Pick<TenantDeletions, "lastNumber" | "after">;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

interface Attempt {
  readonly folder: QueryFolder;
  readonly id: string;
  readonly lease: Lease;
  readonly request: Uint8Array;
  readonly sources: QuerySources;
}

/** Runs queries in the background, and keeps their results in the bucket until they expire. */
export class AsyncQueries implements AsyncDisposable {
  readonly #frontend: QueryFrontend;
  readonly #deps: AsyncQueriesDeps;
  readonly #tasks: TaskGroup;
  readonly #running = new Set<Attempt>();
  readonly #loads = new KeyedSemaphore(CONCURRENT_LOADS);
  /** Starts out true, so that the first sweep removes what an earlier process left behind. */
  #needsSweep = true;

  constructor(frontend: QueryFrontend, deps: AsyncQueriesDeps) {
    this.#frontend = frontend;
    this.#deps = deps;
    this.#tasks = new TaskGroup((task, error) =>
      deps.logger.warn("an asynchronous query was interrupted", { task, error }),
    );
  }

  start(): void {
    this.#tasks.spawn("sweep", (stop) => this.#sweepUntil(stop));
  }

  /** Starts an encoded `SelectMergeStacktracesRequest`, and returns its ID. */
  async submit(
    request: Uint8Array,
    extent: Pick<QuerySources, "startMs" | "endMs" | "labels">,
    { tenants, signal }: QueryCall,
  ): Promise<string> {
    const lastDeletion = await this.#deps.tenantDeletions.lastNumber(tenants, signal);
    const sources = { ...extent, tenants: [...tenants], lastDeletion };
    const folder = new QueryFolder(await this.#deps.openBucket(), tenants);
    const stored = await folder.list("", signal);
    const rejection = this.#rejection(folder, stored);
    if (rejection !== undefined)
      throw new ResourceExhaustedError(rejection, { retryAfterMs: RETRY_AFTER_MS });
    const id = randomUuid(this.#deps.random);
    const lease = folder.leaseOf(id, []);
    await this.#launch({ folder, id, lease, request, sources }, async () => {
      for (const query of surplus(stored.filter((each) => !this.#isRunning(each))))
        await folder.remove(query, signal);
      // Write the heartbeat before the request. Otherwise, a concurrent submission could mistake
      // this query for an abandoned one and remove it.
      await lease.renew(signal);
      await folder.putSources(id, sources, signal);
      await folder.putRequest(id, request, signal);
      return true;
    });
    return id;
  }

  /** Returns the result of a query, or undefined if the query is still in progress. */
  async poll(id: string, { tenants, signal }: QueryCall): Promise<QueryResult | undefined> {
    const folder = new QueryFolder(await this.#deps.openBucket(), tenants);
    const [query] = await folder.list(id, signal);
    if (!query || this.#deps.clock.nowMs() - query.submittedMs >= QUERY_LIFETIME_MS) {
      throw new NotFoundError(
        `async query not found: request_id=${id}; it has expired, was deleted or belongs to another tenant, so submit it again`,
      );
    }
    const sources = await folder.getSources(query, signal);
    if (await this.#isOutdated(sources, signal)) {
      throw new NotFoundError(
        `async query not found: request_id=${id}; profiles that it covers were deleted, so submit it again`,
      );
    }
    if (query.isFinished)
      return this.#loads.run(fairnessKeyOf(tenants), () => folder.getResult(id, signal), signal);
    if (this.#isRunning(query)) return undefined;
    const { lease } = query;
    if (lease.holders.length >= MAX_ATTEMPTS)
      return failedResult(
        id,
        `the query was interrupted ${MAX_ATTEMPTS} times, because its query frontend stopped or could not store the result; submit it again, or run it without async`,
      );
    const [request, stored] = await Promise.all([folder.getRequest(id, signal), folder.list("", signal)]);
    if (this.#rejection(folder, stored) === undefined)
      await this.#launch({ folder, id, lease, request, sources }, () => lease.take(signal));
    return undefined;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#tasks.stop();
  }

  /** Returns whether profiles that the query covers were deleted after it was submitted. */
  async #isOutdated(sources: QuerySources, signal: AbortSignal): Promise<boolean> {
    const later = this.#deps.tenantDeletions.after(sources.lastDeletion, sources.tenants, signal);
    for await (const deletion of later) if (isOutdatedBy(sources, deletion)) return true;
    return false;
  }

  #isRunning({ isFinished, lease }: StoredQuery): boolean {
    return !isFinished && lease.isHeld(this.#deps.clock.nowMs(), LEASE_MS);
  }

  /**
   * Returns why no further query may start, or undefined if one may. We also count the queries in
   * `#running`, because the listing in `stored` may lack the newest ones. In `#running`, a query of
   * several tenants counts for each of them, so that inventing lists of tenants does not raise the
   * limit.
   */
  #rejection({ tenants }: QueryFolder, stored: readonly StoredQuery[]): string | undefined {
    if (this.#running.size >= MAX_RUNNING_PER_PROCESS)
      return `too many asynchronous queries in this query frontend: limit=${MAX_RUNNING_PER_PROCESS}; retry in a moment`;
    const own = new Set(tenants);
    const sharing = [...this.#running].filter(({ folder }) =>
      folder.tenants.some((tenant) => own.has(tenant)),
    );
    const ids = new Set(sharing.map(({ id }) => id));
    for (const query of stored) {
      if (query.isFinished) ids.delete(query.id);
      else if (this.#isRunning(query)) ids.add(query.id);
    }
    const limit = this.#frontend.limitsFor(tenants).maxAsyncQueryConcurrency;
    if (ids.size < limit) return undefined;
    return `too many asynchronous queries of this tenant: limit=${limit} (max_async_query_concurrency); wait for one to finish or raise the limit`;
  }

  /**
   * Runs an attempt if `claim`, which takes the query's lease in the bucket, returns true. The
   * attempt already counts against the limits in the meantime, so that concurrent submissions
   * cannot exceed them.
   */
  async #launch(attempt: Attempt, claim: () => Promise<boolean>): Promise<void> {
    const forget = (): boolean => this.#running.delete(attempt);
    this.#running.add(attempt);
    let isClaimed = false;
    try {
      isClaimed = await claim();
    } finally {
      this.#needsSweep = true;
      if (isClaimed) this.#tasks.spawn("query", (stop) => this.#run(attempt, stop).finally(forget));
      else forget();
    }
  }

  async #run({ folder, id, lease, request, sources }: Attempt, stop: AbortSignal): Promise<void> {
    using finished = childController(stop);
    const heartbeat = this.#renewUntil(lease, finished.signal);
    try {
      const result = await runQuery(this.#frontend, { id, request, tenants: folder.tenants }, stop);
      await folder.putResult(id, result, stop);
      // After a deletion of profiles that the query covers, the metastore may have removed the
      // query's objects before we wrote the result. So we have to remove that ourselves.
      if (await this.#isOutdated(sources, stop))
        for (const query of await folder.list(id, stop)) await folder.remove(query, stop);
    } catch (error) {
      if (!stop.aborted) throw error;
      // On shutdown, let the next poll take over without waiting for the lease to end.
      using limit = deadline(RELEASE_TIMEOUT_MS, this.#deps.clock);
      await lease.release(limit.signal);
    } finally {
      finished.abort();
      await heartbeat;
    }
  }

  async #renewUntil(lease: Lease, stop: AbortSignal): Promise<void> {
    while (!stop.aborted) {
      try {
        await this.#deps.clock.sleep(HEARTBEAT_MS, stop);
        await lease.renew(stop);
      } catch (error) {
        if (!stop.aborted) this.#deps.logger.warn("the heartbeat of an asynchronous query failed", { error });
      }
    }
  }

  /**
   * Removes expired queries periodically. Sweeps are skipped once no objects remain, so an idle
   * frontend sends no requests to the bucket.
   */
  async #sweepUntil(stop: AbortSignal): Promise<void> {
    const { clock, logger, openBucket } = this.#deps;
    for (let waitMs = QUERY_LIFETIME_MS; ; waitMs = SWEEP_INTERVAL_MS) {
      await clock.sleep(waitMs, stop);
      if (!this.#needsSweep) continue;
      this.#needsSweep = false;
      try {
        if ((await removeExpired(await openBucket(), clock.nowMs(), stop)) > 0) this.#needsSweep = true;
      } catch (error) {
        this.#needsSweep = true;
        if (!stop.aborted) logger.warn("removing expired asynchronous queries failed; will retry", { error });
      }
    }
  }
}

/** Returns the oldest queries, which must be removed to make room for one new query. */
function surplus(queries: readonly StoredQuery[]): StoredQuery[] {
  let sizeBytes = 0;
  return queries
    .toSorted((a, b) => b.submittedMs - a.submittedMs)
    .filter((query, index) => {
      sizeBytes += query.sizeBytes;
      return index + 1 >= MAX_KEPT.count || sizeBytes > MAX_KEPT.sizeBytes;
    });
}

/** Returns a version 4 UUID (RFC 9562 §5.4). */
function randomUuid(random: Random): string {
  const bytes = random.fill(new Uint8Array(16));
  bytes[6] = (bytes[6]! & 0x0f) | 0x40;
  bytes[8] = (bytes[8]! & 0x3f) | 0x80;
  return uuid(bytes);
}
