import { failureText } from "@hearth/errors";
import { UlidFactory, type Clock, type Random } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";

import { accessSteps, checkReadAccess } from "./access-check.ts";
import type { ObjectStore } from "./object-store.ts";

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
