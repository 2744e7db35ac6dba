import { createHash } from "node:crypto";
import { numberProfileIds, profileIdsIn } from "@hearth/profile";
import type { Clock } from "@hearth/runtime";
import { ExpiringMap } from "../expiring-map.ts";
import { uploadIdOf, type PushedProfile } from "../prepare/index.ts";
import type { PreparedBatch } from "../worker/prepared-batch.ts";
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
 * A request may fail before its profiles are decoded and numbered. Its retry inherits the start
 * time of the first attempt, so it is not mistaken for a retry of another request that was in
 * flight back then.
 *
 * A profile without a time gets the time of its request. Its retry, recognized by an ID or as
 * above, must get the same time, because rows with different times count as different.
 */

/** Minimum time for which requests are remembered. Clients retry sooner than that. */
const REMEMBERED_MS = 5 * 60_000;
const MAX_CONTENTS = 50_000;
const MAX_FAILED_REQUESTS = 10_000;
const MAX_UPLOADS = 50_000;

/** Number of bytes at each end of a body that are hashed to recognize a retry. */
const END_BYTES = 4096;
/** Number of profiles that are hashed. A request may contain thousands. */
const HASHED_PROFILES = 500;

/** The content of a request, by which a retry is recognized. */
export interface PushContent {
  readonly tenant: string;
  readonly profiles: readonly Pick<PushedProfile, "labels" | "body" | "id">[];
}

/** When a request started or, if it is a retry, when the first attempt did. */
interface Start {
  /** Position in the sequence of starts and responses of all requests. */
  readonly step: number;
  readonly nanos: bigint;
}

/** Assigns IDs to the profiles of `batches`. Identical profiles in flight get different ones. */
export type NumberProfiles = (batches: readonly PreparedBatch[]) => void;

/** Passed to the function that stores a push. */
export interface TrackedPush {
  readonly numberProfiles: NumberProfiles;
  /** When the request was received or, if it is a retry, when the first attempt was. */
  readonly receivedNanos: bigint;
}

export interface PushWork<T> {
  readonly store: (push: TrackedPush) => Promise<T>;
  /** Whether the response reports that all profiles were stored. */
  readonly isStored: (result: T) => boolean;
}

/** Releases a profile's number. See `ProfileNumbers.release`. */
type Release = (answeredStep: number | undefined) => void;

/** Distinguishes identical profiles of several senders from a profile that is pushed again. */
export class EqualProfiles {
  readonly #clock: Pick<Clock, "monotonicMs" | "nowNanos">;
  readonly #numbers = new ExpiringMap<string, ProfileNumbers>(MAX_CONTENTS);
  /** Failed requests that have not been retried yet, by the hash of their content. */
  readonly #failed = new ExpiringMap<string, Start[]>(MAX_FAILED_REQUESTS);
  /**
   * Maps the content hash of a request to the time when it was first received. Only requests whose
   * profiles all have IDs are recorded.
   */
  readonly #uploads = new ExpiringMap<string, bigint>(MAX_UPLOADS);
  /** Counts the starts and responses of requests. */
  #step = 0;

  constructor(deps: { clock: Pick<Clock, "monotonicMs" | "nowNanos"> }) {
    this.#clock = deps.clock;
  }

  /**
   * Stores a push, which counts as in flight until the work is done or the client disconnects.
   *
   * @param client - aborts when the client disconnects.
   */
  async track<T>(content: PushContent, client: AbortSignal, work: PushWork<T>): Promise<T> {
    const start = this.#start(content);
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
      const numberProfiles: NumberProfiles = (batches) => {
        for (const batch of batches) {
          const release = this.#numberBatch(batch, start.step);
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

  #numberBatch({ serviceName, columns }: PreparedBatch, startStep: number): Release {
    const ids = profileIdsIn(columns);
    const content = `${Buffer.from(ids.buffer, ids.byteOffset, 16).toString("latin1")}${serviceName}`;
    const numbers = this.#numbers.get(content) ?? new ProfileNumbers();
    this.#numbers.set(content, numbers);
    const number = numbers.take(startStep);
    numberProfileIds(ids, number);
    return (answeredStep) => numbers.release(number, answeredStep);
  }

  #start(content: PushContent): Start {
    const nowMs = this.#clock.monotonicMs();
    for (const map of [this.#numbers, this.#failed, this.#uploads]) map.expire(nowMs, REMEMBERED_MS);
    const start = this.#takeFailed(content) ?? { step: ++this.#step, nanos: this.#clock.nowNanos() };
    return { ...start, nanos: this.#firstUploadNanos(content, start.nanos) };
  }

  /**
   * @returns when the request was first received if all its profiles have IDs, otherwise `nanos`.
   */
  #firstUploadNanos(content: PushContent, nanos: bigint): bigint {
    if (content.profiles.some((profile) => uploadIdOf(profile) === undefined)) return nanos;
    const hash = hashOf(content);
    const firstNanos = this.#uploads.get(hash);
    if (firstNanos === undefined) this.#uploads.set(hash, nanos);
    return firstNanos ?? nanos;
  }

  #takeFailed(content: PushContent): Start | undefined {
    if (this.#failed.size === 0) return undefined;
    const hash = hashOf(content);
    const [first, ...others] = this.#failed.get(hash) ?? [];
    if (others.length > 0) this.#failed.set(hash, others);
    else this.#failed.delete(hash);
    return first;
  }

  #rememberFailed(content: PushContent, start: Start): void {
    const hash = hashOf(content);
    this.#failed.set(hash, [...(this.#failed.get(hash) ?? []), start]);
  }
}

/** Hashes both ends of the first bodies, so that large requests cost no more than small ones. */
function hashOf({ tenant, profiles }: PushContent): string {
  const hash = createHash("sha256").update(JSON.stringify([tenant, profiles.length]));
  for (const profile of profiles.slice(0, HASHED_PROFILES)) {
    const { labels, body } = profile;
    // The labels are not hashed as JSON, because escaping can make them six times as long.
    const pairs = labels.map(({ name, value }) => `${name}\0${value}`);
    hash.update([uploadIdOf(profile), body.length, ...pairs].join("\0"));
    hash.update(body.subarray(0, END_BYTES)).update(body.subarray(-END_BYTES));
  }
  return hash.digest("base64");
}
