import { create } from "@bufbuild/protobuf";
import type { SampleSelector } from "@hearth/analysis/selections";
import { blockMetaToWire, readPackedBlocks } from "@hearth/block";
import { deletionsOfBlock } from "@hearth/block/deletions";
import { type BlockMeta, type Dataset, SectionKind } from "@hearth/proto/hearth/block/v1";
import {
  BlockDeletionsSchema,
  type BlockDeletions,
  type DataDeletion,
  type QueryMetadataResponse,
} from "@hearth/proto/hearth/metastore/v1";
import type { InvokeRequest } from "@hearth/proto/hearth/query/v1";
import type { Stepwise } from "@hearth/runtime";
import type { BlockToRead } from "./plan-query.ts";

/** A block's metadata, together with the derived information that the query planner needs. */
export interface PlannedBlock extends BlockToRead {
  readonly meta: BlockMeta;
  /**
   * A key that identifies the block, its selected datasets and the deletions that apply to it. The
   * same key always refers to the same data, so it is safe to use for caching.
   */
  readonly datasetsKey: string;
  /** The deletions that apply to the block. Queries skip any row that a deletion covers. */
  readonly deletions: readonly DataDeletion[];
}

const NO_DELETIONS: readonly DataDeletion[] = [];

/** Sections read by each kind of query. */
export const LABEL_SECTIONS: readonly SectionKind[] = [SectionKind.SERIES, SectionKind.ROWS];
export const TIME_SERIES_SECTIONS: readonly SectionKind[] = [...LABEL_SECTIONS, SectionKind.PROFILES];
export const SAMPLE_SECTIONS: readonly SectionKind[] = [
  ...TIME_SERIES_SECTIONS,
  SectionKind.NAMES,
  SectionKind.SYMBOLS,
  SectionKind.SAMPLES,
  SectionKind.BATCHES,
];

/** Returns the sections that a query reads to sum the selected samples of each profile. */
export function sectionsFor(selector: Partial<SampleSelector> = {}): readonly SectionKind[] {
  const { withFunctions, withoutFunctions, spanIds, traceIds } = selector;
  const filtersSamples = [withFunctions, withoutFunctions, spanIds, traceIds].some((list) => list?.length);
  return filtersSamples ? SAMPLE_SECTIONS : TIME_SERIES_SECTIONS;
}

/**
 * Memoizes {@link plannedBlock}, keyed first by section list and then by metadata object. The cache
 * helps when the metastore runs in the same process, because the metastore then returns the same
 * objects for every query.
 */
const planned = new WeakMap<readonly SectionKind[], WeakMap<BlockMeta, PlannedBlock>>();

/**
 * Converts block metadata to the form that the query planner uses.
 *
 * @param sections - the sections that the query reads. Pass one of the `*_SECTIONS` constants,
 *   because results are cached by array identity.
 */
export function plannedBlock(meta: BlockMeta, sections: readonly SectionKind[]): PlannedBlock {
  let blocks = planned.get(sections);
  if (!blocks) planned.set(sections, (blocks = new WeakMap()));
  let block = blocks.get(meta);
  if (!block) blocks.set(meta, (block = planBlock(meta, sections)));
  return block;
}

/** Converts a metastore response to planned blocks, each with the deletions that apply to it. */
export function* plannedBlocks(
  response: QueryMetadataResponse,
  sections: readonly SectionKind[],
): Stepwise<PlannedBlock[]> {
  const touching = deletionsOfBlock(response.blockDeletions, response.deletions);
  const blocks: PlannedBlock[] = [];
  const add = (block: PlannedBlock): void => {
    blocks.push(withDeletions(block, touching.get(blocks.length)));
  };
  for (const meta of response.blocks) {
    add(plannedBlock(meta, sections));
    yield;
  }
  for (const meta of readPackedBlocks(response.packedBlocks)) {
    add(planBlock(blockMetaToWire(meta), sections));
    yield;
  }
  return blocks;
}

/** Leaves out the datasets that have sums by minute, but none by endpoint. */
export function* withEndpoints(
  blocks: readonly PlannedBlock[],
  sections: readonly SectionKind[],
): Stepwise<PlannedBlock[]> {
  const kept: PlannedBlock[] = [];
  for (const { meta, deletions } of blocks) {
    const datasets = meta.datasets.filter(({ optionalSections }) => {
      const has = (wanted: SectionKind): boolean => optionalSections.some(({ kind }) => kind === wanted);
      return has(SectionKind.ENDPOINTS) || !has(SectionKind.MINUTES);
    });
    if (datasets.length > 0) kept.push(withDeletions(planBlock({ ...meta, datasets }, sections), deletions));
    yield;
  }
  return kept;
}

function withDeletions(block: PlannedBlock, deletions = NO_DELETIONS): PlannedBlock {
  if (deletions.length === 0) return block;
  return {
    ...block,
    deletions,
    datasetsKey: `${block.datasetsKey}!${deletions.map(({ number }) => number).join()}`,
  };
}

/**
 * Builds the deletion fields of a backend request for `blocks`. Each deletion is listed once, and
 * the blocks refer to it by index.
 */
export function leafDeletions(
  blocks: readonly PlannedBlock[],
): Partial<Pick<InvokeRequest, "deletions" | "blockDeletions">> {
  if (blocks.every(({ deletions }) => deletions.length === 0)) return {};
  const positions = new Map<DataDeletion, number>();
  const blockDeletions: BlockDeletions[] = [];
  for (const [block, { deletions }] of blocks.entries()) {
    if (deletions.length === 0) continue;
    for (const deletion of deletions) if (!positions.has(deletion)) positions.set(deletion, positions.size);
    const own = deletions.map((deletion) => positions.get(deletion)!);
    blockDeletions.push(create(BlockDeletionsSchema, { block, deletions: own }));
  }
  return { deletions: [...positions.keys()], blockDeletions };
}

function planBlock(meta: BlockMeta, sections: readonly SectionKind[]): PlannedBlock {
  return {
    meta,
    deletions: NO_DELETIONS,
    datasetsKey: `${meta.id}/${meta.datasets.map(({ offset }) => offset).join()}`,
    id: meta.id,
    shard: meta.shard,
    services: meta.datasets.map(
      ({ tenant, name }) => `${meta.stringTable[tenant]}/${meta.stringTable[name]}`,
    ),
    ...datasetTimes(meta),
    readBytes: meta.datasets.reduce((sum, dataset) => sum + sectionBytes(dataset, sections), 0),
  };
}

/**
 * Returns the time range covered by the datasets that matched the query. We don't use the block's
 * own range, because other datasets in a segment may contain much older profiles.
 */
function datasetTimes({ datasets }: BlockMeta): Pick<PlannedBlock, "minTimeMs" | "maxTimeMs"> {
  let minTimeMs = Infinity;
  let maxTimeMs = -Infinity;
  for (const dataset of datasets) {
    minTimeMs = Math.min(minTimeMs, Number(dataset.minTimeMs));
    maxTimeMs = Math.max(maxTimeMs, Number(dataset.maxTimeMs));
  }
  return { minTimeMs, maxTimeMs };
}

/** Returns how many bytes the given sections of a dataset occupy in object storage. */
export function sectionBytes(dataset: Dataset, sections: readonly SectionKind[]): number {
  let sum = 0;
  for (const { kind, sizeBytes } of dataset.sections) if (sections.includes(kind)) sum += Number(sizeBytes);
  return sum;
}

/** Returns the stack trace count of the largest dataset that any leaf (backend call) reads. */
export function mostStacksOf(leaves: readonly { readonly blocks: readonly PlannedBlock[] }[]): number {
  let most = 0;
  for (const { meta } of leaves.flatMap(({ blocks }) => blocks))
    for (const { stacktraceCount } of meta.datasets) most = Math.max(most, stacktraceCount);
  return most;
}
