import { blockObjectKey } from "@hearth/object-store";
import { mapAhead, type Stepwise, ulidTimeMs } from "@hearth/runtime";
import { type BlockRef, refOf } from "../../block-index/block-ref.ts";
import type { TombstoneCause } from "../../block-index/tombstone-records.ts";
import { CONCURRENT_META_READS } from "../../bucket/read-block.ts";
import type { Decision } from "../../compaction/decision.ts";
import { replacementsOf } from "../../planning/removals.ts";
import type { MetastoreState } from "../../state/metastore-state.ts";
import { type Candidate, chooseBlocks } from "./choose-blocks.ts";
import {
  indexSources,
  intactSources,
  laterMerge,
  leaveOutFaulty,
  leaveOutIntact,
  mayOverlap,
  repeatedMerges,
  type SourcesOf,
  unknownReplacements,
} from "./faulty-blocks.ts";
import { type FaultyBlock, type FoundBlock, type ShardContent, tenantsOf } from "./read-shard.ts";
import type { RebuildContext } from "./rebuild-context.ts";

/** The changes that make a shard's index match the bucket. They must be made in this order. */
export interface ShardPlan {
  /**
   * Takes blocks out of the index. A corrupt block gets its tombstone in the same step, or a
   * repeated rebuild would register it again. The blocks that are left out are noted too.
   */
  readonly departures: readonly Decision[];
  readonly additions: Addition[];
  /** Gives tombstones to unneeded objects, so that they are removed from the bucket. */
  readonly discards: readonly Decision[];
}

export interface Addition {
  readonly block: BlockRef;
  /** A segment is registered only for the tenants whose profiles in it are in no merged block. */
  readonly tenants?: readonly string[];
}

/** Says for which of its tenants a block was not chosen, and where their profiles are instead. */
interface Rejection {
  readonly tenants: Set<string>;
  readonly replacements: Set<string>;
  /** Whether the replacements are known to have all profiles of those tenants. */
  isReplaced: boolean;
}

/** The blocks that have the profiles of a faulty one. */
interface Substitute {
  readonly blocks: readonly FoundBlock[];
  /** The IDs of `blocks`, if the faulty block was merged from them. */
  readonly sources?: string[];
}

const CONCURRENT_GROUPS = 8;

/** Plans the rebuild of one shard's index. It reads from the bucket, but changes nothing. */
export function planShard(
  context: RebuildContext,
  content: ShardContent,
  options: { readonly dropsMissing: boolean },
): Promise<ShardPlan> {
  // Drop no missing block while any object is unreadable, since that may be one of its sources.
  return new ShardPlanner(context, content, options.dropsMissing && !context.hasUnreadable).plan();
}

class ShardPlanner {
  readonly #run: RebuildContext;
  readonly #state: MetastoreState;
  readonly #content: ShardContent;
  readonly #dropsMissing: boolean;
  /** The merged blocks that stay registered although we cannot read them, by tenant. */
  readonly #unread = new Map<string, BlockRef[]>();
  /** A block that has no entry here belongs in the index as a whole. */
  readonly #rejections = new Map<string, Rejection>();
  /** The IDs of the blocks that leave the index. */
  readonly #forgotten = new Set<string>();
  /** The blocks that are neither registered nor replaced, each with a block that bars it, if any. */
  readonly #leftOut = new Map<FoundBlock, string | undefined>();
  readonly #additions: Addition[] = [];
  readonly #discards = new Map<string, Decision & { type: "discard-object" }>();

  constructor(context: RebuildContext, content: ShardContent, dropsMissing: boolean) {
    this.#run = context;
    this.#state = context.deps.state();
    this.#content = content;
    this.#dropsMissing = dropsMissing;
  }

  async plan(): Promise<ShardPlan> {
    const { blocks, faulty, unwanted } = this.#content;
    const byTenant = await this.#run.compute(groupByTenant(blocks));
    const corrupt = await this.#planFaulty(byTenant);
    const choose = ([tenant, group]: Group) => this.#choose(tenant, group);
    await Array.fromAsync(
      mapAhead(await this.#run.compute(this.#groups(byTenant)), CONCURRENT_GROUPS, choose),
    );
    for (const [block, sources] of corrupt)
      this.#discard(
        block,
        "corrupt",
        sources.flatMap((id) => this.#destinationsOf(id, block.tenant)),
      );
    await this.#run.compute(this.#planBlocks(new Map(faulty.map((block) => [block.id, block]))));
    await this.#run.compute(this.#planTombstones());
    for (const block of unwanted) {
      this.#discard(block, "unwanted", []);
      if (block.kind.type === "rollup") this.#run.foundRollups.add(block.id);
    }
    await this.#run.compute(this.#releaseMetadata());
    const departures = Array.from(this.#forgotten, (block): Decision => {
      const discard = this.#discards.get(block);
      return discard?.cause === "corrupt" ? discard : { type: "forget-block", block };
    });
    return {
      departures: [...departures, ...(await this.#planLeftOut())],
      additions: this.#additions,
      discards: [...this.#discards.values()].filter(({ cause }) => cause !== "corrupt"),
    };
  }

  /**
   * Decides on the faulty merged blocks. Returns the corrupt ones that give way to their sources.
   */
  async #planFaulty(byTenant: ReadonlyMap<string, readonly FoundBlock[]>): Promise<Map<BlockRef, string[]>> {
    const corrupt = new Map<BlockRef, string[]>();
    const merged = this.#content.faulty.filter(({ kind }) => kind.type !== "segment");
    if (merged.length === 0) return corrupt;
    const sourcesOf = await this.#run.compute(indexSources(this.#run));
    for (const [tenant, own] of Map.groupBy(merged, (block) => block.tenant)) {
      const substitutes = await this.#findSubstitutes(own, byTenant.get(tenant) ?? [], sourcesOf);
      await this.#run.compute(this.#dropBarred(tenant, own, substitutes));
      for (const block of own) {
        const sources = substitutes.get(block)?.sources;
        if (sources) this.#noteRestored(block);
        if (sources && block.readFailure) corrupt.set(block, sources);
        if (sources) this.#forgotten.add(block.id);
        else this.#planLost(block, substitutes.has(block));
        await this.#run.pass();
      }
    }
    return corrupt;
  }

  async #findSubstitutes(
    faulty: readonly FaultyBlock[],
    found: readonly FoundBlock[],
    sourcesOf: SourcesOf,
  ): Promise<Map<FaultyBlock, Substitute>> {
    const context = this.#run;
    const unknown = found.filter(
      ({ id, kind }) => kind.type !== "segment" && !this.#state.compaction.isKnown(id),
    );
    const substitutes = new Map<FaultyBlock, Substitute>();
    for (const block of faulty.filter(({ readFailure }) => readFailure?.kind !== "unreadable")) {
      await context.pass();
      const sources = !context.hasUnreadable && (await intactSources(context, block, sourcesOf));
      if (sources) {
        const ids = new Set(sources);
        const blocks = found.filter(({ id }) => ids.has(id));
        // We can register only what was found, and an ordinary start doesn't look for sources.
        if (blocks.length === sources.length) substitutes.set(block, { sources, blocks });
        continue;
      }
      let blocks = await unknownReplacements(context, block, unknown);
      if (block.readFailure)
        blocks ??= await repeatedMerges(context, sourcesOf(block.id), { found, unknown });
      if (block.readFailure)
        blocks ??= await laterMerge(context, block, { sources: sourcesOf(block.id), unknown });
      if (blocks) substitutes.set(block, { blocks });
    }
    return substitutes;
  }

  /**
   * A faulty block that stays registered bars (keeps out of the index) all blocks that may
   * duplicate its profiles. If one of those was to replace a second faulty block, the second must
   * stay too, or queries would lack its profiles without a warning.
   */
  *#dropBarred(
    tenant: string,
    faulty: readonly FaultyBlock[],
    substitutes: Map<FaultyBlock, Substitute>,
  ): Stepwise<void> {
    for (let count = Infinity; substitutes.size < count;) {
      count = substitutes.size;
      const staying = faulty.filter((block) => !substitutes.has(block) && !this.#mayDrop(block));
      this.#unread.set(tenant, staying);
      for (const [block, { blocks }] of substitutes) {
        yield;
        if (blocks.some((other) => this.#barredBy(other, tenant).length > 0)) substitutes.delete(block);
      }
    }
  }

  #mayDrop({ readFailure }: FaultyBlock): boolean {
    return readFailure === undefined && this.#dropsMissing;
  }

  /** Drops a faulty block that has no sources left, if we may, and otherwise reports it. */
  #planLost(block: FaultyBlock, isUnneeded: boolean): void {
    const context = this.#run;
    const { readFailure } = block;
    if (readFailure?.kind === "unreadable") return;
    const stays = !isUnneeded && !this.#mayDrop(block);
    if (readFailure || stays)
      context.noteProblem(
        readFailure ?? { key: blockObjectKey(block), kind: "missing", reason: "its object does not exist" },
      );
    if (stays) return;
    if (!isUnneeded) context.report.dropped++;
    this.#forgotten.add(block.id);
    // The object may turn up again, or be repaired.
    context.hasLeftovers = true;
  }

  /**
   * Returns the groups of blocks whose segments may overlap, based on their times. Nearly every
   * block stands alone, and then needs no decision.
   */
  *#groups(byTenant: ReadonlyMap<string, FoundBlock[]>): Stepwise<Group[]> {
    const groups: Group[] = [];
    for (const [tenant, blocks] of byTenant) {
      blocks.sort((a, b) => a.oldestMs - b.oldestMs);
      let [start, endMs] = [0, 0];
      for (const [at, block] of blocks.entries()) {
        yield;
        endMs = Math.max(endMs, ulidTimeMs(block.id));
        if ((blocks[at + 1]?.oldestMs ?? Infinity) <= endMs) continue;
        if (at > start || this.#barredBy(block, tenant).length > 0)
          groups.push([tenant, blocks.slice(start, at + 1)]);
        start = at + 1;
      }
    }
    return groups;
  }

  async #choose(tenant: string, group: readonly FoundBlock[]): Promise<void> {
    const ids = new Set(group.map(({ id }) => id));
    const load = (block: FoundBlock) => this.#candidate(block, tenant, ids);
    const candidates = await Array.fromAsync(mapAhead(group, CONCURRENT_META_READS, load));
    const { chosen, replaced } = await this.#run.compute(chooseBlocks(candidates));
    for (const block of group) {
      const { id } = block;
      const key = blockObjectKey(block);
      if (chosen.has(id)) continue;
      const replacements = replaced.get(id) ?? this.#barredBy(block, tenant);
      if (replacements.length === 0)
        this.#run.noteProblem({
          key,
          kind: "overlapping",
          reason: "a later block has only some of its profiles",
        });
      const rejection = this.#rejections.get(id) ?? {
        tenants: new Set(),
        replacements: new Set(),
        isReplaced: true,
      };
      this.#rejections.set(id, rejection);
      rejection.tenants.add(tenant);
      rejection.isReplaced &&= replaced.has(id);
      for (const replacement of replacements) rejection.replacements.add(replacement);
      await this.#run.pass();
    }
  }

  async #candidate(block: FoundBlock, tenant: string, group: ReadonlySet<string>): Promise<Candidate> {
    const { id, kind } = block;
    const { index, compaction } = this.#state;
    const origin = kind.type !== "segment" ? (await this.#run.readAgain(block)).meta.origin : undefined;
    // Prefer the sources to a downsampled block. Its profiles are summed, so a deletion that it
    // missed can no longer be applied to it.
    const isSum = kind.type === "downsampled" && !origin?.isRewrite;
    const isSuspect = index.has(id)
      ? compaction.notes.isQuarantined(id)
      : isSum && origin?.sources.every((source) => group.has(source));
    const trust = this.#barredBy(block, tenant).length > 0 ? "barred" : isSuspect ? "suspect" : "sound";
    return { id, kind, trust, ...(origin && { origin }) };
  }

  /** Returns the faulty blocks because of which we cannot add a block for a tenant. */
  #barredBy(block: FoundBlock, tenant: string): string[] {
    const { times } = block;
    // A segment that is barred for only some tenants is not left out, so only the faulty block
    // causes a warning. That reaches only queries of its time, to which its sources belong.
    const sharesTime = ({ id, kind }: BlockRef): boolean => {
      const { minTimeMs, maxTimeMs } = this.#state.index.summary(id)!;
      // A summed row has the time of its last profile, so its sources can be earlier.
      const startMs = minTimeMs - (kind.type === "downsampled" ? kind.resolutionMs : 0);
      return !times || (times.minTimeMs <= maxTimeMs && times.maxTimeMs >= startMs);
    };
    const faulty =
      this.#unread.get(tenant)?.filter((other) => mayOverlap(block, other) && sharesTime(other)) ?? [];
    return faulty.length === 0 || this.#registeredTenants(block.id).includes(tenant)
      ? []
      : faulty.map(({ id }) => id);
  }

  *#planBlocks(faulty: ReadonlyMap<string, FaultyBlock>): Stepwise<void> {
    const { index, compaction } = this.#state;
    for (const block of this.#content.blocks) {
      yield;
      const { id } = block;
      const rejection = this.#rejections.get(id);
      const tenants = (block.tenants ?? [block.tenant]).filter((tenant) => !rejection?.tenants.has(tenant));
      if (rejection && tenants.length === 0) this.#planRejected(block, rejection);
      else if (faulty.has(id))
        this.#planLost(faulty.get(id)!, this.#state.deletions.affected.get(id)?.isCovered === true);
      else {
        if (rejection) this.#discard(block, "partial", rejection.replacements);
        const mayDiffer = rejection !== undefined || compaction.tombstones.getPartial(id) !== undefined;
        if (index.has(id) && (!mayDiffer || tenants.join() === this.#registeredTenants(id).join())) continue;
        if (index.has(id)) this.#forgotten.add(id);
        this.#additions.push(rejection ? { block, tenants } : { block });
      }
    }
  }

  #planRejected(block: FoundBlock, { isReplaced, replacements }: Rejection): void {
    const { index, compaction } = this.#state;
    const isCorrupt = compaction.notes.isQuarantined(block.id);
    if (compaction.tombstones.isPresent(block.id)) return;
    if (index.has(block.id)) this.#forgotten.add(block.id);
    if (isReplaced && isCorrupt) this.#noteRestored(block);
    if (isReplaced) this.#discard(block, isCorrupt ? "corrupt" : "replaced", replacements);
    else this.#leaveOut(block, replacements);
  }

  /** @param barring - the faulty blocks that `block` may duplicate. */
  #leaveOut(block: FoundBlock, barring: ReadonlySet<string>): void {
    this.#leftOut.set(block, [...barring][0]);
    this.#run.hasLeftovers = true;
  }

  async #planLeftOut(): Promise<Decision[]> {
    const describe = async ([block, barredBy]: [FoundBlock, string | undefined]) =>
      leaveOutIntact((await this.#run.readAgain(block)).meta, barredBy);
    const intact = await Array.fromAsync(mapAhead(this.#leftOut, CONCURRENT_META_READS, describe));
    for (const block of this.#leftOut.keys()) this.#run.release(block);
    return [...this.#content.unusable.map(leaveOutFaulty), ...intact];
  }

  /**
   * Corrects the tombstones whose replacements no longer lead to the blocks that have their
   * profiles.
   */
  *#planTombstones(): Stepwise<void> {
    const { compaction } = this.#state;
    for (const block of this.#content.blocks) {
      yield;
      const { id } = block;
      const rejection = this.#rejections.get(id);
      if (!rejection || this.#discards.has(id) || !compaction.tombstones.isPresent(id)) continue;
      const named = replacementsOf(this.#state, [compaction.tombstones.get(id)!], { areRegistered: true });
      const staying = new Set(named.map((other) => other.id).filter((other) => !this.#forgotten.has(other)));
      if (rejection.isReplaced) {
        if ([...rejection.replacements].some((other) => !staying.has(other)))
          this.#discard(block, "replaced", rejection.replacements);
      } else if (staying.size < named.length) {
        this.#forgotten.add(id);
        this.#leaveOut(block, rejection.replacements);
      }
    }
  }

  /** Only the blocks that are to be registered will be read again. */
  *#releaseMetadata(): Stepwise<void> {
    const added = new Set(this.#additions.map(({ block }) => block));
    for (const block of this.#content.blocks) {
      yield;
      if (!added.has(block) && !this.#leftOut.has(block)) this.#run.release(block);
    }
  }

  #discard(block: BlockRef, cause: TombstoneCause, replacements: Iterable<string>): void {
    if (cause !== "partial") this.#run.report.discarded++;
    this.#discards.set(block.id, {
      type: "discard-object",
      ref: refOf(block),
      cause,
      replacements: [...replacements],
    });
  }

  /** Returns the blocks that will be registered with the profiles that a tenant has in a block. */
  #destinationsOf(id: string, tenant: string): string[] {
    const rejection = this.#rejections.get(id);
    return rejection?.tenants.has(tenant) ? [...rejection.replacements] : [id];
  }

  #registeredTenants(id: string): string[] {
    return tenantsOf(this.#state.index.summary(id) ?? { datasets: [] });
  }

  #noteRestored(block: BlockRef): void {
    const key = blockObjectKey(block);
    this.#run.deps.logger.warn(
      "a block is corrupt or missing, and is replaced with other copies of its profiles",
      { key },
    );
  }
}

type Group = readonly [tenant: string, blocks: readonly FoundBlock[]];

/** A segment is in the list of each of its tenants. */
function* groupByTenant(blocks: readonly FoundBlock[]): Stepwise<Map<string, FoundBlock[]>> {
  const byTenant = new Map<string, FoundBlock[]>();
  for (const block of blocks) {
    yield;
    for (const tenant of block.tenants ?? [block.tenant]) {
      if (!byTenant.has(tenant)) byTenant.set(tenant, []);
      byTenant.get(tenant)!.push(block);
    }
  }
  return byTenant;
}
