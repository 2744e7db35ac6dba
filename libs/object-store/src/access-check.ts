import { DataLossError } from "@hearth/errors";

import { accessCheckKey, METASTORE_OWNER_KEY } from "./object-keys.ts";
import { ObjectNotFoundError, ObjectUnreadableError, type ObjectStore } from "./object-store.ts";

export interface AccessStep {
  readonly name: "write" | "read" | "list" | "delete";
  /**
   * Performs this step of the access check.
   *
   * @throws the store's own error if the operation fails, or a `DataLossError` if it returns the
   *   wrong result.
   */
  readonly run: (signal: AbortSignal) => Promise<void>;
}

/**
 * Returns the steps of an access check, which writes, reads, lists and deletes a small test object.
 * The steps must be run in order. If a step fails, the remaining steps can still be run to test the
 * other permissions.
 *
 * @param id - a ULID for the test object, so that concurrent checks do not interfere with each
 *   other.
 */
export function accessSteps(store: ObjectStore, id: string): readonly AccessStep[] {
  const key = accessCheckKey(id);
  const bytes = Buffer.from(`Hearth checked its access with this object: ${id}\n`);
  let isWritten = false;
  const write = async (signal: AbortSignal): Promise<void> => {
    await store.put(key, bytes, {}, signal);
    isWritten = true;
  };
  const read = async (signal: AbortSignal): Promise<void> => {
    if (!isWritten) return checkReadAccess(store, signal);
    const found = await store.getRange(key, { offset: 1, length: bytes.length - 1 }, signal);
    if (!bytes.subarray(1).equals(found))
      throw new DataLossError(`the bucket returned other bytes than were written: key=${key}`);
  };
  const list = async (signal: AbortSignal): Promise<void> => {
    for await (const _ of store.list(key, {}, signal)) return;
    if (isWritten)
      throw new DataLossError(`the bucket does not list an object that was just written: key=${key}`);
  };
  return [
    { name: "write", run: write },
    { name: "read", run: read },
    { name: "list", run: list },
    { name: "delete", run: (signal) => store.delete(key, signal) },
  ];
}

/**
 * Checks that the bucket is readable. We use `head` rather than `list`, because cloud providers
 * charge as much for a listing as for a write.
 *
 * @throws {UnavailableError} if it is not.
 */
export async function checkReadAccess(store: Pick<ObjectStore, "head">, signal: AbortSignal): Promise<void> {
  try {
    await store.head(METASTORE_OWNER_KEY, signal);
  } catch (error) {
    if (!(error instanceof ObjectNotFoundError || error instanceof ObjectUnreadableError)) throw error;
  }
}
