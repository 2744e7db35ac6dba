import { ulidTimeMs } from "@hearth/runtime";
import { unpackSources, type MergedBlock } from "./output-group.ts";

/** First and last time, both inclusive, Unix milliseconds. */
type TimeRange = readonly [number, number];

/**
 * Tracks the blocks of one shard that existing blocks name as sources, but that are no longer in
 * the bucket. Their sources are unknown. If an existing block was one of them, its rows would be in
 * the index twice. Timestamps narrow down the blocks for which this is possible:
 *
 * - **Missing block of a higher level.** Its id has the time of its newest data, and the block that
 *   it was merged into starts no later than its oldest data. So it can contain an object only if
 *   the time of the object, or of one of its sources, lies in between.
 * - **Missing block of the same level.** It can share a source with an existing block only if both
 *   come from attempts at the same job, or at a part of it. Then one of the two has a source with
 *   the time of the other.
 */
export class CompactionGaps {
  /** By level and tenant of the missing blocks: time ranges in which their rows can lie. */
  readonly #ranges = new Map<number, Map<string, TimeRange[]>>();
  /** The ranges of all levels and tenants combined. */
  #allRanges: TimeRange[] = [];
  /** By level and tenant of the missing blocks: the times in their ids. */
  readonly #times = new Map<number, Map<string, Set<number>>>();

  /** @param missing - missing sources of `block`, all of level `level`. */
  add(block: MergedBlock, missing: readonly string[], level: number): void {
    // Segments have no sources, so a missing one hides nothing.
    if (level < 1 || missing.length === 0) return;
    const times = missing.map(ulidTimeMs);
    entryOf(this.#ranges, level, block.tenant, () => []).push([
      block.minTimeMs,
      times.reduce((max, timeMs) => Math.max(max, timeMs), 0),
    ]);
    // The source of a rewritten block was alone in its job.
    if ((block.origin?.rewrite ?? 0) > 0) return;
    const known = entryOf(this.#times, level, block.tenant, () => new Set());
    for (const timeMs of times) known.add(timeMs);
  }

  /** Call this after the last {@link add} and before any query. */
  seal(): void {
    const all: TimeRange[] = [];
    for (const byTenant of this.#ranges.values()) {
      for (const [tenant, ranges] of byTenant) {
        const few = united(ranges);
        byTenant.set(tenant, few);
        for (const range of few) all.push(range);
      }
    }
    this.#allRanges = united(all);
  }

  /** Whether rows of a segment may also be in a missing block. */
  mayHoldSegment(id: string): boolean {
    return covers(this.#allRanges, ulidTimeMs(id));
  }

  /** Whether rows of a merged block may also be in a missing block. */
  mayHold({ id, level, tenant, origin }: MergedBlock): boolean {
    const times = (origin ? unpackSources(origin) : [id]).map(ulidTimeMs);
    for (const [above, byTenant] of this.#ranges) {
      const ranges = above > level ? byTenant.get(tenant) : undefined;
      if (ranges && times.some((timeMs) => covers(ranges, timeMs))) return true;
    }
    const others = origin && this.#times.get(level)?.get(tenant);
    return others !== undefined && times.some((timeMs) => others.has(timeMs));
  }
}

function entryOf<T>(map: Map<number, Map<string, T>>, level: number, tenant: string, make: () => T): T {
  let byTenant = map.get(level);
  if (!byTenant) map.set(level, (byTenant = new Map()));
  let entry = byTenant.get(tenant);
  if (entry === undefined) byTenant.set(tenant, (entry = make()));
  return entry;
}

/** Combines ranges that touch or overlap, and sorts them. */
function united(ranges: readonly TimeRange[]): TimeRange[] {
  const out: TimeRange[] = [];
  for (const [from, to] of ranges.toSorted((a, b) => a[0] - b[0])) {
    const last = out.at(-1);
    if (last && from <= last[1]) out[out.length - 1] = [last[0], Math.max(last[1], to)];
    else if (from <= to) out.push([from, to]);
  }
  return out;
}

function covers(ranges: readonly TimeRange[], timeMs: number): boolean {
  let low = 0;
  let high = ranges.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (ranges[middle]![0] <= timeMs) low = middle + 1;
    else high = middle;
  }
  return low > 0 && timeMs <= ranges[low - 1]![1];
}
