import { ulidTimeMs } from "@hearth/runtime";
import type { BlockMeta, Lineage } from "../block-meta.ts";
import { SegmentSet } from "../segment-set.ts";

/**
 * Returns the lineage of a merge's output: the segments that its profiles originally came from.
 *
 * @param sources - the sources that have datasets of the output's tenant, with their stored
 *   origins. A source without a lineage, such as a segment, stands for itself.
 */
export function mergedLineage(sources: readonly Pick<BlockMeta, "id" | "origin">[], token: number): Lineage {
  const segments = new SegmentSet();
  let oldestMs = Infinity;
  for (const { id, origin } of sources) {
    const lineage = origin?.lineage;
    segments.add(lineage ? SegmentSet.parse(lineage.segments) : SegmentSet.of([id]));
    oldestMs = Math.min(oldestMs, lineage?.oldestMs ?? ulidTimeMs(id));
  }
  return { segments: segments.toString(), oldestMs, token };
}
