import { ulidTimeMs } from "@hearth/runtime";
import { unpackSources, type MergedBlock } from "./output-group.ts";

/** An inclusive time range, in Unix milliseconds. */
type CreationSpan = readonly [number, number];

/**
 * Tracks the gaps in a shard's compaction history. A gap is a block that is listed as a compaction
 * source but is no longer in the bucket. We cannot tell which blocks the missing block was itself
 * built from. If one of those blocks still exists and we register it, its rows end up in the index
 * twice. The timestamps in block IDs let us narrow down which existing blocks are at risk:
 *
 * - **Blocks at a lower level than the missing block.** The missing block's data lies in a known
 *   time range. The range starts at `minTimeMs` of the block that replaced it, and ends at the
 *   timestamp in the missing block's ID. An existing block is at risk only if it, or one of its
 *   sources, has a timestamp in that range.
 * - **Blocks at the same level as the missing block.** Two such blocks can share a source only if a
 *   job, or part of a job, was run twice. In that case, one of the two blocks has the same
 *   timestamp as one of the other block's sources.
 */
export class CompactionGaps {
  /**
   * The time ranges that may contain rows from the missing blocks, keyed by level and then by
   * tenant.
   */
  readonly #ranges = new Map<number, Map<string, CreationSpan[]>>();
  /** The union of all time ranges in `#ranges`, across levels and tenants. */
  #allRanges: CreationSpan[] = [];
  /**
   * The timestamps encoded in the IDs of the missing blocks, indexed by level and then by tenant.
   */
  readonly #times = new Map<number, Map<string, Set<number>>>();

  /**
   * Records that some of a block's sources are no longer in the bucket.
   *
   * @param missing - the IDs of the missing sources.
   * @param level - the compaction level of those sources.
   */
  add(block: MergedBlock, missing: readonly string[], level: number): void {
    // Ignore missing segments (level 0). Segments are not produced by merging, so they cannot
    // contain rows from other blocks.
    if (level < 1 || missing.length === 0) return;
    const times = missing.map(ulidTimeMs);
    entryOf(this.#ranges, level, block.tenant, () => []).push([
      block.minTimeMs,
      times.reduce((max, timeMs) => Math.max(max, timeMs), 0),
    ]);
    // The timestamps recorded below are used to detect merge jobs with overlapping sources. We skip
    // them for a rewrite job, which has only one source.
    if ((block.origin?.rewrite ?? 0) > 0) return;
    const known = entryOf(this.#times, level, block.tenant, () => new Set());
    for (const timeMs of times) known.add(timeMs);
  }

  /**
   * Sorts and merges the recorded ranges so that they can be searched. Call this after the last
   * {@link add} and before any lookup.
   */
  seal(): void {
    const all: CreationSpan[] = [];
    for (const byTenant of this.#ranges.values()) {
      for (const [tenant, ranges] of byTenant) {
        const few = united(ranges);
        byTenant.set(tenant, few);
        for (const range of few) all.push(range);
      }
    }
    this.#allRanges = united(all);
  }

  /** Returns whether a missing block may contain rows from the given segment. */
  mayHoldSegment(id: string): boolean {
    return covers(this.#allRanges, ulidTimeMs(id));
  }

  /** Returns whether a missing block may contain rows from the given compaction output. */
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

/** Merges ranges that touch or overlap, and returns the result in sorted order. */
function united(ranges: readonly CreationSpan[]): CreationSpan[] {
  const out: CreationSpan[] = [];
  for (const [from, to] of ranges.toSorted((a, b) => a[0] - b[0])) {
    const last = out.at(-1);
    if (last && from <= last[1]) out[out.length - 1] = [last[0], Math.max(last[1], to)];
    else if (from <= to) out.push([from, to]);
  }
  return out;
}

function covers(ranges: readonly CreationSpan[], timeMs: number): boolean {
  let low = 0;
  let high = ranges.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (ranges[middle]![0] <= timeMs) low = middle + 1;
    else high = middle;
  }
  return low > 0 && timeMs <= ranges[low - 1]![1];
}
