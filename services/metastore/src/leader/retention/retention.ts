import { type Clock, TimeSlicer } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";
import type { CommandProposer } from "../proposals/command-proposer.ts";
import type { AgeLimits, Cutoffs } from "./cutoffs.ts";
import type { MetastoreState } from "../../state/metastore-state.ts";
import { type StoredData, measureStoredData } from "../../block-index/tenant-usage.ts";
import { expiredBlocks } from "../../planning/expiry.ts";

export interface RetentionDeps extends Pick<AgeLimits, "retentionBytesOf"> {
  readonly proposer: Pick<CommandProposer, "record">;
  readonly state: () => MetastoreState;
  readonly cutoffs: Cutoffs;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly mayCleanUp: (signal: AbortSignal) => Promise<boolean>;
}

/** One Raft command expires no more blocks than this, so that it is quick to apply. */
const BATCH = 500;
/** A search may visit the whole index, so it finds the blocks for many commands. */
const MAX_FOUND = 20 * BATCH;

/** Measures the tenants with a `retention_size`, and advances the times of expiry (cutoffs). */
export async function updateCutoffs(deps: RetentionDeps, signal: AbortSignal): Promise<void> {
  const { index } = deps.state();
  const slicer = new TimeSlicer(deps.clock);
  const nowMs = deps.clock.nowMs();
  const stored = new Map<string, StoredData>();
  for (const tenant of index.tenants()) {
    const limitBytes = deps.retentionBytesOf?.(tenant);
    if (!limitBytes) continue;
    stored.set(tenant, await slicer.finish(measureStoredData(index, { tenant, limitBytes, nowMs }), signal));
  }
  await deps.cutoffs.update(signal, stored);
}

/**
 * Removes all expired blocks from the index, and returns their number. Call this on the leader.
 *
 * @throws {UnavailableError} if some blocks may remain. The next call picks them up.
 */
export async function expireBlocks(deps: RetentionDeps, signal: AbortSignal): Promise<number> {
  const { proposer, state } = deps;
  const cutoffs = new Map(
    state()
      .index.tenants()
      .map((tenant) => [tenant, deps.cutoffs.expiryMs(tenant)]),
  );
  for (let total = 0; ;) {
    const search = expiredBlocks(state().index, { cutoffs, maxBlocks: MAX_FOUND });
    const found = await new TimeSlicer(deps.clock).finish(search, signal);
    if (found.length === 0) return total;
    while (found.length > 0) {
      // An index rebuild, which pauses cleanup, may have begun since the round started.
      if (!(await deps.mayCleanUp(signal))) return total;
      const blocks = found.splice(0, BATCH);
      await proposer.record(
        blocks.map(({ id }) => ({ type: "drop-block", block: id, cause: "expired" })),
        signal,
      );
      total += blocks.length;
      for (const [tenant, own] of Map.groupBy(blocks, (block) => block.tenant))
        logExpiry(deps, tenant, own.length);
    }
  }
}

/** @param tenant - empty for segments, which expire once all their tenants' data has. */
function logExpiry({ cutoffs, logger }: RetentionDeps, tenant: string, blockCount: number): void {
  const isBySize = cutoffs.expiryMs(tenant) > cutoffs.beforeMs("retention_period", tenant);
  const cause = tenant === "" ? {} : { tenant, limit: isBySize ? "retention_size" : "retention_period" };
  logger.info("removed expired blocks from the index", { blockCount, ...cause });
}
