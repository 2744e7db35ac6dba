/**
 * Decides which blocks belong in an index that is rebuilt from the bucket.
 *
 * A compaction job first stores its outputs, and then atomically registers them in place of its
 * sources. The source objects are removed later. Besides the registered blocks, the bucket can
 * therefore contain sources that have not been removed yet and outputs that were never registered.
 * A job writes one output per tenant, and each output records the job's sources and its number of
 * outputs. We call the outputs that share the same sources a _group_.
 *
 * A group is _accepted_ if its data belongs in the index. Its outputs are then registered, unless
 * they were compacted into an accepted group at a higher level. A block is skipped if it is
 * _superseded_ (compacted into an accepted group) or _orphaned_ (an output that is not needed). A
 * block is _doubtful_ if its rows may end up in the index twice.
 *
 * Each shard is planned separately, from the highest level to the lowest, using these rules:
 *
 * 1. A group is complete if it has an output for every tenant. A complete group is accepted, and
 *    its sources are superseded.
 * 2. If two complete groups share a source, only one of them was ever registered. This happens when
 *    a job is dissolved and its sources are merged in a different combination. We start with the
 *    groups that must be accepted under rule 4, and then take the rest in order of their smallest
 *    output ID. A later group is orphaned if each of its sources either still exists or belongs to
 *    an earlier group.
 * 3. An incomplete group is orphaned if each of its sources either still exists or belongs to a
 *    complete group. This happens when a worker stops before registering its outputs. Nothing is
 *    lost, because the sources hold all of the data.
 * 4. Every other group is accepted, because some of its data exists nowhere else. Its missing
 *    outputs must have been compacted further or removed, which only happens to registered blocks.
 *    A group is also accepted if one of its outputs was compacted into an accepted group, because
 *    jobs only read registered blocks.
 * 5. An incomplete group that is accepted under rule 4 does not supersede its sources. We also
 *    register the remaining sources, to cover the tenants whose outputs are missing, and mark those
 *    sources as doubtful. If an accepted group shares a source with a previously accepted group,
 *    its outputs are doubtful.
 * 6. An accepted group can have several outputs with the same rows for one tenant. We keep one and
 *    orphan the duplicates. We prefer an output that was compacted further, and otherwise keep the
 *    latest. A duplicate that was also compacted further is marked as doubtful instead.
 * 7. A registered block is doubtful if its rows may also be in a missing block that was compacted
 *    further (see {@link CompactionGaps}). This includes the leftover sources of a job whose
 *    outputs are all gone.
 * 8. The sources of a tier block can be at the highest merge level or above (see {@link
 *    OutputGroup.sourceLevel}).
 * 9. A block that was rewritten to drop deleted rows forms a group by itself, and has the same
 *    level as its source. It is processed after the groups one level up, but before the blocks it
 *    was made from. As a result, only the last block in a chain of rewrites is registered.
 *
 * These rules guarantee that every row of a skipped block is in some registered block. The rows of
 * a superseded block are in an accepted group at a higher level. Rules 2 and 3 never orphan such a
 * group, so following the rows upward always ends at a registered block. The rows of an orphaned
 * block are in its sources at a lower level, each of which is in turn registered, orphaned or
 * superseded. Following the rows downward must also end, because blocks at the lowest level have no
 * sources and are never orphaned.
 */
import { ulidTimeMs } from "@hearth/runtime";
import { CompactionGaps } from "./compaction-gaps.ts";
import { groupOutputs } from "./group-outputs.ts";
import { type MergedBlock, type OutputGroup } from "./output-group.ts";

export interface BucketBlocks {
  /** The segments (level 0 blocks) in the bucket. */
  readonly segments: readonly { readonly id: string; readonly shard: number }[];
  /**
   * The blocks at level 1 and above. Each ID may appear only once. Callers must omit unreadable
   * blocks, because an unreadable block must not supersede its sources.
   */
  readonly merged: readonly MergedBlock[];
}

/**
 * Lists the blocks that a rebuild should skip or warn about. The caller should register every block
 * that is neither superseded nor orphaned.
 */
export interface SupersessionPlan {
  /**
   * The blocks to skip, because compaction has merged them into other blocks that we will register.
   */
  readonly superseded: ReadonlySet<string>;
  /**
   * The compaction outputs that must not be registered, because other blocks hold the same rows.
   */
  readonly orphaned: ReadonlySet<string>;
  /**
   * The blocks whose rows may end up in the index more than once. This can include blocks that have
   * since been merged into other blocks.
   */
  readonly doubtful: ReadonlySet<string>;
}

/**
 * Decides which blocks to register, following the rules at the top of this file. The order of the
 * input does not matter. Shards are independent, so they can be planned one at a time.
 */
export function planSupersession({ segments, merged }: BucketBlocks): SupersessionPlan {
  const plan = {
    superseded: new Set<string>(),
    orphaned: new Set<string>(),
    doubtful: new Set<string>(),
  };
  const byShard = Map.groupBy(merged, ({ shard }) => shard);
  const segmentsByShard = Map.groupBy(segments, ({ shard }) => shard);
  for (const [shard, blocks] of byShard) {
    const ids = (segmentsByShard.get(shard) ?? []).map(({ id }) => id);
    new ShardPlanner(ids, blocks, plan).plan();
  }
  return plan;
}

/**
 * Tracks which source blocks at one level are already covered by the compaction outputs that the
 * plan has accepted.
 */
interface Claims {
  readonly byAny: Set<string>;
  readonly byComplete: Set<string>;
}

class ShardPlanner {
  readonly #segments: readonly string[];
  readonly #blocks: readonly MergedBlock[];
  readonly #superseded: Set<string>;
  readonly #orphaned: Set<string>;
  readonly #doubtful: Set<string>;
  readonly #levels: ReadonlyMap<string, number>;
  readonly #gaps = new CompactionGaps();
  /** The IDs of the source blocks of all output groups that have been accepted so far. */
  readonly #compacted = new Set<string>();

  constructor(
    segments: readonly string[],
    blocks: readonly MergedBlock[],
    plan: { superseded: Set<string>; orphaned: Set<string>; doubtful: Set<string> },
  ) {
    this.#segments = segments;
    this.#blocks = blocks;
    this.#superseded = plan.superseded;
    this.#orphaned = plan.orphaned;
    this.#doubtful = plan.doubtful;
    const levels = new Map(segments.map((id) => [id, 0]));
    for (const { id, level } of blocks) levels.set(id, level);
    this.#levels = levels;
  }

  plan(): void {
    const groups = groupOutputs(this.#blocks, (id) => this.#levels.get(id));
    for (const level of [...groups.keys()].toSorted((a, b) => b - a)) this.#planSources(groups.get(level)!);
    this.#gaps.seal();
    for (const id of this.#segments) {
      if (this.#isRegistered(id) && this.#gaps.mayHoldSegment(id)) this.#doubtful.add(id);
    }
    for (const block of this.#blocks) {
      if (this.#isRegistered(block.id) && this.#gaps.mayHold(block)) this.#doubtful.add(block.id);
    }
    // A rewrite keeps the time in the ID. So two blocks with the same time may stem from a block
    // and its rewrite, even if all that linked them is gone.
    const registered = this.#blocks.filter(({ id }) => this.#isRegistered(id));
    for (const twins of Map.groupBy(registered, ({ id, tenant }) => `${ulidTimeMs(id)}/${tenant}`).values()) {
      if (twins.length > 1 && twins.some(({ deletionsApplied }) => deletionsApplied))
        for (const { id } of twins) this.#doubtful.add(id);
    }
  }

  /**
   * Decides which of these groups of compaction outputs to register. Their source blocks must all
   * be at the same level. Merges are handled first, followed by rewrites from newest to oldest.
   */
  #planSources(groups: readonly OutputGroup[]): void {
    const claims: Claims = { byAny: new Set(), byComplete: new Set() };
    const byRewrite = Map.groupBy(groups, ({ rewrite }) => (rewrite === 0 ? Infinity : rewrite));
    for (const number of [...byRewrite.keys()].toSorted((a, b) => b - a)) {
      this.#planLevel(byRewrite.get(number)!, claims);
    }
  }

  #planLevel(groups: readonly OutputGroup[], claims: Claims): void {
    const bySmallestId = groups.toSorted((a, b) => (a.smallestId < b.smallestId ? -1 : 1));
    const complete = bySmallestId.filter(({ isComplete }) => isComplete);
    const shared = repeatedSources(complete);
    const mustAccept = (group: OutputGroup): boolean =>
      this.#isCompacted(group) || group.missing.some((id) => !shared.has(id));
    const [first, second] = partition(complete, mustAccept);
    for (const group of [...first, ...second]) {
      const isContested = sourcesOf(group).some((id) => claims.byComplete.has(id));
      if (isContested && this.#isRedundant(group, claims)) this.#orphan(group);
      else this.#accept(group, claims);
    }
    for (const group of bySmallestId) {
      if (group.isComplete) continue;
      if (this.#isRedundant(group, claims)) this.#orphan(group);
      else this.#accept(group, claims);
    }
  }

  /**
   * Returns whether a group of compaction outputs can be left unregistered. This is the case if
   * none of the outputs was compacted further, and all of their data appears to exist in other
   * blocks.
   */
  #isRedundant(group: OutputGroup, claims: Claims): boolean {
    return !this.#isCompacted(group) && group.missing.every((id) => claims.byComplete.has(id));
  }

  #isCompacted(group: OutputGroup): boolean {
    return group.outputs.some(({ id }) => this.#compacted.has(id));
  }

  #orphan(group: OutputGroup): void {
    for (const { id } of group.outputs) this.#orphaned.add(id);
  }

  #accept(group: OutputGroup, claims: Claims): void {
    const kept = this.#keepOnePerTenant(group);
    const sources = sourcesOf(group);
    if (sources.some((id) => claims.byAny.has(id))) for (const { id } of kept) this.#doubtful.add(id);
    for (const id of sources) {
      claims.byAny.add(id);
      if (group.isComplete) claims.byComplete.add(id);
    }
    for (const id of group.present) {
      this.#compacted.add(id);
      if (group.isComplete) this.#superseded.add(id);
      else if (!claims.byComplete.has(id)) this.#doubtful.add(id);
    }
    for (const block of kept) this.#gaps.add(block, group.missing, group.sourceLevel);
  }

  #keepOnePerTenant({ outputs }: OutputGroup): readonly MergedBlock[] {
    const kept = new Map<string, MergedBlock>();
    const [compacted, others] = partition(outputs, ({ id }) => this.#compacted.has(id));
    // The output of an earlier run may already have been discarded by a rebuild.
    others.sort((a, b) => (b.deletionsApplied ?? 0) - (a.deletionsApplied ?? 0));
    for (const block of [...compacted, ...others]) {
      if (!kept.has(block.tenant)) kept.set(block.tenant, block);
      else if (this.#compacted.has(block.id)) this.#doubtful.add(block.id);
      else this.#orphaned.add(block.id);
    }
    return [...kept.values()];
  }

  #isRegistered(id: string): boolean {
    return !this.#superseded.has(id) && !this.#orphaned.has(id);
  }
}

function sourcesOf({ present, missing }: OutputGroup): readonly string[] {
  return [...present, ...missing];
}

/** Returns the source blocks that are listed by more than one output group. */
function repeatedSources(groups: readonly OutputGroup[]): ReadonlySet<string> {
  const seen = new Set<string>();
  const repeated = new Set<string>();
  for (const group of groups) {
    for (const id of sourcesOf(group)) {
      if (seen.has(id)) repeated.add(id);
      else seen.add(id);
    }
  }
  return repeated;
}

function partition<T>(items: readonly T[], isFirst: (item: T) => boolean): [T[], T[]] {
  const first: T[] = [];
  const second: T[] = [];
  for (const item of items) (isFirst(item) ? first : second).push(item);
  return [first, second];
}
