import { accessSteps, checkReadAccess, type ObjectStore } from "@hearth/object-store";
import { UlidFactory, type Clock, type Random } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";
import { failureText } from "../failure-text.ts";

/**
 * Keeps a process from becoming ready with an unusable bucket, so that a rollout with wrong
 * credentials stops at its first pod. A failed delete is only logged: it wastes space, but is no
 * reason to refuse profiles.
 *
 * @throws the first error of the store.
 */
export async function checkAtStartup(
  store: ObjectStore,
  use: "read" | "write",
  deps: { readonly clock: Clock; readonly random: Random; readonly logger: Logger },
  signal: AbortSignal,
): Promise<void> {
  // Reading comes first, because it leaves nothing behind however often it is tried.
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
