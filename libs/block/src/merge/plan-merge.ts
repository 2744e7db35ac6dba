import { InvalidArgumentError } from "@hearth/errors";
import { isUlid } from "@hearth/runtime";
import type { BlockMeta, DatasetMeta } from "../block-meta.ts";
import { type Tier, tierOfLevel } from "../tiers.ts";

/** Plan of a merge. It does not depend on the order in which the blocks are given. */
export interface MergePlan {
  /** Sorted ids. */
  readonly sources: readonly string[];
  readonly shard: number;
  /**
   * Level of the outputs: the next level, the source's own level for a rewrite, or the level of
   * {@link tier}.
   */
  readonly level: number;
  /** Absent if the output level is not a tier. */
  readonly tier?: Tier;
  readonly isRewrite: boolean;
  /** Sorted by tenant. */
  readonly outputs: readonly PlannedOutput[];
}

export interface PlannedOutput {
  readonly tenant: string;
  /** Sorted by service. */
  readonly datasets: readonly PlannedDataset[];
}

/** The profiles of one tenant and service. */
export interface PlannedDataset {
  readonly service: string;
  /** Parts of the dataset, sorted by block id. */
  readonly parts: readonly PlannedPart[];
}

export interface PlannedPart {
  /** Block id. */
  readonly block: string;
  readonly dataset: DatasetMeta;
}

/**
 * Plans a merge. Datasets without rows are left out.
 *
 * @param blocks - distinct blocks of one shard and level.
 * @param isRewrite - rewrites a single block of level 1 or above at its own level.
 * @param outputLevel - level of a tier above the blocks' level; the blocks must belong to one
 * tenant. 0: the next level.
 * @throws {InvalidArgumentError} if the blocks cannot be merged like this.
 */
export function planMerge(blocks: readonly BlockMeta[], isRewrite = false, outputLevel = 0): MergePlan {
  const sorted = blocks.toSorted((a, b) => compare(a.id, b.id));
  checkBlocks(sorted);
  const { shard, level } = sorted[0]!;
  if (isRewrite) checkRewrite(sorted, outputLevel);
  else checkLevels(sorted, outputLevel);
  const parts = sorted.flatMap(({ id, datasets }) =>
    datasets.filter(({ profileCount }) => profileCount > 0).map((dataset) => ({ block: id, dataset })),
  );
  const outputs = grouped(parts, ({ dataset }) => dataset.tenant).map(([tenant, ofTenant]) => ({
    tenant,
    datasets: grouped(ofTenant, ({ dataset }) => dataset.service).map(([service, ofService]) => ({
      service,
      parts: ofService,
    })),
  }));
  const sources = sorted.map(({ id }) => id);
  const tier = tierOfLevel(outputLevel);
  const ownOrNext = isRewrite ? level : level + 1;
  return { sources, shard, level: tier?.level ?? ownOrNext, ...(tier && { tier }), isRewrite, outputs };
}

function checkRewrite(sorted: readonly BlockMeta[], outputLevel: number): void {
  const { level } = sorted[0]!;
  if (sorted.length > 1 || level === 0 || outputLevel !== 0) {
    throw new InvalidArgumentError(
      `merge: cannot rewrite these blocks: blocks=${sorted.length} level=${level} output_level=${outputLevel}`,
    );
  }
}

/**
 * A merge may produce a tier only if `outputLevel` asks for one, never just by going up a level.
 */
function checkLevels(sorted: readonly BlockMeta[], outputLevel: number): void {
  const { level, tenant } = sorted[0]!;
  const isTier = tierOfLevel(outputLevel || level + 1) !== undefined;
  const isFit = outputLevel === 0 ? !isTier : isTier && level > 0 && level < outputLevel;
  if (!isFit)
    throw new InvalidArgumentError(`merge: invalid output level: level=${level} output_level=${outputLevel}`);
  const other = sorted.find((block) => block.tenant !== tenant);
  if (other && outputLevel > 0)
    throw new InvalidArgumentError(
      `merge: blocks of different tenants: block=${other.id} tenant=${other.tenant}`,
    );
}

function checkBlocks(sorted: readonly BlockMeta[]): void {
  const first = sorted[0];
  if (!first) throw new InvalidArgumentError("merge: no blocks to merge");
  for (const [index, { id, shard, level }] of sorted.entries()) {
    if (!isUlid(id)) throw new InvalidArgumentError(`merge: invalid block id: block=${id}`);
    if (id === sorted[index - 1]?.id) throw new InvalidArgumentError(`merge: duplicate block: block=${id}`);
    if (shard !== first.shard || level !== first.level) {
      throw new InvalidArgumentError(
        `merge: blocks of different shards or levels: block=${id} shard=${shard} level=${level}`,
      );
    }
  }
}

/** Groups items by key. Groups are sorted by key, and items keep their order within a group. */
function grouped<T>(items: readonly T[], keyOf: (item: T) => string): [string, T[]][] {
  return [...Map.groupBy(items, keyOf)].sort(([a], [b]) => compare(a, b));
}

function compare(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
