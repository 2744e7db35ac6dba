import { Arena, type Memory } from "@hearth/columns";
import { InvalidArgumentError } from "@hearth/errors";
import { compareLabels } from "@hearth/labels";
import { decodeProfileColumns, type ProfileColumns, ProfileMerger } from "@hearth/profile";
import { atOnce, type Stepwise } from "@hearth/runtime";
import { HOUR_MS } from "@hearth/runtime/time-units";
import type { BlockMeta } from "./block-meta.ts";
import { packBlockMeta } from "./codec/packed-meta.ts";
import { BlockWriter } from "./block-writer.ts";
import { decodeTrailer, TRAILER_SIZE_BYTES } from "./codec/trailer.ts";
import { BLOCK_FORMATS } from "./format-versions.ts";
import { indexedLabelSets, segmentNamesProblem } from "./indexed-labels.ts";
import { MemoryPartSink } from "./byte-sink.ts";
import { splitAtGaps } from "./split-at-gaps.ts";
import { SEGMENT } from "./block-kind.ts";

/**
 * With more batches of one service than this, merging them at once takes less CPU time in all than
 * storing them unmerged and merging them later. The result is also less than half as large, and
 * over twice as fast to read. See `npm run bench -- segments`.
 */
const MAX_UNMERGED_BATCHES = 15;

/** The profiles that were pushed for one tenant and service since the last flush. */
export interface SegmentDataset {
  readonly tenant: string;
  readonly service: string;
  /** Profile columns, encoded by `@hearth/profile`. */
  readonly batches: readonly Uint8Array[];
}

export interface SegmentInput extends Pick<BlockMeta, "id" | "shard" | "createdBy"> {
  readonly datasets: readonly SegmentDataset[];
  /** The newest version of the format that the segment may have. By default, any. */
  readonly maxFormatVersion?: number;
}

export interface BuiltSegment {
  /** The encoded segment, or an empty array if none of the datasets could be built. */
  readonly bytes: Uint8Array<ArrayBuffer>;
  /** The encoded metadata. */
  readonly meta: Uint8Array;
  /** The same metadata in the form that the metastore registers. */
  readonly packedMeta: Uint8Array;
  /** The datasets that were left out of the segment, each with the reason. */
  readonly failures: readonly { readonly dataset: number; readonly message: string }[];
}

/**
 * Builds a segment: encodes batches of profiles as a level-0 block. Most datasets are stored
 * unmerged, which leaves it to compaction to merge their symbols and drop duplicates from retried
 * pushes.
 *
 * A dataset is skipped if it cannot be decoded, or if the metastore would reject its service name
 * or labels. Skipped datasets are reported in `failures`.
 *
 * @param arena - scratch memory. The arena is reset before each dataset, so it must not be in use
 *   elsewhere. The result holds no references into the arena.
 */
export function buildSegment(input: SegmentInput, arena: Arena = new Arena()): BuiltSegment {
  return atOnce(buildSegmentInSteps(input, arena));
}

/** Like {@link buildSegment}, with one step for each dataset. */
export function* buildSegmentInSteps(input: SegmentInput, arena: Arena): Stepwise<BuiltSegment> {
  const { id, shard, createdBy, maxFormatVersion = BLOCK_FORMATS.newest } = input;
  const sink = new MemoryPartSink();
  const writer = new BlockWriter({ tenant: "", shard, kind: SEGMENT, createdBy }, sink, { maxFormatVersion });
  const failures: { dataset: number; message: string }[] = [];
  for (const [index, dataset] of input.datasets.entries()) {
    try {
      arena.reset();
      addService(writer, dataset, input.datasets.length, arena);
    } catch (error) {
      failures.push({ dataset: index, message: error instanceof Error ? error.message : String(error) });
    }
    yield;
  }
  if (writer.datasets.length === 0)
    return { bytes: new Uint8Array(0), meta: new Uint8Array(0), packedMeta: new Uint8Array(0), failures };
  const meta = writer.finish(id);
  const bytes = sink.build();
  const { metaOffset } = decodeTrailer(bytes.subarray(-TRAILER_SIZE_BYTES));
  const encodedMeta = bytes.slice(metaOffset, -TRAILER_SIZE_BYTES);
  return { bytes, meta: encodedMeta, packedMeta: packBlockMeta(meta), failures };
}

function addService(
  writer: BlockWriter,
  { tenant, service, batches: encodedBatches }: SegmentDataset,
  serviceCount: number,
  memory: Memory,
): void {
  const batches = encodedBatches
    .map((encoded) => ({ encoded, columns: decodeProfileColumns(encoded) }))
    .filter(({ columns }) => columns.rows.count > 0);
  if (batches.length === 0) return;
  const parts = batches.map(({ columns }) => columns);
  // The metastore keeps each dataset's list of label sets (about one set per profile type) in
  // memory, and datasets with equal lists share one copy. We sort the list because [cpu, memory]
  // and [memory, cpu] would count as different, and profiles arrive in any order.
  const labelSets = indexedLabelSets({ series: parts.flatMap(({ series }) => series) }).sort(compareLabels);
  const problem = segmentNamesProblem({ service, labelSets });
  if (problem !== undefined) throw new InvalidArgumentError(problem);
  const hours = new Set<number>();
  for (const { rows } of parts) for (const timeMs of rows.timeMs) hours.add(timeMs - (timeMs % HOUR_MS));
  const groups = splitAtGaps([...hours], (ms) => ({ minTimeMs: ms, maxTimeMs: ms }), {
    periodMs: HOUR_MS,
    serviceCount,
  });
  if (groups.length === 1 && batches.length <= MAX_UNMERGED_BATCHES)
    return writer.addUnmerged({ tenant, service, labelSets }, batches, memory);
  for (const columns of groups.map((own) => mergeHours(parts, new Set(own), memory)))
    writer.addDataset(tenant, service, columns, memory);
}

/** Merges the rows of some hours. One batch can span hours if its hosts' clocks differ. */
function mergeHours(
  parts: readonly ProfileColumns[],
  hours: ReadonlySet<number>,
  memory: Memory,
): ProfileColumns {
  const merger = new ProfileMerger(memory);
  for (const part of parts) {
    const isExcluded = Uint8Array.from(part.rows.timeMs, (ms) => Number(!hours.has(ms - (ms % HOUR_MS))));
    const count = isExcluded.reduce((sum, flag) => sum + flag, 0);
    if (count < part.rows.count) merger.add(part, { isExcluded, count });
  }
  return merger.build();
}
