import type { CommandProposer } from "../proposals/command-proposer.ts";
import type { Cutoffs } from "./cutoffs.ts";
import type { MetastoreState } from "../../state/metastore-state.ts";
import { expiredBlocks } from "../../planning/expiry.ts";

export interface RetentionDeps {
  readonly proposer: Pick<CommandProposer, "record">;
  readonly state: () => MetastoreState;
  readonly cutoffs: Pick<Cutoffs, "beforeMs">;
}

/** One command expires no more blocks than this, so that it is quick to apply. */
const BATCH = 500;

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
      .map((tenant) => [tenant, deps.cutoffs.beforeMs("retention_period", tenant)]),
  );
  for (let total = 0; ;) {
    const blocks = expiredBlocks(state().index, { cutoffs, maxBlocks: BATCH });
    if (blocks.length === 0) return total;
    await proposer.record(
      blocks.map(({ id }) => ({ type: "drop-block", block: id, cause: "expired" })),
      signal,
    );
    total += blocks.length;
  }
}
