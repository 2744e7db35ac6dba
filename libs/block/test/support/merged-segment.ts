import { Arena } from "@hearth/columns";
import { decodeProfileColumns, ProfileMerger } from "@hearth/profile";
import { BlockWriter, MemoryPartSink, type SegmentInput } from "../../src/index.ts";
import { SEGMENT } from "../../src/block-kind.ts";

/** Like `buildSegment`, but merges the batches of every dataset, however few they are. */
export function buildMergedSegment(
  { id, shard, createdBy, datasets }: SegmentInput,
  arena: Arena = new Arena(),
): { bytes: Uint8Array } {
  const sink = new MemoryPartSink();
  const writer = new BlockWriter({ tenant: "", shard, kind: SEGMENT, createdBy }, sink);
  for (const { tenant, service, batches } of datasets) {
    arena.reset();
    const parts = batches.map((batch) => decodeProfileColumns(batch));
    writer.addDataset(tenant, service, ProfileMerger.merge(parts, arena), arena);
  }
  writer.finish(id);
  return { bytes: sink.build() };
}
