import { InvalidArgumentError, NotFoundError } from "@hearth/errors";
import { listObjects, ObjectNotFoundError, tenantFolderPrefix } from "@hearth/object-store";
import { isUlid, UlidFactory, ulidTimeMs } from "@hearth/runtime";

import { checkDeletionIsPast } from "../future-deletion.ts";
import type { TenantStoreDeps } from "./versioned-document.ts";

export interface AdHocFile {
  /** A ULID, a hyphen and the name. IDs sort by upload time. */
  readonly id: string;
  readonly name: string;
  readonly uploadedUnixMs: number;
}

/**
 * The number of files that a tenant may keep. The API has no way to delete a file, so an upload
 * beyond this limit removes the oldest file.
 */
export const MAX_AD_HOC_FILES = 100;
const MAX_NAME_LENGTH = 128;
const ULID_LENGTH = 26;

/** Stores the profile files that users upload for viewing. */
export class AdHocFiles {
  readonly #deps: TenantStoreDeps;
  readonly #ulids: UlidFactory;

  constructor(deps: TenantStoreDeps) {
    this.#deps = deps;
    this.#ulids = new UlidFactory(deps);
  }

  /** Chooses the ID of a new file, and a name that is safe in an object key. */
  plan(name: string): AdHocFile {
    return fileOf(`${this.#ulids.next()}-${name.slice(-MAX_NAME_LENGTH).replaceAll(/[^\w.-]/gu, "_")}`);
  }

  /** @throws {FailedPreconditionError} if the tenant is deleted up to a time in the future. */
  async put(tenant: string, { id }: AdHocFile, bytes: Uint8Array, signal: AbortSignal): Promise<void> {
    checkDeletionIsPast(
      await this.#deps.tenantDeletions.tenantDeletedMs(tenant, signal),
      this.#deps.clock.nowMs(),
    );
    const bucket = await this.#deps.openObjectStore();
    await bucket.put(keyOf(tenant, id), bytes, {}, signal);
    // If a clock was wrong, the new file may look like the oldest.
    const others = (await this.#stored(tenant, signal)).filter((file) => file.id !== id);
    const surplus = others.slice(MAX_AD_HOC_FILES - 1);
    // The next upload retries any removal that fails.
    await Promise.allSettled(surplus.map((old) => bucket.delete(keyOf(tenant, old.id), signal)));
  }

  /**
   * @throws {InvalidArgumentError} if `id` has illegal characters.
   * @throws {NotFoundError} if the file does not exist, or was deleted with its tenant.
   */
  async get(tenant: string, id: string, signal: AbortSignal): Promise<AdHocFile & { bytes: Uint8Array }> {
    const shortId = id.slice(0, ULID_LENGTH + 1 + MAX_NAME_LENGTH);
    if (/[^\w.-]/u.test(id))
      throw new InvalidArgumentError(`id '${shortId}' is invalid: can only contain [a-zA-Z0-9_-.]`);
    const missing = new NotFoundError(`profile ${shortId} not found`);
    if (shortId !== id || !isUlid(id.slice(0, ULID_LENGTH))) throw missing;
    if (ulidTimeMs(id) < (await this.#deps.tenantDeletions.tenantDeletedMs(tenant, signal))) throw missing;
    const bucket = await this.#deps.openObjectStore();
    try {
      return { ...fileOf(id), bytes: await bucket.get(keyOf(tenant, id), signal) };
    } catch (error) {
      throw error instanceof ObjectNotFoundError ? missing : error;
    }
  }

  /** Returns the tenant's files, newest first. */
  async list(tenant: string, signal: AbortSignal): Promise<AdHocFile[]> {
    const deletedMs = await this.#deps.tenantDeletions.tenantDeletedMs(tenant, signal);
    return (await this.#stored(tenant, signal)).filter(({ uploadedUnixMs }) => uploadedUnixMs >= deletedMs);
  }

  async #stored(tenant: string, signal: AbortSignal): Promise<AdHocFile[]> {
    const prefix = tenantFolderPrefix(tenant, "ad-hoc");
    const entries = await listObjects(await this.#deps.openObjectStore(), prefix, signal);
    return entries
      .map(({ key }) => key.slice(prefix.length, -SUFFIX.length))
      .filter((id) => isUlid(id.slice(0, ULID_LENGTH)))
      .map(fileOf)
      .reverse();
  }
}

/**
 * Every key ends in this suffix, so that the storage backend cannot attach a special meaning to the
 * extension that the user chose.
 */
const SUFFIX = ".bin";

/** Returns when the file under `key` was uploaded, or undefined if the key is not a file's. */
export function uploadTimeOfKey(key: string): number | undefined {
  const ulid = key.slice(key.lastIndexOf("/") + 1).slice(0, ULID_LENGTH);
  return isUlid(ulid) ? ulidTimeMs(ulid) : undefined;
}

function keyOf(tenant: string, id: string): string {
  return `${tenantFolderPrefix(tenant, "ad-hoc")}${id}${SUFFIX}`;
}

function fileOf(id: string): AdHocFile {
  return { id, name: id.slice(ULID_LENGTH + 1), uploadedUnixMs: ulidTimeMs(id) };
}
