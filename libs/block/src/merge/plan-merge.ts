import { InvalidArgumentError } from "@hearth/errors";
import { isUlid } from "@hearth/runtime";
import { DAY_MS, HOUR_MS } from "@hearth/runtime/time-units";
import type { BlockMeta, DatasetMeta } from "../block-meta.ts";
import { splitAtGaps } from "../split-at-gaps.ts";
import { type Tier, tierOfLevel } from "../tiers.ts";

/**
 * Describes the blocks that a merge will produce and the source datasets that go into them. The
 * plan does not depend on the order of the source blocks.
 */
export interface MergePlan {
  /** The IDs of the source blocks, sorted. */
  readonly sources: readonly string[];
  readonly shard: number;
  /**
   * The level of the output blocks, which is normally one above the level of the sources. A rewrite
   * keeps the source's level, and a merge into a tier uses the level of {@link tier}.
   */
  readonly level: number;
  /** The tier (a level for past days) to merge into. Ordinary merges and rewrites have none. */
  readonly tier?: Tier;
  readonly isRewrite: boolean;
  /** The blocks to produce, one per tenant, sorted by tenant. */
  readonly outputs: readonly PlannedOutput[];
}

export interface PlannedOutput {
  readonly tenant: string;
  /** The datasets that the output block will contain, sorted by service and time. */
  readonly datasets: readonly PlannedDataset[];
}

/** An output dataset, which will hold the profiles for one tenant and service. */
export interface PlannedDataset {
  readonly service: string;
  /** The source datasets that are merged into this dataset, sorted by block ID. */
  readonly sourceDatasets: readonly SourceDataset[];
}

export interface SourceDataset {
  /** The ID of the source block that contains the dataset. */
  readonly block: string;
  readonly dataset: DatasetMeta;
}

/**
 * Plans a merge by grouping the source datasets by tenant and service. Empty datasets are skipped.
 *
 * @param blocks - the source blocks, which must be distinct and have the same shard and level.
 * @param isRewrite - whether to rewrite a single block without changing its level. The block must
 *   be at level 1 or higher.
 * @param outputLevel - the level of the tier to merge into, or 0 to merge into the next level. To
 *   merge into a tier, the blocks must be below the tier's level and belong to one tenant.
 * @throws {InvalidArgumentError} if the blocks do not meet these requirements.
 */
export function planMerge(blocks: readonly BlockMeta[], isRewrite = false, outputLevel = 0): MergePlan {
  const sorted = blocks.toSorted((a, b) => compare(a.id, b.id));
  checkBlocks(sorted);
  const { shard, level } = sorted[0]!;
  if (isRewrite) checkRewrite(sorted, outputLevel);
  else checkLevels(sorted, outputLevel);
  const sourceDatasets = sorted.flatMap(({ id, datasets }) =>
    datasets.filter(({ profileCount }) => profileCount > 0).map((dataset) => ({ block: id, dataset })),
  );
  const tier = tierOfLevel(outputLevel);
  // A tier splits a service's datasets only at gaps of a whole day. A program that runs every few
  // hours then stores its symbols only once.
  const periodMs = tier ? DAY_MS : HOUR_MS;
  const outputs = grouped(sourceDatasets, ({ dataset }) => dataset.tenant).map(([tenant, ofTenant]) => {
    const services = grouped(ofTenant, ({ dataset }) => dataset.service);
    const options = { periodMs, serviceCount: services.length };
    const datasets = services.flatMap(([service, ofService]) =>
      splitAtGaps(ofService, ({ dataset }) => dataset, options).map((own) => ({
        service,
        sourceDatasets: own,
      })),
    );
    return { tenant, datasets };
  });
  const sources = sorted.map(({ id }) => id);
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
 * Checks that the blocks can be merged into the requested level. Merging into a tier must be
 * requested explicitly with `outputLevel`. An ordinary merge (`outputLevel` 0) is therefore
 * rejected if its output would reach a tier's level.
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
