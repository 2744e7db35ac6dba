/**
 * Conditional puts on any service. Some S3 servers refuse `If-None-Match`, and others silently
 * ignore it, so we try it on a scratch object before we rely on it.
 *
 * Without it, writers take a lock: each stores a marker, lists the markers, and proceeds only if
 * its own is the only one. Of any two writers, at least one sees the other's marker, provided that
 * listings include all completed puts.
 */
import { hash } from "node:crypto";
import { UnavailableError } from "@hearth/errors";
import { retry, withTimeLimit, type RetryPolicy } from "@hearth/runtime";

import { ObjectExistsError } from "../object-store.ts";
import type { RemoteDeps, RetryingBucket } from "./retrying-bucket.ts";
import { SCRATCH_BYTES, withScratchObject, type ScratchObject } from "./scratch-object.ts";
import { StorageError } from "./storage-error.ts";

const LOCK_LIMIT = { ms: 60_000, what: "a conditional put" };
/** A marker of this age was left by a crashed process. */
const LOCK_EXPIRY_MS = 2 * LOCK_LIMIT.ms;

class LockedError extends UnavailableError {}

const LOCK_RETRIES: RetryPolicy = {
  attempts: 12,
  minBackoffMs: 100,
  maxBackoffMs: 2_000,
  isRetryable: (error) => error instanceof LockedError,
};

export class ConditionalPuts {
  readonly #bucket: RetryingBucket;
  readonly #deps: RemoteDeps;
  #isNative: boolean | undefined;

  constructor(bucket: RetryingBucket, deps: RemoteDeps) {
    this.#bucket = bucket;
    this.#deps = deps;
  }

  /** @throws {ObjectExistsError} */
  async put(key: string, bytes: Uint8Array, signal: AbortSignal): Promise<void> {
    this.#isNative ??= await this.#probe(signal);
    if (this.#isNative) return this.#bucket.put(key, bytes, { ifNoneMatch: "*" }, signal);
    const attempt = (): Promise<void> =>
      withTimeLimit(
        LOCK_LIMIT,
        this.#deps.clock,
        (limited) => this.#putWithLock(key, bytes, limited),
        signal,
      );
    return retry(attempt, LOCK_RETRIES, this.#deps, signal);
  }

  /** Returns whether the service refuses to overwrite an object when it is asked not to. */
  #probe(signal: AbortSignal): Promise<boolean> {
    const overwrite = async ({ key }: ScratchObject): Promise<boolean> => {
      try {
        // The content must differ, or a retry would mistake the existing object for its own.
        await this.#bucket.put(key, SCRATCH_BYTES.subarray(1), { ifNoneMatch: "*" }, signal);
        return false;
      } catch (error) {
        if (error instanceof ObjectExistsError) return true;
        if (error instanceof StorageError && error.failure.kind === "refused") return false;
        throw error;
      }
    };
    return withScratchObject(this.#bucket, { ...this.#deps, folder: "checks" }, overwrite, signal);
  }

  #putWithLock(key: string, bytes: Uint8Array, signal: AbortSignal): Promise<void> {
    const put = async (marker: ScratchObject): Promise<void> => {
      const isAlone = await this.#isOnlyMarker(marker, signal);
      if (await this.#bucket.exists(key, signal)) throw new ObjectExistsError(key);
      if (!isAlone) throw new LockedError(`another process is creating the object; retry: key=${key}`);
      await this.#bucket.put(key, bytes, {}, signal);
    };
    return withScratchObject(
      this.#bucket,
      { ...this.#deps, folder: `locks/${hash("sha256", key)}` },
      put,
      signal,
    );
  }

  /** Ages are measured against our own marker, so that only the service's clock matters. */
  async #isOnlyMarker({ key, prefix }: ScratchObject, signal: AbortSignal): Promise<boolean> {
    let ownUnixMs = -Infinity;
    let latestOtherUnixMs = 0;
    for await (const entry of this.#bucket.list(prefix, {}, signal)) {
      if (entry.type !== "object") continue;
      if (entry.key === key) ownUnixMs = entry.modifiedUnixMs;
      else latestOtherUnixMs = Math.max(latestOtherUnixMs, entry.modifiedUnixMs);
    }
    return ownUnixMs - latestOtherUnixMs > LOCK_EXPIRY_MS;
  }
}
