import { type BlockMeta, type SourceFault, SEGMENT } from "@hearth/block";

import { type CompactionJob, failure, type JobClaim, type ObjectRemovalJob } from "../../src/jobs/job.ts";

/** Builds block metadata for a test. By default, the block has no datasets. */
export function blockMeta(sketch: Partial<BlockMeta> & { readonly id: string }): BlockMeta {
  return {
    formatVersion: 6,
    tenant: (sketch.kind ?? SEGMENT).type === "segment" ? "" : "acme",
    shard: 1,
    kind: SEGMENT,
    minTimeMs: 0,
    maxTimeMs: 0,
    createdBy: "",
    sizeBytes: 100,
    datasets: [],
    ...sketch,
  };
}

export function compaction(claim: JobClaim, sketch: Partial<CompactionJob> = {}): CompactionJob {
  const deletions = { list: [], upTo: 0, isRewrite: false };
  return {
    type: "compaction",
    claim,
    shard: 1,
    kind: SEGMENT,
    sources: [blockMeta({ id: "A" })],
    deletions,
    maxFormatVersion: 6,
    ...sketch,
  };
}

export function objectRemoval(claim: JobClaim): ObjectRemovalJob {
  return { type: "object removal", claim, objects: [], replacements: [] };
}

export function failed(reason: string, faults: readonly SourceFault[] = []) {
  return failure("bad_input", reason, faults);
}
