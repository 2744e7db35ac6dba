import { invariant } from "@hearth/errors";
import { ulidTimeMs } from "@hearth/runtime";
import type { BlockPlace } from "../block-index/block-place.ts";
import { MAX_LEVEL, type LevelSettings } from "./compaction-settings.ts";

/** The source blocks for a compaction job that is ready to start. */
export interface ReadyJob {
  readonly tenant: string;
  readonly shard: number;
  readonly level: number;
  /** The source blocks, sorted by ID. */
  readonly blocks: readonly BlockPlace[];
  readonly sizeBytes: number;
}

export interface PlanView {
  readonly levels: readonly LevelSettings[];
  /**
   * How long a block may wait for a merge with other blocks. After this time, the block is
   * compacted on its own. A value of 0 means that it waits indefinitely.
   */
  readonly loneAgeMs: number;
  /** The current log time (the timestamp of the last applied command), in Unix milliseconds. */
  readonly nowMs: number;
  /**
   * Returns whether a block must be compacted on its own because it was part of a job that failed.
   */
  isSolo(id: string): boolean;
}

/**
 * The blocks that are waiting to be merged, with one queue per level, shard and tenant.
 *
 * The queues are not saved in snapshots, because they can be rebuilt from the index, the jobs and
 * the list of quarantined blocks. Each queue is sorted by block ID so that its order is the same on
 * every node.
 */
export class WaitingBlocks {
  readonly #queues = new Map<string, BlockPlace[]>();

  add(block: BlockPlace): void {
    if (block.level >= MAX_LEVEL) return;
    const key = keyOf(block);
    const queue = this.#queues.get(key);
    if (!queue) {
      this.#queues.set(key, [block]);
      return;
    }
    const position = positionOf(queue, block.id);
    invariant(queue[position]?.id !== block.id, `block ${block.id} waits twice`);
    queue.splice(position, 0, block);
  }

  /** Removes a block from its queue. Returns false if the block was not queued. */
  remove(block: BlockPlace): boolean {
    const key = keyOf(block);
    const queue = this.#queues.get(key);
    const position = queue ? positionOf(queue, block.id) : 0;
    if (queue?.[position]?.id !== block.id) return false;
    queue.splice(position, 1);
    if (queue.length === 0) this.#queues.delete(key);
    return true;
  }

  /**
   * Returns the jobs that are ready to start, at most one per queue. They are sorted by ascending
   * level, and oldest first within a level.
   */
  readyJobs(view: PlanView): ReadyJob[] {
    const ready: ReadyJob[] = [];
    for (const queue of this.#queues.values()) {
      const job = readyJob(queue, view);
      if (job) ready.push(job);
    }
    return ready.sort((a, b) => a.level - b.level || (a.blocks[0]!.id < b.blocks[0]!.id ? -1 : 1));
  }

  /** Returns all queues, in no particular order. */
  queues(): IterableIterator<readonly BlockPlace[]> {
    return this.#queues.values();
  }
}

/**
 * Builds a job from the blocks at the head of a queue, or returns undefined if the queue should
 * wait for more blocks.
 */
function readyJob(queue: readonly BlockPlace[], view: PlanView): ReadyJob | undefined {
  const [first] = queue;
  const level = first && view.levels[first.level];
  if (!first || !level) return undefined;
  const blocks: BlockPlace[] = [first];
  let { sizeBytes } = first;
  let isFull = view.isSolo(first.id);
  for (let i = 1; i < queue.length && !isFull; i++) {
    const block = queue[i]!;
    isFull =
      blocks.length >= level.maxBlocks ||
      sizeBytes + block.sizeBytes > level.maxBytes ||
      view.isSolo(block.id);
    if (isFull) break;
    blocks.push(block);
    sizeBytes += block.sizeBytes;
  }
  isFull ||= blocks.length >= level.maxBlocks;
  const ageMs = view.nowMs - ulidTimeMs(first.id);
  const isStale = blocks.length > 1 && ageMs >= level.maxAgeMs;
  const isLone = view.loneAgeMs > 0 && ageMs >= view.loneAgeMs;
  if (!isFull && !isStale && !isLone) return undefined;
  return { tenant: first.tenant, shard: first.shard, level: first.level, blocks, sizeBytes };
}

function keyOf({ tenant, shard, level }: BlockPlace): string {
  return `${level}/${shard}/${tenant}`;
}

/**
 * Returns the position of the first block whose ID is greater than or equal to `id`, or the queue's
 * length if there is no such block.
 */
function positionOf(queue: readonly BlockPlace[], id: string): number {
  // Fast path: a new block usually belongs at the end of the queue.
  if (queue.length > 0 && queue.at(-1)!.id < id) return queue.length;
  let low = 0;
  let high = queue.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (queue[middle]!.id < id) low = middle + 1;
    else high = middle;
  }
  return low;
}
