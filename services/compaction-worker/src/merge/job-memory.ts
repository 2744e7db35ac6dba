import { MergeMemory } from "@hearth/block";
import type { MemoryNeed } from "@hearth/worker-pool";
import type { CompactionJob } from "../jobs/job.ts";

/**
 * `MergeMemory` assumes that a merge fills its buffers. Small sources fill only `minBytes`, plus a
 * multiple of their stored size: 1 MiB of segments fills about 10 + 12 = 22 MiB.
 */
const BUFFERS = { minBytes: 10 * 2 ** 20, perSegmentByte: 12, perBlockByte: 40 };
const SERIES_BYTES = 2_400;

/** Predicts a job's memory. The metastore has sized the job to fit `jobMemoryBytes` if it can. */
export function predictJobMemory({ sources }: CompactionJob, jobMemoryBytes: number): MemoryNeed {
  const bound = sources.reduce((memory, source) => memory.add(source), new MergeMemory());
  const filledBytes = sources.reduce(
    (sum, { kind, sizeBytes }) =>
      sum + sizeBytes * (kind.type === "segment" ? BUFFERS.perSegmentByte : BUFFERS.perBlockByte),
    BUFFERS.minBytes,
  );
  const unusedBytes = Math.max(0, new MergeMemory().bytes - filledBytes);
  // `MergeMemory` assumes that segments repeat each other's series. The series within one
  // dataset are all distinct, so we add memory for the dataset with the most.
  const seriesCount = sources
    .flatMap(({ kind, datasets }) => (kind.type === "segment" ? datasets : []))
    .reduce((most, each) => Math.max(most, each.seriesCount), 0);
  const bytes = Math.min(bound.bytes - unusedBytes + SERIES_BYTES * seriesCount, jobMemoryBytes || Infinity);
  // Unlike a query, a job has no filter that could make it much smaller than predicted. So it needs
  // half of its prediction to start, instead of the usual third.
  return {
    kind: "compaction",
    bytes,
    minBytes: bytes / 2,
  };
}
