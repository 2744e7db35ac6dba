import { createHash } from "node:crypto";
import { saltProfileIds, profileIdsIn } from "@hearth/profile";
import { scaledLimit, ByteCache, type Clock, type Random } from "@hearth/runtime";
import { uploadIdOf, type PushedProfile } from "../prepare/pprof/prepare-input.ts";
import type { PushHistory } from "../arrivals/report.ts";
import type { PreparedBatch } from "../prepare/batch.ts";

/*
 * Storage counts profiles with the same ID once, and we derive the ID from the content, so a retry
 * is not counted twice. That is right if the profile contains something unique: an ID from the
 * client, a clock reading in a recording (an uploaded file such as JFR), or a very precise time.
 *
 * Other profiles are often equal without being retries, as those of idle replicas or of short PHP
 * requests are. Each request therefore mixes a salt into their IDs. The salt is random, so that it
 * also differs between distributors and after a restart.
 *
 * A request that has failed may have been stored anyway, so the next equal request inherits its
 * salt. Failed means an error, or a connection that closed before the response. If another sender
 * takes the salt first, the retry gets a new one, and the total is the same.
 *
 * A profile without a time gets the time of its request. Its retry, recognized by an ID or as
 * above, must get the same time, because rows with different times count as different.
 */

/** Requests are remembered for at least this long. Client retries should arrive sooner. */
const REMEMBERED_MS = 5 * 60_000;
/** The memory for `RetryDetector.#uploads`, which holds up to 48,000 requests. */
const UPLOADS_BYTES = 12 * 2 ** 20;
/** The memory for `RetryDetector.#failed`, which holds about 9,000 failed requests. */
const FAILED_BYTES = 3 * 2 ** 20;
/** The approximate memory of a timestamp and of an `Attempt`. */
const VALUE_BYTES = { nanos: 24, attempt: 112 };

/** To recognize retries, we hash only this many bytes at each end of a body. */
const END_BYTES = 4096;
/** The maximum number of profiles to hash per request, which may contain thousands. */
const HASHED_PROFILES = 500;

/** The parts of a request that we compare in order to recognize a retry. */
export interface PushContent {
  readonly tenant: string;
  readonly profiles: readonly Pick<PushedProfile, "labels" | "body" | "id" | "ingest">[];
  /** Whether the body is a recording, which may be unique although it has no wall-clock time. */
  readonly isRecording?: boolean;
}

/** The values that a retry inherits, so that it produces the same rows. */
interface Attempt {
  /** A random 32-bit integer. */
  readonly salt: number;
  readonly receivedNanos: bigint;
  readonly history: PushHistory;
}

/**
 * Assigns the final IDs to the profiles in `batches`, which have no ID from their client.
 *
 * @param isUnique - whether an identical profile in another request is certain to be a retry.
 */
export type AssignProfileIds = (batches: readonly PreparedBatch[], isUnique: boolean) => void;

/** The context for storing a push. `RetryDetector.track` passes it to the `store` callback. */
export interface TrackedPush {
  readonly assignProfileIds: AssignProfileIds;
  /** The time at which the request was received, or for a retry, its first attempt. */
  readonly receivedNanos: bigint;
  readonly history: PushHistory;
}

export interface PushWork<T> {
  readonly store: (push: TrackedPush) => Promise<T>;
  /** Returns whether the result of `store` indicates that all profiles were stored. */
  readonly isStored: (result: T) => boolean;
}

/** Decides whether identical profiles come from different senders or are retries of one push. */
export class RetryDetector {
  readonly #clock: Pick<Clock, "monotonicMs" | "nowNanos">;
  readonly #random: Random;
  /** The failed requests that have not been retried yet, keyed by content hash. */
  readonly #failed = new ByteCache<Attempt[]>(FAILED_BYTES);
  /**
   * The time at which each request was first received, keyed by the request's content hash. A
   * request is recorded only if all of its profiles have client-assigned IDs.
   */
  readonly #uploads = new ByteCache<bigint>(scaledLimit(UPLOADS_BYTES));
  /** The time at which each recording in flight was received, keyed by content hash. */
  readonly #recordings = new Map<string, bigint>();

  constructor(deps: { clock: Pick<Clock, "monotonicMs" | "nowNanos">; random: Random }) {
    this.#clock = deps.clock;
    this.#random = deps.random;
  }

  /**
   * Runs `work.store` for a push, and remembers the push if it fails.
   *
   * @param client - a signal that aborts when the client disconnects. That is a failure at once,
   *   because the retry may arrive while we are still working.
   */
  async track<T>(content: PushContent, client: AbortSignal, work: PushWork<T>): Promise<T> {
    using attempt = this.#shareTime(content, this.#start(content));
    const { salt, receivedNanos, history } = attempt;
    let isOver = false;
    const fail = (): void => {
      if (!isOver) this.#rememberFailed(content, { salt, receivedNanos, history });
      isOver = true;
    };
    client.addEventListener("abort", fail, { once: true });
    try {
      const result = await work.store({ assignProfileIds: profileIdAssigner(salt), receivedNanos, history });
      isOver ||= work.isStored(result);
      return result;
    } finally {
      fail();
      client.removeEventListener("abort", fail);
    }
  }

  /**
   * Gives a recording the time of an identical one that is still in flight, since it may turn out
   * to be a retry. Dispose the result when the request ends.
   */
  #shareTime(content: PushContent, attempt: Attempt): Attempt & Disposable {
    const unchanged = { ...attempt, [Symbol.dispose]() {} };
    if (content.isRecording !== true) return unchanged;
    const hash = hashOf(content);
    const firstNanos = this.#recordings.get(hash);
    if (firstNanos !== undefined) return { ...unchanged, receivedNanos: firstNanos };
    this.#recordings.set(hash, attempt.receivedNanos);
    return { ...attempt, [Symbol.dispose]: () => void this.#recordings.delete(hash) };
  }

  #start(content: PushContent): Attempt {
    const nowMs = this.#clock.monotonicMs();
    for (const map of [this.#failed, this.#uploads]) map.expire(nowMs, REMEMBERED_MS);
    const { salt, receivedNanos, history } = this.#takeFailed(content) ?? {
      salt: Math.floor(this.#random.next() * 2 ** 32),
      receivedNanos: this.#clock.nowNanos(),
      history: { isMirrored: false },
    };
    return { salt, history, receivedNanos: this.#firstUploadNanos(content, receivedNanos) };
  }

  /**
   * Returns the time at which this request was first received. If the request is new, records and
   * returns `nanos`. A request is tracked here only if all of its profiles have client-assigned
   * IDs. For any other request, we simply return `nanos`.
   */
  #firstUploadNanos(content: PushContent, nanos: bigint): bigint {
    if (content.profiles.some((profile) => uploadIdOf(profile) === undefined)) return nanos;
    const hash = hashOf(content);
    const firstNanos = this.#uploads.peek(hash);
    if (firstNanos === undefined) this.#uploads.set(hash, nanos, VALUE_BYTES.nanos);
    return firstNanos ?? nanos;
  }

  #takeFailed(content: PushContent): Attempt | undefined {
    if (this.#failed.size === 0) return undefined;
    const hash = hashOf(content);
    const attempts = this.#failed.peek(hash) ?? [];
    const first = attempts.shift();
    if (attempts.length === 0) this.#failed.delete(hash);
    return first;
  }

  #rememberFailed(content: PushContent, attempt: Attempt): void {
    const hash = hashOf(content);
    const attempts = this.#failed.peek(hash) ?? [];
    attempts.push(attempt);
    this.#failed.set(hash, attempts, attempts.length * VALUE_BYTES.attempt);
  }
}

/** Returns the function that assigns a request's IDs. Equal profiles in it count separately. */
function profileIdAssigner(salt: number): AssignProfileIds {
  const counts = new Map<string, number>();
  return (batches, isUnique) => {
    for (const { serviceName, columns } of batches) {
      const ids = profileIdsIn(columns);
      const key = `${Buffer.from(ids.buffer, ids.byteOffset, 16).toString("latin1")}${serviceName}`;
      const position = counts.get(key) ?? 0;
      counts.set(key, position + 1);
      saltProfileIds(ids, isUnique ? position : salt + position);
    }
  };
}

/** Copies the first and last `END_BYTES` of a body, which are enough to recognize a retry. */
export function copyEnds(body: Uint8Array): Uint8Array {
  return Buffer.concat([body.subarray(0, END_BYTES), body.subarray(-END_BYTES)]);
}

/**
 * Hashes a request's content. To bound the cost for large requests, the hash covers only the first
 * `HASHED_PROFILES` profiles, and only the start and end of each body.
 */
function hashOf({ tenant, profiles }: PushContent): string {
  const hash = createHash("sha256").update(JSON.stringify([tenant, profiles.length]));
  for (const profile of profiles.slice(0, HASHED_PROFILES)) {
    const { labels, body, ingest } = profile;
    // We avoid serializing the labels as JSON for hashing, because JSON escaping can make them up
    // to six times as long.
    const pairs = labels.map(({ name, value }) => `${name}\0${value}`);
    hash.update([uploadIdOf(profile), ingest?.fromNanos, body.length, ...pairs].join("\0"));
    hash.update(body.subarray(0, END_BYTES)).update(body.subarray(-END_BYTES));
  }
  return hash.digest("base64");
}
