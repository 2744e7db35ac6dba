import { ResourceExhaustedError } from "@hearth/errors";

import { linkedShards } from "./linked-shards.ts";

/** The properties of a block that planning needs. */
export interface BlockToRead {
  readonly id: string;
  readonly shard: number;
  /** Identifies the tenant and service of each dataset that the query reads. */
  readonly services: readonly string[];
  /** Unix milliseconds; both ends are inclusive. */
  readonly minTimeMs: number;
  readonly maxTimeMs: number;
  /** Number of bytes that the query needs from the block, according to its metadata. */
  readonly readBytes: number;
}

export interface PlanBounds {
  /**
   * Target size of a leaf, at least 1. Leaves grow if too many blocks overlap in time, or if
   * `maxLeaves` is reached.
   */
  readonly leafBytes: number;
  /**
   * Cost of opening a block, as the number of bytes that could be read in that time. It limits the
   * number of tiny blocks in a leaf.
   */
  readonly blockCostBytes: number;
  /** At least 1. */
  readonly maxLeaves: number;
  /** Queries that read more are refused; 0 for no limit. */
  readonly maxReadBytes: number;
}

/** The blocks that one backend reads in one call. */
export interface QueryLeaf<B extends BlockToRead> {
  readonly blocks: readonly B[];
  /** Unix milliseconds, possibly infinite. Only rows in the range `[fromMs, beforeMs)` are read. */
  readonly fromMs: number;
  readonly beforeMs: number;
}

export interface QueryPlan<B extends BlockToRead> {
  /** Together, the leaves read every row of all blocks exactly once. */
  readonly leaves: readonly QueryLeaf<B>[];
  /** Size of all blocks, each counted once. */
  readonly readBytes: number;
}

/**
 * Divides blocks among leaves. If a profile was pushed twice, its copies have the same time and are
 * normally in one shard. Only a backend that reads both copies can count the profile
 * once, so all rows with the same shard and time must be in one leaf. Blocks of a shard that
 * overlap in time are therefore read together, or their time range is split. Both leaves next to a
 * split read the blocks that span it, but each uses only the rows in its own range.
 *
 * If placement changed between the two pushes, the copies are in different shards. Shards that
 * have a service in common are therefore treated as one, up to {@link MAX_LINKED_GROWTH}.
 *
 * Blocks of one shard stay together where possible, since they share symbols.
 *
 * @returns the same plan for the same blocks in any order.
 * @throws {ResourceExhaustedError} if the query would read more than `maxReadBytes`.
 */
export function planQuery<B extends BlockToRead>(blocks: readonly B[], bounds: PlanBounds): QueryPlan<B> {
  const groups = linkedShards([...byShard(blocks).values()]).flatMap((linked) =>
    overlapping(linked.sort((a, b) => a.minTimeMs - b.minTimeMs)),
  );
  return { readBytes: readBytesOf(blocks, bounds), leaves: pack(groups, bounds, divided) };
}

/**
 * Divides blocks among leaves, for queries whose result does not depend on repeated profiles, such
 * as those for labels. Each block is in exactly one leaf and is read completely.
 *
 * @throws {ResourceExhaustedError} if the query would read more than `maxReadBytes`.
 */
export function planBlocks<B extends BlockToRead>(blocks: readonly B[], bounds: PlanBounds): QueryPlan<B> {
  const groups = [...byShard(blocks).values()].flatMap((ofShard) => ofShard.map((block) => [block]));
  return { readBytes: readBytesOf(blocks, bounds), leaves: pack(groups, bounds, (group) => [uncut(group)]) };
}

function readBytesOf(blocks: readonly BlockToRead[], { maxReadBytes }: PlanBounds): number {
  const readBytes = blocks.reduce((sum, block) => sum + block.readBytes, 0);
  if (maxReadBytes > 0 && readBytes > maxReadBytes) {
    throw new ResourceExhaustedError(
      `the query would read too much: read_bytes=${readBytes} limit_bytes=${maxReadBytes} ` +
        "(-query-frontend.max-read-bytes-per-query); shorten its time range or match fewer series",
    );
  }
  return readBytes;
}

/** Groups blocks by shard, ascending. Blocks of a shard are sorted by time. */
function byShard<B extends BlockToRead>(blocks: readonly B[]): Map<number, B[]> {
  const shards = new Map<number, B[]>();
  for (const block of blocks.toSorted(planOrder)) {
    const ofShard = shards.get(block.shard);
    if (ofShard) ofShard.push(block);
    else shards.set(block.shard, [block]);
  }
  return shards;
}

function planOrder(a: BlockToRead, b: BlockToRead): number {
  return a.shard - b.shard || a.minTimeMs - b.minTimeMs || (a.id < b.id ? -1 : 1);
}

/**
 * Groups blocks whose times overlap, directly or through other blocks.
 *
 * @param blocks - sorted by `minTimeMs`.
 */
function overlapping<B extends BlockToRead>(blocks: readonly B[]): B[][] {
  const groups: B[][] = [];
  let endMs = -Infinity;
  for (const block of blocks) {
    const group = groups.at(-1);
    if (group && block.minTimeMs <= endMs) group.push(block);
    else groups.push([block]);
    endMs = Math.max(endMs, block.maxTimeMs);
  }
  return groups;
}

function uncut<B extends BlockToRead>(blocks: readonly B[]): QueryLeaf<B> {
  return { blocks, fromMs: -Infinity, beforeMs: Infinity };
}

interface Size {
  readonly leafBytes: number;
  readonly blockCostBytes: number;
}

/**
 * Factor by which a leaf may exceed its target size to keep several shards together. Beyond it,
 * they are read separately: one thread cannot read a service that keeps many writers busy.
 */
const MAX_LINKED_GROWTH = 4;

/** Splits a group of overlapping blocks if it exceeds the size of a leaf. */
function divided<B extends BlockToRead>(group: readonly B[], size: Size): QueryLeaf<B>[] {
  if (costOf(group, size) <= size.leafBytes) return [uncut(group)];
  const pieces = cutTime(group, size);
  const fits = pieces.every(({ blocks }) => costOf(blocks, size) <= MAX_LINKED_GROWTH * size.leafBytes);
  if (fits || group.every(({ shard }) => shard === group[0]?.shard)) return pieces;
  return [...byShard(group).values()]
    .flatMap((ofShard) => overlapping(ofShard))
    .flatMap((part) => divided(part, size));
}

/**
 * Minimum relative growth of a piece between two attempts to split it. Trying at every block would
 * take too long.
 */
const GROWTH_BETWEEN_TRIES = 1 / 16;

/**
 * Splits the time range where a leaf is full, unless more than half of the leaf lies across the
 * split and would be read twice. In that case, the piece grows further. This way, a plan reads at
 * most about twice the size of its blocks.
 *
 * @param group - overlapping blocks, sorted by `minTimeMs`.
 */
function cutTime<B extends BlockToRead>(group: readonly B[], size: Size): QueryLeaf<B>[] {
  const pieces: QueryLeaf<B>[] = [];
  let blocks: B[] = [];
  let costBytes = 0;
  let fromMs = -Infinity;
  let nextSplitBytes = size.leafBytes;
  for (const block of group) {
    const beforeMs = block.minTimeMs;
    const blockBytes = costOf([block], size);
    // Do not split at the start of an earlier block: it would have no rows before the split.
    if (costBytes + blockBytes > nextSplitBytes && beforeMs > (blocks.at(-1)?.minTimeMs ?? beforeMs)) {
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

function pack<B extends BlockToRead>(
  groups: readonly (readonly B[])[],
  { leafBytes, blockCostBytes, maxLeaves }: PlanBounds,
  divide: (group: readonly B[], size: Size) => QueryLeaf<B>[],
): QueryLeaf<B>[] {
  for (let size = { leafBytes, blockCostBytes }; ; size = { ...size, leafBytes: size.leafBytes * 2 }) {
    const units = groups.flatMap((group) => divide(group, size));
    const leaves = packInto(units, size);
    if (leaves.length <= maxLeaves) return leaves;
  }
}

/** Combines consecutive units into leaves. Units with different time ranges do not share a leaf. */
function packInto<B extends BlockToRead>(units: readonly QueryLeaf<B>[], size: Size): QueryLeaf<B>[] {
  const leaves: { blocks: B[]; fromMs: number; beforeMs: number }[] = [];
  let roomBytes = 0;
  for (const { blocks, fromMs, beforeMs } of units) {
    const unitBytes = costOf(blocks, size);
    const leaf = leaves.at(-1);
    const isSame = leaf?.fromMs === fromMs && leaf.beforeMs === beforeMs;
    if (leaf && isSame && unitBytes <= roomBytes) leaf.blocks.push(...blocks);
    else {
      leaves.push({ blocks: [...blocks], fromMs, beforeMs });
      roomBytes = size.leafBytes;
    }
    roomBytes -= unitBytes;
  }
  return leaves;
}
