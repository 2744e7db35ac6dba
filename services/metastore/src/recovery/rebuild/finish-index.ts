/** The steps of a rebuild that need the blocks of all shards in the index. */
import { ulidTimeMs } from "@hearth/runtime";
import { missingBlocks } from "../../bucket/find-objects.ts";
import { expiredBlocks } from "../../planning/expiry.ts";
import type { RebuildContext } from "./rebuild-context.ts";
import { restoreRollups } from "./restore-rollups.ts";

/** One Raft command drops no more blocks than this, so that it is quick to apply. */
const BATCH = 500;

export async function finishIndex(
  context: RebuildContext,
  { sinceMs }: { readonly sinceMs: number },
): Promise<void> {
  // An ordinary start keeps the warnings, since an object may be away only for a moment.
  if (sinceMs === 0) await forgetRemoved(context);
  await dropExpired(context);
  if (!context.hasUnreadable) await restoreRollups(context);
}

/**
 * Takes the blocks out of the index that retention had removed before. An older index still has
 * them, and an empty one finds their objects for another 15 minutes. We let those take part in the
 * choice of blocks, so that their sources don't come back in their place.
 */
export async function dropExpired(context: RebuildContext): Promise<void> {
  const { cutoffs, logger, proposer, state } = context.deps;
  const expiryOf = await cutoffs.readPastExpiry(context.signal);
  const { index } = state();
  const past = new Map(index.tenants().map((tenant) => [tenant, expiryOf(tenant)]));
  const latest = new Map(Array.from(past, ([tenant, one]) => [tenant, Math.max(one.periodMs, one.sizeMs)]));
  const wasExpired = (id: string, tenant: string, newestMs: number): boolean => {
    const { periodMs, sizeAtMs } = past.get(tenant)!;
    return newestMs < periodMs || ulidTimeMs(id) <= sizeAtMs;
  };
  const expiry = { cutoffs: latest, maxBlocks: Infinity, isDue: wasExpired };
  const found = await context.compute(expiredBlocks(index, expiry));
  if (found.length > 0) logger.info("dropping blocks that had expired before", { blockCount: found.length });
  while (found.length > 0) {
    context.expectSameTerm();
    // Dropping a block also drops its rollups, so some of these decisions may be skipped.
    await proposer.record(
      found.splice(0, BATCH).map(({ id }) => ({ type: "drop-block", block: id, cause: "unwanted" })),
      context.signal,
    );
  }
}

/** Forgets the blocks that were left out, and that an operator has since moved out of the bucket. */
async function forgetRemoved(context: RebuildContext): Promise<void> {
  const { leftOut } = context.deps.state().compaction;
  const gone = await missingBlocks(context.deps.objectStore, leftOut.all(), context.signal);
  await context.record(
    gone.flatMap(({ id }) => (leftOut.get(id) ? [{ type: "forget-block", block: id }] : [])),
  );
}
