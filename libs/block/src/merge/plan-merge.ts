import { InvalidArgumentError } from "@hearth/errors";
import { isUlid } from "@hearth/runtime";
import { DAY_MS, HOUR_MS } from "@hearth/runtime/time-units";
import type { BlockMeta, DatasetMeta } from "../block-meta.ts";
import { splitAtGaps } from "../split-at-gaps.ts";
import { compareKinds, isPastDayKind, nextKind, outputKindOf, type BlockKind } from "../block-kind.ts";

/**
 * Describes the blocks that a merge will produce and the source datasets that go into them. The
 * plan does not depend on the order of the source blocks.
 */
export interface MergePlan {
  /** The IDs of the source blocks, sorted. */
  readonly sources: readonly string[];
  readonly shard: number;
  /** The kind of the output blocks. */
  readonly kind: BlockKind;
  /** The daily or downsampled kind to merge into. Ordinary merges and rewrites have none. */
  readonly targetKind: BlockKind | undefined;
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
 * @param blocks - the source blocks, which must be distinct and have the same shard and kind.
 * @param isRewrite - whether to rewrite a single block without changing its kind. The block must
 *   not be a segment.
 * @param targetKind - the daily or downsampled kind to merge into. The blocks must then have an
 *   earlier kind, and belong to one tenant. By default, they are merged into the next level.
 * @throws {InvalidArgumentError} if the blocks do not meet these requirements.
 */
export function planMerge(
  blocks: readonly BlockMeta[],
  isRewrite = false,
  targetKind?: BlockKind,
): MergePlan {
  const sorted = blocks.toSorted((a, b) => compare(a.id, b.id));
  checkBlocks(sorted);
  const { shard, kind } = sorted[0]!;
  if (isRewrite) checkRewrite(sorted, targetKind);
  else checkTarget(sorted, targetKind);
  const sourceDatasets = sorted.flatMap(({ id, datasets }) =>
    datasets.filter(({ rowCount }) => rowCount > 0).map((dataset) => ({ block: id, dataset })),
  );
  // The merge of a past day (which has a `targetKind`) splits a service's datasets only at gaps of
  // a whole day. A program that runs every few hours then stores its symbols only once.
  const periodMs = targetKind ? DAY_MS : HOUR_MS;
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
  return {
    sources,
    shard,
    kind: outputKindOf(kind, { targetKind, isRewrite }),
    targetKind,
    isRewrite,
    outputs,
  };
}

function checkRewrite(sorted: readonly BlockMeta[], target: BlockKind | undefined): void {
  const { kind } = sorted[0]!;
  if (sorted.length > 1 || kind.type === "segment" || target) {
    throw new InvalidArgumentError(
      `merge: cannot rewrite these blocks: blocks=${sorted.length} ${levelsText(kind, target)}`,
    );
  }
}

/** An ordinary merge must not produce a daily or downsampled block: that has to be requested. */
function checkTarget(sorted: readonly BlockMeta[], target: BlockKind | undefined): void {
  const { kind, tenant } = sorted[0]!;
  const isValid = target
    ? isPastDayKind(target) && kind.type !== "segment" && compareKinds(kind, target) < 0
    : !isPastDayKind(nextKind(kind));
  if (!isValid) throw new InvalidArgumentError(`merge: invalid output level: ${levelsText(kind, target)}`);
  const other = sorted.find((block) => block.tenant !== tenant);
  if (other && target)
    throw new InvalidArgumentError(
      `merge: blocks of different tenants: block=${other.id} tenant=${other.tenant}`,
    );
}

function levelsText(kind: BlockKind, target: BlockKind | undefined): string {
  return `level=${kind.storedLevel} output_level=${target?.storedLevel ?? 0}`;
}

function checkBlocks(sorted: readonly BlockMeta[]): void {
  const first = sorted[0];
  if (!first) throw new InvalidArgumentError("merge: no blocks to merge");
  for (const [index, { id, shard, kind }] of sorted.entries()) {
    if (!isUlid(id)) throw new InvalidArgumentError(`merge: invalid block id: block=${id}`);
    if (id === sorted[index - 1]?.id) throw new InvalidArgumentError(`merge: duplicate block: block=${id}`);
    if (shard !== first.shard || compareKinds(kind, first.kind) !== 0) {
      throw new InvalidArgumentError(
        `merge: blocks of different shards or levels: block=${id} shard=${shard} level=${kind.storedLevel}`,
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
