import { existsSync, readFileSync } from "node:fs";
import { Agent, request as httpRequest, type IncomingMessage } from "node:http";
import { buffer } from "node:stream/consumers";
import { gunzipSync } from "node:zlib";

import { systemClock } from "@hearth/runtime";

import type { ServerProcess } from "../../support/server-process.ts";
import { checkResponse, type Caller, type FuzzResponse } from "./check-response.ts";
import { mutant } from "./mutate-request.ts";
import type { Seed } from "./seeds.ts";

export interface FuzzRun {
  /** Base URL of the server. */
  readonly url: string;
  readonly caller: Caller;
  readonly seeds: ReadonlyMap<string, readonly Seed[]>;
  /**
   * The random seed. Each mutated request is fully determined by this seed and the request's index.
   */
  readonly seed: number;
  /**
   * The index of the first request to send. The run covers the indexes `[first, first + count)`.
   */
  readonly first: number;
  readonly count: number;
}

export interface FuzzReport {
  /** A description of each failure, including the seed and index needed to reproduce it. */
  readonly failures: readonly string[];
  /** The number of responses for each HTTP status. */
  readonly statuses: ReadonlyMap<number, number>;
  readonly peakMemoryBytes: number;
  readonly slowestMs: number;
}

/**
 * The number of concurrent requests. It is high enough to keep the server busy while some pushes
 * are waiting for a segment flush.
 */
const CONCURRENCY = 16;
const connections = new Agent({ keepAlive: true });
const MAX_RESPONSE_MS = 1_000;
/**
 * How many times a slow request is retried in isolation before it counts as a failure. The retries
 * avoid blaming the server for delays caused by a busy machine.
 */
const SLOW_RETRIES = 3;
/**
 * How many requests are sent before switching to a new tenant. We switch infrequently because every
 * tenant adds series to `/metrics`, which is itself one of the pages under test.
 */
const REQUESTS_PER_TENANT = 2_000;
const REQUESTS_PER_MEMORY_CHECK = 200;
const TIMEOUT_MS = 20_000;

/**
 * Sends mutated requests and checks the responses. Also tracks the server's memory usage, and
 * reports a failure if the server exits.
 */
export async function fuzzEndpoints(server: ServerProcess, run: FuzzRun): Promise<FuzzReport> {
  const failures: string[] = [];
  const slow: number[] = [];
  const statuses = new Map<number, number>();
  let peakMemoryBytes = 0;
  let slowestMs = 0;
  let next = run.first;

  const work = async (): Promise<void> => {
    while (next < run.first + run.count && server.isRunning) {
      const index = next++;
      const { failure, elapsedMs, status } = await tryRequest(run, index);
      if (failure !== undefined) failures.push(failure);
      if (elapsedMs > MAX_RESPONSE_MS) slow.push(index);
      statuses.set(status, (statuses.get(status) ?? 0) + 1);
      slowestMs = Math.max(slowestMs, elapsedMs);
      if (index % REQUESTS_PER_MEMORY_CHECK === 0)
        peakMemoryBytes = Math.max(peakMemoryBytes, memoryOf(server.pid));
    }
  };
  await Promise.all(Array.from({ length: CONCURRENCY }, work));
  if (!server.isRunning)
    failures.push(
      `the server exited: ${server.exit} seed=${run.seed} before_index=${next}\n${server.logs.slice(-3000)}`,
    );
  for (const index of slow) failures.push(...(await tryAlone(run, index)));
  return { failures, statuses, peakMemoryBytes, slowestMs };
}

interface Trial {
  readonly failure: string | undefined;
  readonly elapsedMs: number;
  /** The HTTP status, or 0 if the server did not respond. */
  readonly status: number;
}

async function tryRequest(run: FuzzRun, index: number): Promise<Trial> {
  const request = mutant(run.seeds, { seed: run.seed, index });
  const name = `seed=${run.seed} index=${index} ${request.method} ${request.path}`;
  const startMs = systemClock.monotonicMs();
  try {
    const response = await send(run.url, request, `fuzz-${Math.floor(index / REQUESTS_PER_TENANT)}`);
    const failure = checkResponse(request, response, run.caller);
    const elapsedMs = systemClock.monotonicMs() - startMs;
    return { failure: failure && `${name}: ${failure}`, elapsedMs, status: response.status };
  } catch (error) {
    // A timeout may just mean that the machine is busy. Report the request as slow rather than
    // failed, so that it is retried in isolation later.
    if ((error as Error).name === "AbortError")
      return { failure: undefined, elapsedMs: TIMEOUT_MS, status: 0 };
    const { cause } = error as Error;
    return { failure: `${name}: no response: ${String(cause ?? error)}`, elapsedMs: 0, status: 0 };
  }
}

async function tryAlone(run: FuzzRun, index: number): Promise<string[]> {
  let fastestMs = Infinity;
  for (let attempt = 0; attempt < SLOW_RETRIES && fastestMs > MAX_RESPONSE_MS; attempt++) {
    fastestMs = Math.min(fastestMs, (await tryRequest(run, index)).elapsedMs);
  }
  const { path } = mutant(run.seeds, { seed: run.seed, index });
  return fastestMs > MAX_RESPONSE_MS
    ? [`seed=${run.seed} index=${index} ${path}: took ${Math.round(fastestMs)} ms, even alone`]
    : [];
}

async function send(url: string, seed: Seed, tenant: string): Promise<FuzzResponse> {
  const response = await startRequest(url, seed, tenant);
  const { "content-type": contentType = "", "grpc-status": grpcStatus } = response.headers;
  const bytes = await buffer(response);
  const isZipped = response.headers["content-encoding"] === "gzip" && bytes.length > 0;
  return {
    status: response.statusCode ?? 0,
    contentType,
    grpcStatus: grpcStatus === undefined ? undefined : String(grpcStatus),
    body: isZipped ? gunzipSync(bytes) : bytes,
  };
}

function startRequest(url: string, seed: Seed, tenant: string): Promise<IncomingMessage> {
  const { method, path, query, headers, body } = seed;
  const { promise, resolve, reject } = Promise.withResolvers<IncomingMessage>();
  const length = body.length === 0 ? {} : { "content-length": body.length };
  const options = {
    method,
    headers: { "x-scope-orgid": tenant, ...headers, ...length },
    agent: connections,
    signal: AbortSignal.timeout(TIMEOUT_MS),
  };
  httpRequest(`${url}${path}${query === "" ? "" : `?${query}`}`, options, resolve)
    .on("error", reject)
    .end(body);
  return promise;
}

/** Returns a process's resident memory in bytes, or 0 if the system has no `/proc`. */
export function memoryOf(pid: number): number {
  const path = `/proc/${pid}/status`;
  if (!existsSync(path)) return 0;
  const kilobytes = /^VmRSS:\s+(\d+) kB$/mu.exec(readFileSync(path, "utf8"))?.[1];
  return Number(kilobytes ?? 0) * 1024;
}
