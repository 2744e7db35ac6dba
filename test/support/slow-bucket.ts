/**
 * A bucket that behaves like S3: requests take time, a few fail, and each has a price. On a local
 * disk, code that waits for one request after another, or that polls, shows none of its costs.
 */
import { type Random, seededRandom, systemClock } from "@hearth/runtime";
import { DAY_MS } from "@hearth/runtime/time-units";
import { type S3Call, type S3Fault, S3TestServer } from "@hearth/testing";

const MEDIAN_MS = 30;
const P99_MS = 500;
/** The 99th percentile of a normal distribution lies this many standard deviations above its mean. */
const P99_DEVIATIONS = 2.326;
const SLOW_DOWN_SHARE = 0.003;
const RESET_SHARE = 0.001;

/** The list prices of S3 Standard in us-east-1. */
const DOLLARS_PER_REQUEST = { put: 5e-6, list: 5e-6, get: 4e-7, delete: 0 };
const MONTH_MS = 30 * DAY_MS;

export interface BucketRequest extends Pick<S3Call, "operation" | "key"> {
  /** The name that was given to {@link SlowBucket.flagsFor}. */
  readonly client: string;
  /** The times are monotonic. A request that was reset ends when it starts. */
  readonly startMs: number;
  readonly endMs: number;
  readonly sizeBytes: number;
}

export class SlowBucket implements AsyncDisposable {
  readonly s3: S3TestServer;
  /** If this returns a time for a client, its requests take just that long, and none fails. */
  fixedLatencyMs: (client: string) => number | undefined = () => undefined;
  #requests = new Map<S3Call, BucketRequest>();

  static async start(seed = 1): Promise<SlowBucket> {
    return new SlowBucket(await S3TestServer.start(), seededRandom(seed));
  }

  private constructor(s3: S3TestServer, random: Random) {
    this.s3 = s3;
    s3.plan = (call) => {
      const client = /Credential=([^/]*)/u.exec(call.headers.authorization ?? "")?.[1] ?? "";
      const delayMs = this.fixedLatencyMs(client);
      const fault = delayMs === undefined ? drawFault(random) : { delayMs };
      const startMs = systemClock.monotonicMs();
      const endMs = startMs + (typeof fault === "object" && "delayMs" in fault ? fault.delayMs : 0);
      const { operation, key } = call;
      this.#requests.set(call, { client, operation, key, startMs, endMs, sizeBytes: 0 });
      return fault;
    };
    s3.onResponse = (call, sizeBytes) => {
      const request = this.#requests.get(call);
      if (request) this.#requests.set(call, { ...request, sizeBytes });
    };
  }

  /** Returns the flags for a process whose requests are recorded under a name. */
  flagsFor(client: string): string[] {
    this.s3.accounts.set(client, { secretAccessKey: client });
    return [
      ...this.s3.flags,
      `-storage.s3.access-key-id=${client}`,
      `-storage.s3.secret-access-key=${client}`,
    ];
  }

  /** Returns the requests that have started since the last call. */
  takeRequests(): BucketRequest[] {
    const requests = [...this.#requests.values()];
    this.#requests = new Map();
    return requests;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.s3[Symbol.asyncDispose]();
  }
}

/** Draws an error, or else a latency from a log-normal distribution. */
export function drawFault(random: Random): S3Fault {
  const chance = random.next();
  if (chance < SLOW_DOWN_SHARE) return "slow-down";
  if (chance < SLOW_DOWN_SHARE + RESET_SHARE) return "reset";
  // This is the Box-Muller transform.
  const normal = Math.sqrt(-2 * Math.log(1 - random.next())) * Math.cos(2 * Math.PI * random.next());
  return { delayMs: MEDIAN_MS * (P99_MS / MEDIAN_MS) ** (normal / P99_DEVIATIONS) };
}

/**
 * Returns the length of the longest chain of requests in which each began after the one before had
 * ended.
 *
 * The bucket cannot see which request waited for which. Two short requests also form a chain if the
 * client merely computed between them, so the result is an upper bound. It is exact with a fixed
 * latency that is longer than the client's work between two requests.
 */
export function roundTripsOf(requests: readonly Pick<BucketRequest, "startMs" | "endMs">[]): number {
  let count = 0;
  let freeAtMs = -Infinity;
  for (const { startMs, endMs } of requests.toSorted((a, b) => a.endMs - b.endMs)) {
    if (startMs < freeAtMs) continue;
    count++;
    freeAtMs = endMs;
  }
  return count;
}

/** Returns what a month costs if the requests of `elapsedMs` keep repeating. */
export function monthlyDollarsOf(
  requests: readonly Pick<BucketRequest, "operation">[],
  elapsedMs: number,
): number {
  return (
    requests.reduce((sum, { operation }) => sum + DOLLARS_PER_REQUEST[operation], 0) * (MONTH_MS / elapsedMs)
  );
}

/** Describes the requests of a query, with the price of making it once a minute. */
export function describeRequests(requests: readonly BucketRequest[]): string {
  return (
    `${roundTripsOf(requests)} round trips in a row, ${requests.length} requests, ${megabytesOf(requests)} MB, ` +
    `$${monthlyDollarsOf(requests, 60_000).toFixed(2)} a month if sent each minute`
  );
}

/** Describes the monthly bill, with a line for each client, operation and kind of key. */
export function describeBill(requests: readonly BucketRequest[], elapsedMs: number): string {
  const groups = Map.groupBy(
    requests,
    ({ client, operation, key }) => `${client} ${operation} ${kindOf(key)}`,
  );
  const lineOf = (title: string, some: readonly BucketRequest[]): string =>
    `$${monthlyDollarsOf(some, elapsedMs).toFixed(2)}`.padStart(8) +
    `${String(some.length).padStart(7)} requests${megabytesOf(some).padStart(8)} MB  ${title}`;
  const lines = [...groups]
    .sort(([, a], [, b]) => monthlyDollarsOf(b, elapsedMs) - monthlyDollarsOf(a, elapsedMs))
    .map(([title, some]) => lineOf(title, some));
  return [
    lineOf(`in all, a month at the rate of these ${Math.round(elapsedMs / 1000)} s`, requests),
    ...lines,
  ].join("\n");
}

function kindOf(key: string): string {
  return /^(?:metastore|rules)\//u.test(key) ? key : `${key.split("/")[0]}/`;
}

function megabytesOf(requests: readonly BucketRequest[]): string {
  return (requests.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0) / 1e6).toFixed(2);
}
