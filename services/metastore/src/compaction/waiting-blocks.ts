import { isDeepStrictEqual } from "node:util";
import { compareKinds, isBelowMaxLevel, type BlockKind } from "@hearth/block";
import { invariant } from "@hearth/errors";
import { ulidTimeMs } from "@hearth/runtime";
import type { BlockRef } from "../block-index/block-ref.ts";
import type { LevelSettings, CompactionSettings } from "./compaction-settings.ts";
import type { BlockNotes } from "./block-notes.ts";

/** The source blocks for a compaction job that is ready to start. */
export interface ReadyJob {
  readonly tenant: string;
  readonly shard: number;
  readonly kind: BlockKind;
  /** The source blocks, sorted by ID. */
  readonly blocks: readonly BlockRef[];
  readonly sizeBytes: number;
}

export interface PlanView {
  readonly levels: readonly LevelSettings[];
  /**
   * How long a block may wait for a merge with other blocks. After this time, the block is
   * compacted on its own. A value of 0 means that it waits indefinitely.
   */
  readonly loneAgeMs: number;
  /** The time on the wall clock, in Unix milliseconds. */
  readonly nowMs: number;
  /**
   * Returns whether a block must be compacted on its own because it was part of a job that failed.
   * The result must not change while the block is in a queue.
   */
  isSolo(id: string): boolean;
}

export function planView(
  notes: BlockNotes,
  { levels, loneAgeMs }: CompactionSettings,
  nowMs: number,
): PlanView {
  return { levels, loneAgeMs, nowMs, isSolo: (id) => notes.isSolo(id) };
}

/** The job that the blocks at the head of a queue would make. */
interface NextJob extends ReadyJob {
  /** The time from which the job is ready. It is -Infinity if the job is full. */
  readonly dueMs: number;
}

/** If a plan's time is this much earlier than that of the last plan, the clock was set back. */
const SET_BACK_MS = 2 * 60_000;

interface Queue {
  readonly blocks: BlockRef[];
  /** The job as it was last planned. It is in either `#ready` or `#later`. */
  next: NextJob | undefined;
}

/**
 * The blocks that are waiting to be merged, with one queue per level, shard and tenant.
 *
 * The queues are not saved in snapshots, because they can be rebuilt from the index, the jobs and
 * the list of quarantined blocks. Each queue is sorted by block ID so that the oldest come first.
 *
 * There can be thousands of queues and hundreds of polls per second. So we keep the next job of
 * each queue, and a poll looks only at the queues that have changed and the jobs that are due.
 */
export class WaitingBlocks {
  readonly #queues = new Map<string, Queue>();
  readonly #changed = new Set<Queue>();
  /** The jobs that were due at some call of {@link readyJobs}, in the order in which they start. */
  readonly #ready = new SortedList<NextJob>((a, b) => compareKinds(a.kind, b.kind) || oldestFirst(a, b));
  /** All other jobs. The one that is due first comes last, where it is cheap to remove. */
  readonly #later = new SortedList<NextJob>((a, b) => b.dueMs - a.dueMs || oldestFirst(a, b));
  /** The settings with which the jobs were planned. */
  #settings: Pick<PlanView, "levels" | "loneAgeMs"> | undefined;
  /** The time of the last plan. If the clock goes back, all jobs are planned again. */
  #plannedMs = 0;

  add(block: BlockRef): void {
    if (!isBelowMaxLevel(block.kind)) return;
    const key = queueKeyOf(block);
    let queue = this.#queues.get(key);
    if (!queue) this.#queues.set(key, (queue = { blocks: [], next: undefined }));
    const { blocks } = queue;
    const position = positionOf(blocks, block.id);
    invariant(blocks[position]?.id !== block.id, `block ${block.id} waits twice`);
    blocks.splice(position, 0, block);
    this.#changed.add(queue);
  }

  /** Removes a block from its queue. Returns false if the block was not queued. */
  remove(block: BlockRef): boolean {
    const key = queueKeyOf(block);
    const queue = this.#queues.get(key);
    const position = queue ? positionOf(queue.blocks, block.id) : 0;
    if (queue?.blocks[position]?.id !== block.id) return false;
    queue.blocks.splice(position, 1);
    if (queue.blocks.length === 0) this.#queues.delete(key);
    // Only planning empties `#changed`. A follower never plans, so dead queues must not stay in it.
    if (queue.blocks.length === 0 && !queue.next) this.#changed.delete(queue);
    else this.#changed.add(queue);
    return true;
  }

  /**
   * Yields the jobs that are ready to start, at most one per queue. They are sorted by ascending
   * level, and oldest first within a level. A new call invalidates the previous generator.
   */
  *readyJobs(view: PlanView): Generator<ReadyJob, undefined> {
    this.#planChanged(view);
    this.#ready.add(this.#later.takeLast(({ dueMs }) => dueMs <= view.nowMs));
    // Metrics and status pages pass the time of the last command, which may precede the last poll.
    for (const job of this.#ready.items) if (job.dueMs <= view.nowMs) yield job;
  }

  /** Returns the job that the blocks behind `block` in its queue would make, if it is ready. */
  readyJobAfter(block: BlockRef, view: PlanView): ReadyJob | undefined {
    const { blocks } = this.#queues.get(queueKeyOf(block))!;
    const job = nextJob(blocks.slice(positionOf(blocks, block.id) + 1), view);
    return job && job.dueMs <= view.nowMs ? job : undefined;
  }

  /** Yields all queues, in no particular order. */
  *queues(): Generator<readonly BlockRef[]> {
    for (const { blocks } of this.#queues.values()) yield blocks;
  }

  #planChanged(view: PlanView): void {
    const settings = { levels: view.levels, loneAgeMs: view.loneAgeMs };
    if (view.nowMs < this.#plannedMs - SET_BACK_MS || !isDeepStrictEqual(settings, this.#settings))
      for (const queue of this.#queues.values()) this.#changed.add(queue);
    this.#settings = settings;
    this.#plannedMs = view.nowMs;
    const changed = [...this.#changed];
    const outdated = changed.flatMap(({ next }) => next ?? []);
    this.#ready.delete(outdated);
    this.#later.delete(outdated);
    for (const queue of changed) queue.next = nextJob(queue.blocks, view);
    this.#later.add(changed.flatMap(({ next }) => next ?? []));
    this.#changed.clear();
  }
}

/** Blocks can be merged with each other only if they have the same key. */
export function queueKeyOf({ tenant, shard, kind }: BlockRef): string {
  return `${kind.storedLevel}/${shard}/${tenant}`;
}

/** From this many items on, it is faster to rebuild the list than to handle each. */
const MANY = 256;

/**
 * Distinct items in sorted order. Unlike a heap, it can be read in order without being changed, and
 * can remove any item. An insertion moves the later items, which takes microseconds for the tens of
 * thousands of items that it is meant for.
 */
export class SortedList<Item> {
  #items: Item[] = [];
  readonly #compare: (a: Item, b: Item) => number;

  /** @param compare - must return 0 only for an item and itself. */
  constructor(compare: (a: Item, b: Item) => number) {
    this.#compare = compare;
  }

  get items(): readonly Item[] {
    return this.#items;
  }

  add(items: readonly Item[]): void {
    if (items.length >= MANY) this.#items = this.#items.concat(items).sort(this.#compare);
    else for (const item of items) this.#items.splice(this.#positionOf(item), 0, item);
  }

  /** Removes those of the given items that are in the list. */
  delete(items: readonly Item[]): void {
    if (items.length >= MANY) {
      const deleted = new Set(items);
      this.#items = this.#items.filter((item) => !deleted.has(item));
      return;
    }
    for (const item of items) {
      const position = this.#positionOf(item);
      if (this.#items[position] === item) this.#items.splice(position, 1);
    }
  }

  /** Removes and returns the items at the end of the list for which `test` is true. */
  takeLast(test: (item: Item) => boolean): Item[] {
    return this.#items.splice(this.#items.findLastIndex((item) => !test(item)) + 1);
  }

  #positionOf(item: Item): number {
    let low = 0;
    let high = this.#items.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#compare(this.#items[middle]!, item) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

/** Builds a job from the blocks at the head of a queue. */
function nextJob(queue: readonly BlockRef[], view: PlanView): NextJob | undefined {
  const [first] = queue;
  const level = first && isBelowMaxLevel(first.kind) && view.levels[first.kind.level];
  if (!first || !level) return undefined;
  const blocks: BlockRef[] = [first];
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
  const staleAgeMs = blocks.length > 1 ? level.maxAgeMs : Infinity;
  const loneAgeMs = view.loneAgeMs > 0 ? view.loneAgeMs : Infinity;
  // A block from a clock that was ahead starts to age now.
  const createdMs = Math.min(ulidTimeMs(first.id), view.nowMs);
  const dueMs = isFull ? -Infinity : createdMs + Math.min(staleAgeMs, loneAgeMs);
  return { tenant: first.tenant, shard: first.shard, kind: first.kind, blocks, sizeBytes, dueMs };
}

function oldestFirst({ blocks: [a] }: ReadyJob, { blocks: [b] }: ReadyJob): number {
  return a!.id === b!.id ? 0 : a!.id < b!.id ? -1 : 1;
}

/**
 * Returns the position of the first block whose ID is greater than or equal to `id`, or the queue's
 * length if there is no such block.
 */
function positionOf(queue: readonly BlockRef[], id: string): number {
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
