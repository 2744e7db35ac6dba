import type { BlockIndex } from "../block-index/block-index.ts";
import type { Deletions } from "../deletions/deletions.ts";
import { STATE_NAMES, type LogStatus } from "@hearth/raft-node";
import type { MetastoreMetrics } from "./metrics.ts";

/**
 * Updates the gauges for the Raft log, the block index and deletions. This is called on each
 * scrape.
 */
export function publishStateMetrics(
  metrics: MetastoreMetrics,
  status: LogStatus,
  { index, deletions }: { readonly index: BlockIndex; readonly deletions: Deletions },
): void {
  metrics.state.reset();
  metrics.state.set({ state: STATE_NAMES[status.role] }, 1);
  metrics.term.set(status.term);
  metrics.firstIndex.set(status.firstIndex);
  metrics.lastIndex.set(status.lastIndex);
  metrics.commitIndex.set(status.commitIndex);
  metrics.appliedIndex.set(status.appliedIndex);
  metrics.indexBlocks.set(index.blockCount);
  metrics.indexPartitions.set(index.partitions().length);
  metrics.indexBytes.set(index.sizeBytes);
  metrics.deletionsInForce.set(deletions.table.inForceCount);
  metrics.deletionBlocks.set(deletions.affected.count);
}
