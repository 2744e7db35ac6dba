import { DataLossError, failureText } from "@hearth/errors";
import { UlidFactory, type Clock, type Random } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";

import { accessCheckKey, METASTORE_OWNER_KEY } from "./object-keys.ts";
import { ObjectNotFoundError, type ObjectStore, ObjectUnreadableError } from "./object-store.ts";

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

/**
 * Verifies access to the bucket before the process becomes ready, so that a rollout with wrong
 * credentials stops at the first pod. If deleting objects fails, we only log the error. Undeleted
 * objects merely waste space, which is no reason to reject profiles.
 *
 * @throws the first error reported by the object store.
 */
export async function checkAtStartup(
  store: ObjectStore,
  use: "read" | "write",
  deps: { readonly clock: Clock; readonly random: Random; readonly logger: Logger },
  signal: AbortSignal,
): Promise<void> {
  // Check read access first, so that we never write to a bucket that we cannot read. Otherwise,
  // every failed startup attempt could leave a test object behind.
  await checkReadAccess(store, signal);
  if (use === "read") return;
  const failures: unknown[] = [];
  for (const { name, run } of accessSteps(store, new UlidFactory(deps).next())) {
    await run(signal).catch((error: unknown) => {
      if (name !== "delete") failures.push(error);
      else if (failures.length === 0)
        deps.logger.error("cannot delete objects, so the bucket will keep growing", {
          problem: failureText(error),
        });
    });
  }
  if (failures.length > 0) throw failures[0];
}
