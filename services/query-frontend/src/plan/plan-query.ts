import { ResourceExhaustedError } from "@hearth/errors";
import type { Stepwise } from "@hearth/runtime";

/** The metadata that the query planner needs for each block. */
export interface BlockToRead {
  readonly id: string;
  readonly shard: number;
  /** For each dataset that the query reads from this block, a key of its tenant and service. */
  readonly services: readonly string[];
  /** The block's time range in Unix milliseconds. Both ends are inclusive. */
  readonly minTimeMs: number;
  readonly maxTimeMs: number;
  /** The number of bytes that the query needs from the block, according to the block's metadata. */
  readonly readBytes: number;
}

/** The limits of a plan, which divides a query into leaves: the shares of single backends. */
export interface PlanBounds {
  /**
   * The target number of bytes for each leaf to read, which must be at least 1. A leaf can exceed
   * the target if many blocks overlap in time, or if the plan would otherwise have more than
   * `maxLeaves` leaves.
   */
  readonly leafBytes: number;
  /**
   * The fixed cost of opening a block, expressed as the number of bytes that we could read in the
   * same amount of time. We add this cost to each block's size so that a leaf does not get too many
   * tiny blocks.
   */
  readonly blockCostBytes: number;
  /** The maximum number of leaves in a plan. It must be at least 1. */
  readonly maxLeaves: number;
  /** A query that would read more bytes than this is rejected. 0 means no limit. */
  readonly maxReadBytes: number;
  /**
   * If set, a service is only divided by time, and only where both sides span at least this long.
   * A backend that infers intervals also reads the service's rows around its own, in all shards.
   */
  readonly minLeafMs?: number;
}

/** The blocks that one backend reads in one call. */
export interface QueryLeaf<B extends BlockToRead> {
  readonly blocks: readonly B[];
  /**
   * The leaf reads only rows in the time range `[fromMs, beforeMs)`. Both bounds are in Unix
   * milliseconds and may be infinite.
   */
  readonly fromMs: number;
  readonly beforeMs: number;
}

export interface QueryPlan<B extends BlockToRead> {
  /** The leaves of the plan. Together, they read every row of every block exactly once. */
  readonly leaves: readonly QueryLeaf<B>[];
  /** The total bytes to read. A block counts once, even if several leaves read it. */
  readonly readBytes: number;
}

/**
 * Divides a query's blocks among leaves, each of which is executed by one backend.
 *
 * If a profile was pushed twice, a backend has to read both in order to drop the duplicate.
 * They have the same timestamp and are normally in the same shard, so all rows with the same
 * shard and timestamp must go to the same leaf. Overlapping blocks in a shard are therefore either
 * kept in one leaf or divided by time. A block that crosses a dividing point is read by both
 * neighboring leaves, but each leaf uses only the rows in its own time range.
 *
 * Duplicates can also be in different shards, if placement changed between the two pushes. To cover
 * this case, shards that have a service in common are treated as a single shard, unless doing so
 * makes a leaf too large (see {@link MAX_LINKED_GROWTH}).
 *
 * Blocks from the same shard are kept together where possible, because they have symbols in common.
 *
 * @returns the plan, which doesn't depend on the order of `blocks`.
 * @throws {ResourceExhaustedError} if the query would read more than `maxReadBytes`.
 */
export function* planQuery<B extends BlockToRead>(
  blocks: readonly B[],
  bounds: PlanBounds,
): Stepwise<QueryPlan<B>> {
  const readBytes = readBytesOf(blocks, bounds);
  const groups: B[][] = [];
  for (const linked of yield* linkedShards(yield* byShard(blocks))) {
    for (const group of overlapping(yield* mergedByStart(linked), bounds.minLeafMs)) groups.push(group);
    yield;
  }
  return { readBytes, leaves: yield* pack(groups, bounds, divided) };
}

/**
 * Divides blocks among leaves without splitting any block by time, so each block is read by exactly
 * one leaf. Use this when duplicates from retried pushes cannot affect the result, as in label
 * queries.
 *
 * @throws {ResourceExhaustedError} if the query would read more than `maxReadBytes`.
 */
export function* planBlocks<B extends BlockToRead>(
  blocks: readonly B[],
  bounds: PlanBounds,
): Stepwise<QueryPlan<B>> {
  const readBytes = readBytesOf(blocks, bounds);
  const groups: B[][] = [];
  for (const ofShard of yield* byShard(blocks)) for (const block of ofShard) groups.push([block]);
  return { readBytes, leaves: yield* pack(groups, bounds) };
}

/** @throws {ResourceExhaustedError} if the sum exceeds `maxReadBytes`. */
export function readBytesOf(blocks: readonly BlockToRead[], { maxReadBytes }: PlanBounds): number {
  const readBytes = blocks.reduce((sum, block) => sum + block.readBytes, 0);
  if (maxReadBytes > 0 && readBytes > maxReadBytes) {
    throw new ResourceExhaustedError(
      `the query would read too much: read_bytes=${readBytes} limit_bytes=${maxReadBytes} ` +
        "(-query-frontend.max-read-bytes-per-query); shorten its time range or match fewer series",
    );
  }
  return readBytes;
}

/** Groups blocks by shard, in ascending order. Each shard's blocks are sorted by start time. */
function* byShard<B extends BlockToRead>(blocks: readonly B[]): Stepwise<B[][]> {
  const shards = [...Map.groupBy(blocks, ({ shard }) => shard)].sort(([a], [b]) => a - b);
  for (const [, ofShard] of shards) {
    ofShard.sort((a, b) => a.minTimeMs - b.minTimeMs || (a.id < b.id ? -1 : 1));
    yield;
  }
  return shards.map(([, ofShard]) => ofShard);
}

/** Merges lists that are sorted by start time. Blocks that start together keep their order. */
function* mergedByStart<B extends BlockToRead>(lists: readonly B[][]): Stepwise<B[]> {
  if (lists.length <= 1) return lists[0] ?? [];
  const first = yield* mergedByStart(lists.slice(0, lists.length >> 1));
  const second = yield* mergedByStart(lists.slice(lists.length >> 1));
  yield;
  // The sort is stable, and takes linear time for two sorted runs.
  return first.concat(second).sort((a, b) => a.minTimeMs - b.minTimeMs);
}

/**
 * Groups blocks whose time ranges overlap, either directly or through a chain of other blocks. The
 * input must be sorted by `minTimeMs`. A group that would span less than `minMs` joins its
 * neighbor.
 */
function overlapping<B extends BlockToRead>(blocks: readonly B[], minMs = 0): B[][] {
  const groups: B[][] = [];
  let endMs = -Infinity;
  for (const block of blocks) {
    const group = groups.at(-1);
    if (group && (block.minTimeMs <= endMs || !leavesEnough(group[0]!.minTimeMs, block, blocks, minMs)))
      group.push(block);
    else groups.push([block]);
    endMs = Math.max(endMs, block.maxTimeMs);
  }
  return groups;
}

/** Tells whether a cut before `block` is at least `minMs` away from `fromMs` and from the end. */
function leavesEnough(fromMs: number, block: BlockToRead, all: readonly BlockToRead[], minMs = 0): boolean {
  return minMs === 0 || Math.min(block.minTimeMs - fromMs, all.at(-1)!.maxTimeMs - block.minTimeMs) >= minMs;
}

function uncut<B extends BlockToRead>(blocks: readonly B[]): QueryLeaf<B> {
  return { blocks, fromMs: -Infinity, beforeMs: Infinity };
}

type Size = Pick<PlanBounds, "leafBytes" | "blockCostBytes" | "minLeafMs">;

/**
 * The factor by which a leaf may exceed its target size in order to keep linked shards together.
 * Shards are linked if they hold data for the same service. If a leaf would be even larger, the
 * service has too much data for one thread to read, so we plan each shard separately.
 */
const MAX_LINKED_GROWTH = 4;

/** Splits a group of overlapping blocks that exceeds the target leaf size. */
function* divided<B extends BlockToRead>(group: readonly B[], size: Size): Stepwise<QueryLeaf<B>[]> {
  const byTime = yield* cutTime(group, size);
  const fits = byTime.every(({ blocks }) => costOf(blocks, size) <= MAX_LINKED_GROWTH * size.leafBytes);
  if (fits || size.minLeafMs || group.every(({ shard }) => shard === group[0]?.shard)) return byTime;
  const pieces: QueryLeaf<B>[] = [];
  for (const ofShard of yield* byShard(group)) yield* addPieces(pieces, overlapping(ofShard), size, divided);
  return pieces;
}

/**
 * Planning yields after this many pieces. Most are single blocks, which take less time to handle
 * than a `yield` for each would.
 */
const PIECES_PER_STEP = 256;

type Divide = typeof divided;

/** Adds each group to `pieces`, or its pieces if it is too large and can be divided. */
function* addPieces<B extends BlockToRead>(
  pieces: QueryLeaf<B>[],
  groups: readonly (readonly B[])[],
  size: Size,
  divide: Divide | undefined,
): Stepwise<void> {
  for (const group of groups) {
    if (!divide || costOf(group, size) <= size.leafBytes) pieces.push(uncut(group));
    else for (const part of yield* divide(group, size)) pieces.push(part);
    if (pieces.length % PIECES_PER_STEP === 0 || group.length > 1) yield;
  }
}

/**
 * After a failed attempt to split a leaf, we let the leaf grow by this fraction before trying
 * again. Trying again after every block would make planning too slow.
 */
const GROWTH_BETWEEN_TRIES = 1 / 16;

/**
 * Splits a group of blocks into consecutive time ranges, starting a new leaf whenever the current
 * leaf is full. Blocks that cross a split point are read twice, so we postpone a split if such
 * blocks make up more than half of the leaf. As a result, a plan reads at most about twice the
 * total size of its blocks.
 *
 * @param group - overlapping blocks, sorted by `minTimeMs`.
 */
function* cutTime<B extends BlockToRead>(group: readonly B[], size: Size): Stepwise<QueryLeaf<B>[]> {
  const pieces: QueryLeaf<B>[] = [];
  let blocks: B[] = [];
  let costBytes = 0;
  let fromMs = -Infinity;
  let nextSplitBytes = size.leafBytes;
  for (const block of group) {
    const beforeMs = block.minTimeMs;
    const blockBytes = block.readBytes + size.blockCostBytes;
    // Split only if this block starts later than the previous block. Otherwise, the previous block
    // would end up in a leaf whose time range contains none of its rows.
    const maySplit =
      beforeMs > (blocks.at(-1)?.minTimeMs ?? beforeMs) &&
      leavesEnough(Math.max(fromMs, group[0]!.minTimeMs), block, group, size.minLeafMs);
    if (maySplit && costBytes + blockBytes > nextSplitBytes) {
      yield;
      const across = blocks.filter(({ maxTimeMs }) => maxTimeMs >= beforeMs);
      const acrossBytes = costOf(across, size);
      if (acrossBytes <= Math.max(size.leafBytes, costBytes) / 2) {
        pieces.push({ blocks, fromMs, beforeMs });
        blocks = across;
        costBytes = acrossBytes;
        fromMs = beforeMs;
        nextSplitBytes = size.leafBytes;
      } else {
        nextSplitBytes = costBytes * (1 + GROWTH_BETWEEN_TRIES);
      }
    }
    blocks.push(block);
    costBytes += blockBytes;
  }
  pieces.push({ blocks, fromMs, beforeMs: Infinity });
  return pieces;
}

function costOf(blocks: readonly BlockToRead[], { blockCostBytes }: Size): number {
  return blocks.reduce((sum, block) => sum + block.readBytes + blockCostBytes, 0);
}

/** Packs groups into leaves, and doubles the target size until there are at most `maxLeaves`. */
function* pack<B extends BlockToRead>(
  groups: readonly (readonly B[])[],
  bounds: PlanBounds,
  divide?: Divide,
): Stepwise<QueryLeaf<B>[]> {
  for (let size = bounds; ; size = { ...size, leafBytes: size.leafBytes * 2 }) {
    const pieces: QueryLeaf<B>[] = [];
    yield* addPieces(pieces, groups, size, divide);
    const leaves = packInto(pieces, size);
    if (leaves.length <= bounds.maxLeaves) return leaves;
    yield;
  }
}

/**
 * Packs consecutive groups of blocks (`pieces`) into leaves, up to the target leaf size. Groups can
 * share a leaf only if they have the same time range.
 */
function packInto<B extends BlockToRead>(pieces: readonly QueryLeaf<B>[], size: Size): QueryLeaf<B>[] {
  const leaves: { blocks: B[]; fromMs: number; beforeMs: number }[] = [];
  let freeBytes = 0;
  for (const { blocks, fromMs, beforeMs } of pieces) {
    const pieceBytes = costOf(blocks, size);
    const leaf = leaves.at(-1);
    const isSame = leaf?.fromMs === fromMs && leaf.beforeMs === beforeMs;
    if (leaf && isSame && pieceBytes <= freeBytes) for (const block of blocks) leaf.blocks.push(block);
    else {
      leaves.push({ blocks: [...blocks], fromMs, beforeMs });
      freeBytes = size.leafBytes;
    }
    freeBytes -= pieceBytes;
  }
  return leaves;
}

/**
 * Groups together shards that hold data for the same service. The grouping is transitive, so two
 * shards are also linked if each shares a service with a third shard.
 *
 * @param shards - one list of blocks per shard.
 * @returns the groups of linked shards, preserving the input order.
 */
function* linkedShards<B extends { readonly services: readonly string[] }>(
  shards: readonly B[][],
): Stepwise<B[][][]> {
  if (shards.length < 2) return shards.map((shard) => [shard]);
  // A disjoint-set forest over the indexes of the shards.
  const parents = shards.map((_, index) => index);
  const rootOf = (index: number): number => {
    let at = index;
    while (parents[at] !== at) at = parents[at] = parents[parents[at]!]!;
    return at;
  };
  const firstShards = new Map<string, number>();
  for (const [index, blocks] of shards.entries()) {
    for (const { services } of blocks) {
      for (const service of services) {
        const first = firstShards.get(service);
        if (first === undefined) firstShards.set(service, index);
        else parents[rootOf(index)] = rootOf(first);
      }
      yield;
    }
  }
  return [...Map.groupBy(shards, (_, index) => rootOf(index)).values()];
}
