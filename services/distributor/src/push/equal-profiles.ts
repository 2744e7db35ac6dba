import { createHash } from "node:crypto";
import { numberProfileIds, profileIdsIn } from "@hearth/profile";
import { allowance, RecentMap, type Clock } from "@hearth/runtime";
import { uploadIdOf, type PushedProfile } from "../prepare/pprof/prepare-input.ts";
import type { PreparedBatch } from "../prepare/prepared-batch.ts";
import { ProfileNumbers } from "./profile-numbers.ts";

/*
 * Idle replicas of a service may send identical profiles, and so does a client that retries. If
 * clients send no IDs, only timing distinguishes the two cases:
 *
 * - Requests that are in flight at the same time contain different profiles.
 * - A request that starts after an identical one has failed or was answered is a retry. Failed
 *   means an error, or a connection that closed before the response, even if the server is still
 *   working on the request.
 *
 * Identical profiles are therefore numbered, and the number is part of a profile's ID. A retry
 * reuses a number, a new profile gets a new one. It does not matter which client gets which number,
 * as long as there is exactly one number for each distinct profile.
 *
 * A unique profile, such as one with a time in nanoseconds, cannot come from two replicas. It is
 * numbered only within its request, so it counts once even if a proxy keeps the first attempt open.
 *
 * A request may fail before its profiles are decoded and numbered. Its retry inherits the start
 * time of the first attempt, so it is not mistaken for a retry of another request that was in
 * flight back then.
 *
 * A profile without a time gets the time of its request. Its retry, recognized by an ID or as
 * above, must get the same time, because rows with different times count as different.
 */

/**
 * The minimum time for which a request is remembered. Client retries are expected to arrive within
 * this window.
 */
const REMEMBERED_MS = 5 * 60_000;
/** Each of these holds up to 50,000 entries, unless service names are long. */
const NUMBERS_BYTES = 24 * 2 ** 20;
const UPLOADS_BYTES = 12 * 2 ** 20;
/** This holds about 10,000 failed requests. */
const FAILED_BYTES = 3 * 2 ** 20;
/** The approximate memory of a `ProfileNumbers`, a time and a `Start`. */
const VALUE_BYTES = { numbers: 250, nanos: 24, start: 80 };

/**
 * The number of bytes that we hash at each end of a body in order to recognize retries. The rest of
 * the body is not hashed.
 */
const END_BYTES = 4096;
/**
 * The maximum number of profiles to hash per request. This bounds the cost for requests that
 * contain thousands of profiles.
 */
const HASHED_PROFILES = 500;

/** The parts of a request that we compare in order to recognize a retry. */
export interface PushContent {
  readonly tenant: string;
  readonly profiles: readonly Pick<PushedProfile, "labels" | "body" | "id">[];
  /** Whether the body is a recording, which may be unique although it has no wall-clock time. */
  readonly isRecording?: boolean;
}

/** Records when a request started. A retry inherits the start time of the original attempt. */
interface Start {
  /**
   * The logical start time, taken from a counter that advances whenever any request starts or
   * succeeds.
   */
  readonly step: number;
  readonly nanos: bigint;
}

/**
 * Assigns the final IDs to the profiles in `batches`. If identical profiles are being pushed at the
 * same time, each gets a different ID.
 *
 * @param isUnique - whether an identical profile in another request is certain to be a retry.
 */
export type NumberProfiles = (batches: readonly PreparedBatch[], isUnique: boolean) => void;

/** The context for storing a push. `EqualProfiles.track` passes it to the `store` callback. */
export interface TrackedPush {
  readonly numberProfiles: NumberProfiles;
  /**
   * The time at which the request was first received. A retry keeps the time of the original
   * attempt.
   */
  readonly receivedNanos: bigint;
}

export interface PushWork<T> {
  readonly store: (push: TrackedPush) => Promise<T>;
  /** Returns whether the result of `store` indicates that all profiles were stored. */
  readonly isStored: (result: T) => boolean;
}

/** Releases the sequence number that was assigned to a profile. See `ProfileNumbers.release`. */
type Release = (answeredStep: number | undefined) => void;

/**
 * Decides whether identical profiles came from different senders or are retries of the same push.
 */
export class EqualProfiles {
  readonly #clock: Pick<Clock, "monotonicMs" | "nowNanos">;
  readonly #numbers = new RecentMap<string, ProfileNumbers>(allowance(NUMBERS_BYTES));
  /** The start times of failed requests that have not been retried yet, keyed by content hash. */
  readonly #failed = new RecentMap<string, Start[]>(FAILED_BYTES);
  /**
   * The time at which each request was first received, keyed by the request's content hash. A
   * request is recorded only if all of its profiles have client-assigned IDs.
   */
  readonly #uploads = new RecentMap<string, bigint>(allowance(UPLOADS_BYTES));
  /** The time at which each recording in flight was received, keyed by content hash. */
  readonly #recordings = new Map<string, bigint>();
  /** A logical clock that advances whenever a request starts or succeeds. */
  #step = 0;

  constructor(deps: { clock: Pick<Clock, "monotonicMs" | "nowNanos"> }) {
    this.#clock = deps.clock;
  }

  /**
   * Runs `work.store` for a push, and tracks the push as in flight until the work finishes or the
   * client disconnects.
   *
   * @param client - a signal that aborts when the client disconnects.
   */
  async track<T>(content: PushContent, client: AbortSignal, work: PushWork<T>): Promise<T> {
    using start = this.#shareTime(content, this.#start(content));
    const ownNumbers = new RecentMap<string, ProfileNumbers>(Infinity);
    const releases: Release[] = [];
    let isOver = false;
    const end = (answeredStep: number | undefined): void => {
      if (isOver) return;
      isOver = true;
      for (const release of releases) release(answeredStep);
      if (answeredStep === undefined) this.#rememberFailed(content, start);
    };
    const fail = (): void => end(undefined);
    client.addEventListener("abort", fail, { once: true });
    try {
      const numberProfiles: NumberProfiles = (batches, isUnique) => {
        for (const batch of batches) {
          const release = numberBatch(batch, isUnique ? ownNumbers : this.#numbers, start.step);
          if (isOver) release(undefined);
          else releases.push(release);
        }
      };
      const result = await work.store({ numberProfiles, receivedNanos: start.nanos });
      if (work.isStored(result)) end(++this.#step);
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
  #shareTime(content: PushContent, start: Start): Start & Disposable {
    const unchanged = { ...start, [Symbol.dispose]() {} };
    if (content.isRecording !== true) return unchanged;
    const hash = hashOf(content);
    const firstNanos = this.#recordings.get(hash);
    if (firstNanos !== undefined) return { ...unchanged, nanos: firstNanos };
    this.#recordings.set(hash, start.nanos);
    return { ...start, [Symbol.dispose]: () => void this.#recordings.delete(hash) };
  }

  #start(content: PushContent): Start {
    const nowMs = this.#clock.monotonicMs();
    for (const map of [this.#numbers, this.#failed, this.#uploads]) map.expire(nowMs, REMEMBERED_MS);
    const start = this.#takeFailed(content) ?? { step: ++this.#step, nanos: this.#clock.nowNanos() };
    return { ...start, nanos: this.#firstUploadNanos(content, start.nanos) };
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

  #takeFailed(content: PushContent): Start | undefined {
    if (this.#failed.size === 0) return undefined;
    const hash = hashOf(content);
    const [first, ...others] = this.#failed.peek(hash) ?? [];
    if (others.length > 0) this.#failed.set(hash, others, others.length * VALUE_BYTES.start);
    else this.#failed.delete(hash);
    return first;
  }

  #rememberFailed(content: PushContent, start: Start): void {
    const hash = hashOf(content);
    const starts = [...(this.#failed.peek(hash) ?? []), start];
    this.#failed.set(hash, starts, starts.length * VALUE_BYTES.start);
  }
}

function numberBatch(
  { serviceName, columns }: PreparedBatch,
  numbersByContent: RecentMap<string, ProfileNumbers>,
  startStep: number,
): Release {
  const ids = profileIdsIn(columns);
  const content = `${Buffer.from(ids.buffer, ids.byteOffset, 16).toString("latin1")}${serviceName}`;
  const numbers = numbersByContent.peek(content) ?? new ProfileNumbers();
  numbersByContent.set(content, numbers, VALUE_BYTES.numbers);
  const number = numbers.take(startStep);
  numberProfileIds(ids, number);
  return (answeredStep) => numbers.release(number, answeredStep);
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
    const { labels, body } = profile;
    // We avoid serializing the labels as JSON for hashing, because JSON escaping can make them up
    // to six times as long.
    const pairs = labels.map(({ name, value }) => `${name}\0${value}`);
    hash.update([uploadIdOf(profile), body.length, ...pairs].join("\0"));
    hash.update(body.subarray(0, END_BYTES)).update(body.subarray(-END_BYTES));
  }
  return hash.digest("base64");
}
