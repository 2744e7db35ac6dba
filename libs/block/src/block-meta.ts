import type { Labels } from "@hearth/labels";
import type { BlockKind } from "./block-kind.ts";

/**
 * The metadata of a block. The metadata is stored at the end of the block itself, and the metastore
 * keeps a copy in its index. See `docs/internals/block-format.md`.
 *
 * This is not the generated message, which has indexes into a string table in place of names and
 * label sets, and a `bigint` for each offset that a reader computes with.
 */
export interface BlockMeta {
  /** The version of the block format in which this block was written. */
  readonly formatVersion: number;
  /** The block's ID, which is a ULID. The timestamp in the ULID is the block's creation time. */
  readonly id: string;
  /** The tenant that owns the block. Empty for segments, which hold data of many tenants. */
  readonly tenant: string;
  /** The shard that the block belongs to. Shards are numbered from 1. */
  readonly shard: number;
  readonly kind: BlockKind;
  /** Times of the earliest and the latest profile, in Unix milliseconds, both inclusive. */
  readonly minTimeMs: number;
  readonly maxTimeMs: number;
  /** Host that wrote the block. */
  readonly createdBy: string;
  /** Size of the whole object. */
  readonly sizeBytes: number;
  readonly datasets: readonly DatasetMeta[];
  /** The merge that produced this block. Absent for segments, and in the metastore's index. */
  readonly origin?: BlockOrigin;
  /** A rollup's object has the `digestOfPeriod` of the blocks from which it was built. */
  readonly sourceDigest?: number;
}

/** Describes the merge that produced a block. */
export interface BlockOrigin {
  /** The IDs of the source blocks, in sorted order. */
  readonly sources: readonly string[];
  /** The number of blocks that the merge produced: one per tenant that still had rows. */
  readonly outputCount: number;
  /** The sequence number of the latest deletion that the merge applied, if it applied any. */
  readonly deletionsApplied?: number;
  /**
   * Set if this block is a rewrite, meaning a copy of a single source block without its deleted
   * rows. A rewritten block has the kind of its source.
   */
  readonly isRewrite?: true;
  /** Compaction always writes it. Only blocks that a script has generated lack it. */
  readonly lineage?: Lineage;
}

/**
 * Says where a block's profiles came from, through any number of merges. Two blocks of a tenant
 * duplicate each other exactly if they share a segment, even after all blocks in between are gone.
 */
export interface Lineage {
  /** The segments from which the block has its tenant's profiles, as the text of a `SegmentSet`. */
  readonly segments: string;
  /** The time in the ID of the oldest such segment. None is newer than the block's own ID. */
  readonly oldestMs: number;
  /** The fencing token of the job that wrote the block. A later job has a higher one. */
  readonly token: number;
  /** Sums up which segments have profiles in which hours. See `content-digest.ts`. */
  readonly digest?: string;
}

/** The profiles of one tenant and service in a block. */
export interface DatasetMeta {
  readonly tenant: string;
  readonly service: string;
  /** Times of the earliest and the latest profile, in Unix milliseconds, both inclusive. */
  readonly minTimeMs: number;
  readonly maxTimeMs: number;
  /**
   * How long after `maxTimeMs` the intervals of its rates and of its gauges end at the latest. It is
   * at least `NEIGHBOR_MS` if an interval depends on other uploads, and absent if there is no such
   * row. A rollup has none, because it only serves hours that lie within a query's range.
   */
  readonly rateReachMs?: number;
  readonly gaugeReachMs?: number;
  /** The byte offset of the dataset from the start of the block. */
  readonly offset: number;
  readonly sizeBytes: number;
  /** The dataset's sections, with any {@link OPTIONAL_SECTIONS} listed last. */
  readonly sections: readonly Section[];
  /**
   * The dataset's distinct label sets, one per profile type. Each set contains `service_name`,
   * `__profile_type__`, and a label for each component of the profile type.
   */
  readonly labelSets: readonly Labels[];
  readonly seriesCount: number;
  /**
   * The number of rows in the dataset. A profile has one row for each of its sample types. In an
   * unmerged dataset (see {@link isUnmerged}), all counts are sums over its batches, so they
   * include duplicates from retried pushes.
   */
  readonly rowCount: number;
  readonly sampleCount: number;
  /** The number of stack traces in the symbols, including those that are only callers. */
  readonly stacktraceCount: number;
  /** The memory that all symbols except the stack traces take once they are decoded. */
  readonly symbolBytes: number;
}

export type SectionKind =
  | "series"
  | "profiles"
  | "names"
  | "samples"
  | "symbols"
  | "subsamples"
  | "retained"
  | "minutes"
  | "instances"
  | "endpoints"
  | "hours"
  | "ids"
  | "rows"
  | "batches";
export type SectionCodec = "none" | "zstd";

/** A dataset may lack these sections, whose content can be derived from the others. */
export const OPTIONAL_SECTIONS: readonly SectionKind[] = [
  "subsamples",
  "retained",
  "minutes",
  "instances",
  "endpoints",
  "hours",
  "ids",
];

/**
 * Returns whether a dataset stores its profiles in the batches in which they were pushed, each with
 * its own symbols. All other datasets have merged symbols, and one section for each kind of column.
 */
export function isUnmerged(dataset: DatasetMeta): boolean {
  return hasSection(dataset, "batches");
}

export function hasSection({ sections }: DatasetMeta, kind: SectionKind): boolean {
  return sections.some((section) => section.kind === kind);
}

export interface Section {
  readonly kind: SectionKind;
  /** The byte offset of the section from the start of the block. It is always a multiple of 8. */
  readonly offset: number;
  /** The size of the section as stored, excluding padding. */
  readonly sizeBytes: number;
  /** Size after decompression. */
  readonly rawSizeBytes: number;
  /** CRC-32 of the stored bytes. */
  readonly crc: number;
  readonly codec: SectionCodec;
}

/**
 * The series labels that are copied into a block's metadata, so that we can plan queries and list
 * profile types without reading the block itself.
 */
export const INDEXED_LABELS: readonly string[] = [
  "__name__",
  "__period_type__",
  "__period_unit__",
  "__profile_type__",
  "__type__",
  "__unit__",
  "service_name",
];

export const PROFILE_TYPE_LABEL = "__profile_type__";
