import { createHash } from "node:crypto";
import { ulidFrom, ulidTimeMs } from "@hearth/runtime";

import type { BlockKind } from "../block-kind.ts";
import type { BlockMeta, DatasetMeta, Lineage } from "../block-meta.ts";
import { SegmentSet } from "../segment-set.ts";

/**
 * A version number that is hashed into the ID of every merged block. Increment it if a code change
 * makes the same sources produce different metadata. Changes to section contents need no new
 * version, because the section checksums are hashed too.
 */
const MERGE_VERSION = 4;

/**
 * Derives a deterministic ULID for a merged block. The timestamp comes from the newest source, and
 * the remaining bits are a hash of the source IDs, the block's content and the fencing token. So no
 * run of a job overwrites the output of another, or reuses the ID of an object that is being
 * removed.
 *
 * @param merged.sources - the IDs of the source blocks, sorted.
 * @param merged.datasets - all datasets in the merged block.
 * @param merged.deletionsApplied - the sequence number of the latest applied deletion, as recorded
 *   in the block's origin.
 */
export function mergedBlockId(merged: {
  readonly sources: readonly string[];
  readonly tenant: string;
  readonly kind: BlockKind;
  readonly datasets: readonly DatasetMeta[];
  readonly deletionsApplied: number;
  readonly token?: number | undefined;
}): string {
  const { sources, tenant, deletionsApplied, token } = merged;
  const level = merged.kind.storedLevel;
  const datasets = merged.datasets.map(({ service, sections }) => [
    service,
    ...sections.map(({ kind, sizeBytes, crc }) => [kind, sizeBytes, crc]),
  ]);
  const content = JSON.stringify([MERGE_VERSION, sources, tenant, level, datasets, deletionsApplied]);
  const bits = createHash("sha256")
    .update(`${content}${token ?? ""}`)
    .digest()
    .subarray(0, 10);
  return ulidFrom(Math.max(...sources.map(ulidTimeMs)), bits);
}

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
