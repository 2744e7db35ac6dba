import type { Labels } from "@hearth/labels";

/**
 * Metadata of a block. It is stored at the end of the block, and the index has a copy. See
 * `docs/block-format.md`.
 */
export interface BlockMeta {
  readonly formatVersion: number;
  /** ULID. Its time is the block's creation time. */
  readonly id: string;
  /** Empty for a segment, which belongs to no tenant. */
  readonly tenant: string;
  /** At least 1. */
  readonly shard: number;
  /** 0 for a segment. */
  readonly level: number;
  /** Times of the earliest and the latest profile, in Unix milliseconds, both inclusive. */
  readonly minTimeMs: number;
  readonly maxTimeMs: number;
  /** Host that wrote the block. */
  readonly createdBy: string;
  /** Size of the whole object. */
  readonly sizeBytes: number;
  readonly datasets: readonly DatasetMeta[];
  /** Segments have no origin. The index also omits it unless it needs it. */
  readonly origin?: BlockOrigin;
}

/** Describes the merge that produced a block of level 1 or above. */
export interface BlockOrigin {
  /** Ids of the source blocks, sorted. */
  readonly sources: readonly string[];
  /** Number of blocks that the merge produced: one for each tenant that has rows left. */
  readonly outputCount: number;
  /** Number of the last deletion whose rows the merge left out; absent if none was applied. */
  readonly deletionsApplied?: number;
  /** The block is a copy of its only source, without deleted rows, and at the same level. */
  readonly isRewrite?: true;
}

/** The profiles of one tenant and service in a block. */
export interface DatasetMeta {
  readonly tenant: string;
  readonly service: string;
  /** Times of the earliest and the latest profile, in Unix milliseconds, both inclusive. */
  readonly minTimeMs: number;
  readonly maxTimeMs: number;
  /** Position in the object. */
  readonly offset: number;
  readonly sizeBytes: number;
  /** {@link OPTIONAL_SECTIONS} come last. */
  readonly sections: readonly Section[];
  /**
   * Distinct label sets, one per profile type: `service_name`, `__profile_type__` and its parts.
   */
  readonly labelSets: readonly Labels[];
  readonly seriesCount: number;
  /** Number of rows: one per profile and sample type. */
  readonly profileCount: number;
  readonly sampleCount: number;
}

export type SectionKind = "series" | "profiles" | "names" | "tree" | "samples" | "symbols" | "rollup";
export type SectionCodec = "none" | "zstd";

/**
 * Sections that a dataset may lack, because their content can be derived from the other sections.
 */
export const OPTIONAL_SECTIONS: readonly SectionKind[] = ["rollup"];

export interface Section {
  readonly kind: SectionKind;
  /** Relative to the start of the object; a multiple of 8. */
  readonly offset: number;
  /** Stored size, without padding. */
  readonly sizeBytes: number;
  /** Size after decompression. */
  readonly rawSizeBytes: number;
  /** CRC-32 of the stored bytes. */
  readonly crc: number;
  readonly codec: SectionCodec;
}

/**
 * Series labels that the metadata includes, so that queries can be planned, and profile types
 * listed, without reading the block.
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
