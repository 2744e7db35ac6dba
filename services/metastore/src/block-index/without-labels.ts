import type { BlockMeta } from "@hearth/block";

const NONE: readonly never[] = [];

/** Labels are most of the metadata, and merges and queries take them from the block itself. */
export function withoutLabels(block: BlockMeta): BlockMeta {
  return { ...block, datasets: block.datasets.map((dataset) => ({ ...dataset, labelSets: NONE })) };
}
