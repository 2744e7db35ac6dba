/**
 * Keeps the summaries of days in step with their blocks. A day is that of a block's newest data, in
 * one tenant and shard. `planning/due-days.ts` decides which of them a summary covers.
 *
 * The index doesn't know which blocks a summary covers. Instead, all summaries of a day leave with
 * any of its blocks, so none can outlast the data in it. A day is summed up once after each change,
 * whatever comes of that, so no failure can make it repeat without end.
 */
import { dayOf, isDaySummary } from "@hearth/block";
import type { BlockIndex } from "../block-index/block-index.ts";
import type { BlockPlace } from "../block-index/block-place.ts";
import { DigestSum, ELEMENT, ElementHash, type HashWords } from "../encoding/state-digest.ts";
import { MAX_LEVEL } from "./compaction-settings.ts";

/** Tracks the days that have to be summed up, and the summaries of all days. */
export class ChangedDays {
  readonly #index: BlockIndex;
  /** The keys `<day>/<shard>/<tenant>`, in the order in which the days get their turn. */
  readonly #changed = new Set<string>();
  /** The registered summaries by key. They are not saved in snapshots, since the index has them. */
  readonly #summaries = new Map<string, readonly BlockPlace[]>();
  readonly #digest = new DigestSum();

  constructor(index: BlockIndex) {
    this.#index = index;
  }

  get digest(): HashWords {
    return this.#digest;
  }

  all(): string[] {
    return [...this.#changed];
  }

  /** Returns the keys of the changed days that ended by `beforeMs`. */
  endedBy(beforeMs: number): string[] {
    return this.all().filter((key) => Number.parseInt(key) < dayOf(beforeMs));
  }

  mark(key: string): void {
    if (!this.#changed.has(key)) this.#digest.add(hashDay(key));
    this.#changed.add(key);
  }

  /** Call this once a block is in the index. */
  noteAdded(block: BlockPlace): void {
    const key = this.#keyOf(block);
    if (key === undefined) return;
    if (isDaySummary(block)) this.#summaries.set(key, [...(this.#summaries.get(key) ?? []), block]);
    else this.mark(key);
  }

  /**
   * Call this before a block leaves the index. Returns the summaries that must leave with it.
   *
   * @param isExpired - the rest of such a day is about to follow, so it is not summed up again.
   */
  noteLeaving(block: BlockPlace, isExpired: boolean): BlockPlace[] {
    const key = this.#keyOf(block);
    if (key === undefined) return [];
    if (!isExpired) this.mark(key);
    return this.#takeSummaries(key).filter(({ id }) => id !== block.id);
  }

  /** Notes that a day no longer counts as changed, and returns its summaries, which must leave. */
  settle(key: string): readonly BlockPlace[] {
    if (this.#changed.delete(key)) this.#digest.subtract(hashDay(key));
    return this.#takeSummaries(key);
  }

  /** Returns the registered summaries of all days. */
  summaries(): BlockPlace[] {
    return [...this.#summaries.values()].flat();
  }

  /** They are sorted, because a node that has read a snapshot has them in another order. */
  #takeSummaries(key: string): readonly BlockPlace[] {
    const summaries = this.#summaries.get(key) ?? [];
    this.#summaries.delete(key);
    return summaries.toSorted((a, b) => (a.id < b.id ? -1 : 1));
  }

  /** Returns the key of a registered block's day, or undefined if the block doesn't count. */
  #keyOf(block: BlockPlace): string | undefined {
    const found = block.level >= MAX_LEVEL && this.#index.locate(block.id);
    if (!found) return undefined;
    return `${dayOf(found.partition.maxTimeOf(found.row))}/${block.shard}/${block.tenant}`;
  }
}

/** Hashes a changed day for the state digest. */
export function hashDay(key: string): HashWords {
  return new ElementHash().begin(ELEMENT.changedDay).text(key).end();
}
