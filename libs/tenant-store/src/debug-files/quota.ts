/*
 * The bucket is the only record of how much debug information a tenant stores. An upload therefore
 * measures the tenant's folder twice: before it starts, so that it can stop early, and after it has
 * written its parts (the objects with the bytes of the file). Of two uploads in different
 * processes, at least one sees the other's parts in its second measurement, so they cannot both
 * slip under the quota.
 */
import { ResourceExhaustedError } from "@hearth/errors";
import { debugInfoPrefix, parseDebugInfoKey, type ObjectStore } from "@hearth/object-store";

import { isIndex, uploadOf } from "./build-folder.ts";

export interface QuotaScope {
  readonly bucket: ObjectStore;
  readonly tenant: string;
  /** The tenant's quota, or 0 for no limit. */
  readonly quotaBytes: number;
  /**
   * The tenant was deleted at this time. Older objects only wait for their removal, and do not
   * count.
   */
  readonly tenantDeletedMs: number;
}

/** Counts the bytes of one upload against its tenant's quota. */
export class UploadQuotaCounter {
  readonly #scope: QuotaScope;
  /**
   * The sizes of this upload and of the tenant's uploads that run at the same time in this process,
   * by upload ID. They count before they are stored, so that only as many are rejected as
   * necessary.
   */
  readonly #uploads = new Map<string, { sizeBytes: number }>();
  readonly #uploadId: string;
  readonly #own = { sizeBytes: 0 };
  #storedBytes = 0;

  /** @param running - the quota counters of all uploads that this process is receiving. */
  constructor(scope: QuotaScope, uploadId = "", running: Iterable<UploadQuotaCounter> = []) {
    this.#scope = scope;
    this.#uploadId = uploadId;
    this.#uploads.set(uploadId, this.#own);
    for (const other of running) {
      if (other.#scope.tenant !== scope.tenant) continue;
      other.#uploads.set(uploadId, this.#own);
      this.#uploads.set(other.#uploadId, other.#own);
    }
  }

  /** Measures the tenant's other files in the bucket. */
  async measure(signal: AbortSignal): Promise<void> {
    const { bucket, tenant, quotaBytes, tenantDeletedMs } = this.#scope;
    if (quotaBytes === 0) return;
    // S3 rounds modification times down to seconds.
    const countsFromMs = tenantDeletedMs - (tenantDeletedMs % 1000);
    let storedBytes = 0;
    for await (const entry of bucket.list(debugInfoPrefix(tenant), {}, signal)) {
      if (entry.type !== "object" || entry.modifiedUnixMs < countsFromMs) continue;
      const object = { name: parseDebugInfoKey(entry.key)?.name ?? "" };
      const uploadId = uploadOf(object);
      if (uploadId === undefined ? isIndex(object) : !this.#uploads.has(uploadId))
        storedBytes += entry.sizeBytes;
    }
    this.#storedBytes = storedBytes;
  }

  /** @throws {ResourceExhaustedError} if `sizeBytes` more would exceed the quota. */
  add(sizeBytes: number): void {
    const { tenant, quotaBytes } = this.#scope;
    this.#own.sizeBytes += sizeBytes;
    const totalBytes = [...this.#uploads.values()].reduce(
      (sum, each) => sum + each.sizeBytes,
      this.#storedBytes,
    );
    if (quotaBytes === 0 || totalBytes <= quotaBytes) return;
    const usedBytes = totalBytes - this.#own.sizeBytes;
    this.release();
    throw new ResourceExhaustedError(
      `the file does not fit into the quota for debug information: tenant=${tenant} used_bytes=${usedBytes} limit_bytes=${quotaBytes}; remove files with DeleteDebuginfo, or raise debug_info_quota_bytes (-debug-info.quota-bytes)`,
    );
  }

  /** Yields the chunks of `body` for as long as they fit into the quota. */
  async *meter(body: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const chunk of body) {
      this.add(chunk.length);
      yield chunk;
    }
  }

  /** Frees the bytes of a failed upload for the concurrent uploads. */
  release(): void {
    this.#own.sizeBytes = 0;
  }
}
