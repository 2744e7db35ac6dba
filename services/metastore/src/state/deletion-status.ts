import type { MetastoreState } from "./metastore-state.ts";
import type { Deletion } from "../deletions/deletion.ts";

/**
 * The stage that a deletion has reached:
 *
 * - `rewriting`: some registered blocks still contain the deleted rows.
 * - `removing`: the rows remain only in old objects that are being kept for running queries.
 * - `done`: no object contains the rows any more. Matching data that arrives late is still deleted.
 * - `ended`: the deletion is no longer in force.
 */
export type DeletionStage = "rewriting" | "removing" | "done" | "ended";

export interface DeletionStatus {
  readonly deletion: Deletion;
  readonly stage: DeletionStage;
  /** The number of registered blocks that may still contain rows matched by the deletion. */
  readonly touchedBlocks: number;
  /** How many of the `touchedBlocks` are in quarantine. Quarantined blocks are not rewritten. */
  readonly quarantinedBlocks: number;
  /**
   * The number of objects that hold the tenant's data and are still waiting to be removed from the
   * bucket.
   */
  readonly pendingObjects: number;
}

/** Returns the deletions of a tenant, newest first. */
export function deletionsOf(state: MetastoreState, tenant: string): DeletionStatus[] {
  const own = [...state.deletions.table.all()].filter((deletion) => deletion.tenant === tenant);
  return own.sort((a, b) => b.number - a.number).map((deletion) => statusOf(state, deletion));
}

export function statusOf({ compaction, deletions }: MetastoreState, deletion: Deletion): DeletionStatus {
  const { number, clearedMs, tenant } = deletion;
  const touchedBlocks = deletions.affected.countOf(number);
  const stage = stageOf(deletion, touchedBlocks);
  let quarantinedBlocks = 0;
  if (touchedBlocks > 0) {
    for (const [id] of compaction.notes.all()) {
      const isAffected = deletions.affected.get(id)?.deletions.includes(number) ?? false;
      if (isAffected && compaction.notes.isQuarantined(id)) quarantinedBlocks++;
    }
  }
  const isOver = stage === "done" || stage === "ended";
  const pendingObjects = isOver
    ? 0
    : compaction.tombstones.countPresentOf(tenant, clearedMs === undefined ? Infinity : deletion.stageLogMs);
  return { deletion, stage, touchedBlocks, quarantinedBlocks, pendingObjects };
}

function stageOf({ endedMs, goneMs }: Deletion, touchedBlocks: number): DeletionStage {
  if (endedMs !== undefined) return "ended";
  if (touchedBlocks > 0) return "rewriting";
  return goneMs === undefined ? "removing" : "done";
}
