/**
 * If an index rebuild cannot read a registered block, we don't know its lineage (the segments that
 * it stems from). The rebuild may still drop such a block from the index without an operator's
 * consent, provided that the index shows in another way that no profiles are lost.
 */
import {
  type BlockMeta,
  mayHaveReplaced,
  compareKinds,
  isBelowMaxLevel,
  nextKind,
  SegmentSet,
} from "@hearth/block";
import { mapAhead, type Stepwise, ulidTimeMs } from "@hearth/runtime";
import { type BlockRef, type BlockSummary, refOf } from "../../block-index/block-ref.ts";
import { CONCURRENT_META_READS } from "../../bucket/read-block.ts";
import type { Decision } from "../../compaction/decision.ts";
import type { LeftOutBlock } from "../../compaction/left-out-blocks.ts";
import { chooseBlocks } from "./choose-blocks.ts";
import type { FoundBlock } from "./read-shard.ts";
import type { RebuildContext } from "./rebuild-context.ts";

/** Returns the objects that a block has replaced, as far as the index remembers them. */
export type SourcesOf = (id: string) => readonly BlockRef[];

export function* indexSources(context: RebuildContext): Stepwise<SourcesOf> {
  const byReplacement = new Map<string, BlockRef[]>();
  for (const tombstone of context.deps.state().compaction.tombstones.all()) {
    yield;
    if (tombstone.cause === "corrupt") continue;
    for (const id of tombstone.replacements) {
      if (!byReplacement.has(id)) byReplacement.set(id, []);
      byReplacement.get(id)!.push(tombstone);
    }
  }
  return (id) => byReplacement.get(id) ?? [];
}

/**
 * An index from a backup may not know yet that a block was merged or deleted. Returns the block
 * that has its profiles now, an empty list if they are not needed, or undefined if they may be
 * lost.
 *
 * @param unknown - the merged blocks of its tenant and shard that the index doesn't know.
 */
export async function unknownReplacements(
  context: RebuildContext,
  block: BlockRef,
  unknown: readonly FoundBlock[],
): Promise<FoundBlock[] | undefined> {
  const { deletions, index } = context.deps.state();
  if (block.kind.type === "rollup" || deletions.affected.get(block.id)?.isCovered) return [];
  const timeMs = ulidTimeMs(block.id);
  for (const other of unknown.filter((one) => one.oldestMs <= timeMs && mayHaveReplaced(one, block))) {
    // `origin.sources` names only direct sources, so across several merges we go by the times.
    if (compareKinds(other.kind, nextKind(block.kind)) > 0) return [other];
    const { meta } = await context.readAgain(other);
    // A source of `other` may be a rewrite of `block`, with a new ID but the same time. With the
    // same kind, `other` may be the original of `block`, or a merge of fewer sources: compare the
    // rows.
    const hasAll =
      compareKinds(other.kind, block.kind) > 0
        ? meta.origin?.sources.some((id) => ulidTimeMs(id) === timeMs)
        : rowsOf(meta, block.tenant) >= rowsOf(index.summary(block.id), block.tenant);
    if (hasAll || meta.origin?.isRewrite) return [other];
  }
  return undefined;
}

/**
 * An index from a backup may have a corrupt block whose sources have since been merged again.
 * Returns the blocks that have all of their profiles now, or undefined if some may be lost.
 */
export async function repeatedMerges(
  context: RebuildContext,
  sources: readonly BlockRef[],
  { found, unknown }: Record<"found" | "unknown", readonly FoundBlock[]>,
): Promise<FoundBlock[] | undefined> {
  const ids = new Set(sources.map(({ id }) => id));
  const blocks = found.filter(({ id }) => ids.has(id));
  const gone = sources.filter((source) => !blocks.some(({ id }) => source.id === id));
  for (const source of gone) {
    const replacements = await unknownReplacements(context, source, unknown);
    if (!replacements) return undefined;
    blocks.push(...replacements);
  }
  return gone.length > 0 ? blocks : undefined;
}

/**
 * A source that is gone may have had only other tenants' profiles, so that nothing replaces it. But
 * if another source has reached a later kind than the faulty block, then a newer index had merged
 * that block or done without it. Returns the block that shows this, or undefined if there is none.
 */
export async function laterMerge(
  context: RebuildContext,
  block: BlockRef,
  { sources, unknown }: { readonly sources: readonly BlockRef[]; readonly unknown: readonly FoundBlock[] },
): Promise<FoundBlock[] | undefined> {
  const segments = SegmentSet.of(sources.flatMap(({ id, kind }) => (kind.type === "segment" ? [id] : [])));
  const startMs = Math.min(...sources.map(({ id }) => ulidTimeMs(id)));
  for (const other of unknown) {
    const isAround = other.oldestMs <= ulidTimeMs(block.id) && ulidTimeMs(other.id) >= startMs;
    if (!isAround || compareKinds(other.kind, block.kind) <= 0) continue;
    const lineage = (await context.readAgain(other)).meta.origin?.lineage;
    if (lineage && SegmentSet.parse(lineage.segments).overlaps(segments)) return [other];
  }
  return undefined;
}

/**
 * Returns the sources that can take the place of a merged block, or undefined unless they have
 * all its rows. A source that is faulty or removed can be replaced with its own sources.
 */
export async function intactSources(
  context: RebuildContext,
  block: BlockRef,
  sourcesOf: SourcesOf,
): Promise<string[] | undefined> {
  const { index } = context.deps.state();
  const wantedRows = rowsOf(index.summary(block.id), block.tenant);
  const isSum = block.kind.type === "downsampled";
  const sources = [];
  // The loop also visits what it adds.
  const faulty = new Map([[block.id, block.kind]]);
  for (const [id, kind] of faulty) {
    const direct = sourcesOf(id);
    // A downsampled block has fewer rows than its sources, so counting cannot reveal a lost one.
    if (direct.length === 0 && isSum && !isBelowMaxLevel(kind)) return undefined;
    const read = async (source: BlockRef) => ({ source, outcome: await context.read(source) });
    for await (const { source, outcome } of mapAhead(direct, CONCURRENT_META_READS, read)) {
      if (outcome.type !== "read") faulty.set(source.id, source.kind);
      else if (rowsOf(outcome.meta, block.tenant) > 0)
        sources.push({ ...outcome.meta, trust: "sound" as const });
    }
  }
  // After an earlier rebuild, the sources that the tombstones (records of replaced blocks) name may
  // be mere leftovers, or duplicate each other.
  const { chosen } = await context.compute(chooseBlocks(sources));
  const rows = sources.reduce(
    (sum, source) => sum + (chosen.has(source.id) ? rowsOf(source, block.tenant) : 0),
    0,
  );
  return rows > 0 && rows >= wantedRows ? [...chosen] : undefined;
}

/** Returns whether `block` may duplicate profiles of a block whose lineage we cannot read. */
export function mayOverlap(block: FoundBlock, faulty: BlockRef): boolean {
  return (
    block.oldestMs <= ulidTimeMs(faulty.id) &&
    (compareKinds(block.kind, faulty.kind) <= 0 || mayHaveReplaced(block, faulty))
  );
}

/** The distributor accepts profiles from this far in the future, by default. */
const FUTURE_MS = 10 * 60_000;

/**
 * The key of an object tells only when its newest segment was written. Profiles can be pushed at any
 * time after they were recorded, so it may have some from any earlier time.
 */
export function leaveOutFaulty({ reason, ...block }: BlockRef & { readonly reason: string }): Decision {
  const times = { minTimeMs: 0, maxTimeMs: ulidTimeMs(block.id) + FUTURE_MS };
  return leaveOut({ ...refOf(block), ...times, problem: "faulty", reason });
}

/** @param barredBy - a faulty block that it may duplicate. Without one, it overlaps another. */
export function leaveOutIntact(meta: BlockMeta, barredBy: string | undefined): Decision {
  const block = { ...refOf(meta), minTimeMs: meta.minTimeMs, maxTimeMs: meta.maxTimeMs };
  if (barredBy === undefined)
    return leaveOut({
      ...block,
      problem: "overlapping",
      reason: "a later block has only some of its profiles",
    });
  return leaveOut({ ...block, problem: "barred", reason: `it may duplicate the faulty block ${barredBy}` });
}

function leaveOut(block: Omit<LeftOutBlock, "sinceMs">): Decision {
  const reason = `left out of the index: ${block.reason.slice(0, 200)}`.toWellFormed();
  return { type: "leave-out", block: { ...block, reason } };
}

function rowsOf(block: Pick<BlockSummary, "datasets"> | undefined, tenant: string): number {
  return block?.datasets.reduce((sum, one) => sum + (one.tenant === tenant ? one.rowCount : 0), 0) ?? 0;
}
