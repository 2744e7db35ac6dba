/**
 * Makes the index match the bucket, whether the index is empty, older, newer or intact. The same
 * steps run after every start, on an operator's request, and when a merged block turns out to be
 * corrupt. See docs/internals/metastore.md.
 */
import { packBlockMeta } from "@hearth/block";
import { commandForThisServer } from "@hearth/config";
import { UnavailableError } from "@hearth/errors";
import { mapUnordered, ulidTimeMs } from "@hearth/runtime";
import { HOUR_MS } from "@hearth/runtime/time-units";
import { type BlockRef, presumedKind } from "../../block-index/block-ref.ts";
import { parseBlockKey, CONCURRENT_META_READS } from "../../bucket/read-block.ts";
import { listBlockObjects, missingBlocks } from "../../bucket/find-objects.ts";
import { isUnwanted } from "../../planning/removals.ts";
import { inCommands } from "../command-batches.ts";
import { dropExpired, finishIndex } from "./finish-index.ts";
import { type Addition, planShard, type ShardPlan } from "./plan-shard.ts";
import { RebuildProgress } from "./rebuild-progress.ts";
import type { RebuildContext } from "./rebuild-context.ts";
import { readShard } from "./read-shard.ts";

export interface RebuildOptions {
  /**
   * If a segment (a block of fresh profiles from any tenants) was stored before this time and is
   * not in the index, its write was never acknowledged. We leave it to the sweep that removes
   * unknown objects. 0 means that the index may lack anything.
   */
  readonly sinceMs: number;
  /** Whether the operator has agreed to drop blocks whose objects are lost. */
  readonly dropsMissing: boolean;
}

/**
 * During an incident, people need the last hour first, and then the last day. So objects up to
 * these ages are registered ahead of the others. Queries read a little before their range.
 */
const URGENT_AGES_MS = [2 * HOUR_MS, 26 * HOUR_MS];
/** We skip this many fencing tokens, since a lost index may have issued some to running jobs. */
const TOKEN_GAP = 1_000_000;

/**
 * Call this on the leader, while compaction is paused. If the index matches the bucket, it costs
 * one listing, and reads at most the segments and the blocks of their time. If an object cannot be
 * read for now, it makes the other changes, and leaves the rebuild request in the log unfinished.
 *
 * @throws {FailedPreconditionError} if a block has a format that this build cannot read.
 * @throws {UnavailableError} if the bucket or the log fails. The call can be retried.
 */
export async function rebuildIndex(context: RebuildContext, options: RebuildOptions): Promise<void> {
  const { clock, completeness, logger, state } = context.deps;
  const { report } = context;
  await dropExpired(context);
  const requests = state().compaction.rebuildRequests;
  const differences = Map.groupBy(await findDifferences(context, options), ({ shard }) => shard);
  if (requests === 0 && differences.size === 0) return;
  // The request in the log makes the next leader go on if we stop halfway.
  if (requests === 0) await context.record([{ type: "request-rebuild" }]);
  const progress = new RebuildProgress(context);
  await progress.start(differences);
  for (const ageMs of URGENT_AGES_MS)
    for (const blocks of differences.values())
      await addRecent(context, blocks, clock.nowMs() - ageMs, progress);
  // Lists are emptied as we go, so that their memory is free by the time that the index needs it.
  const planFor = async (blocks: BlockRef[]) =>
    planShard(context, await readShard(context, blocks.splice(0)), options);
  for (const [shard, blocks] of differences) {
    const plan = await planFor(blocks);
    // If we fail before the additions, the next attempt finds an index that lacks old profiles.
    if (takesBlocksOut(plan)) completeness.trust(context.term, 0);
    // In this order, no query finds a profile twice, and no intact object is discarded too early.
    await context.record(plan.departures);
    await register(context, drain(plan.additions));
    await context.record(plan.discards);
    await progress.update(shard, []);
  }
  await finishIndex(context, options);
  report.blockCount = state().index.blockCount;
  if (context.hasUnreadable) return;
  const lastToken = Math.max(context.lastToken + TOKEN_GAP, Math.floor(clock.nowMs()));
  const { hasLeftovers } = context;
  await context.record([{ type: "finish-rebuild", requestCount: requests || 1, lastToken, hasLeftovers }]);
  const { added, discarded, dropped, problemCounts } = report;
  logger.info("the index has caught up with the bucket", { added, discarded, dropped, ...problemCounts });
  if ("missing" in problemCounts)
    logger.error(
      "the bucket lacks registered blocks, and seems to be an older copy: put them back, or finish the restore",
      {
        command: commandForThisServer("rebuild-index", "-after-restore"),
      },
    );
}

/**
 * Registers those of a shard's blocks that have an ID from `sinceMs` or later. That is enough for
 * all profiles that arrived since then, because a merged block has the time of its newest source.
 * We see only a part of the shard here, so we remove nothing. The full pass then treats the index
 * like any other older copy, and may choose differently.
 */
async function addRecent(
  context: RebuildContext,
  differences: readonly BlockRef[],
  sinceMs: number,
  progress: RebuildProgress,
): Promise<void> {
  const { shard } = differences[0]!;
  const gap = progress.gapOf(shard);
  if (!gap || gap.startMs >= sinceMs || gap.endMs <= sinceMs) return;
  const isRecent = ({ id }: BlockRef): boolean => ulidTimeMs(id) >= sinceMs;
  const recent = differences.filter(isRecent);
  if (recent.length === 0 || recent.length === differences.length) return;
  const trial = context.trial();
  const content = await readShard(trial, recent);
  // A faulty block in the index may bar others, until the full pass finds its replacement.
  if (content.faulty.length > 0) return;
  const plan = await planShard(trial, content, { dropsMissing: false });
  if (takesBlocksOut(plan) || trial.hasUnreadable) return;
  await register(context, plan.additions);
  await context.record(
    plan.discards.filter((decision) => "cause" in decision && decision.cause === "partial"),
  );
  await progress.update(
    shard,
    differences.filter((block) => !isRecent(block)),
  );
}

function takesBlocksOut({ departures }: ShardPlan): boolean {
  return departures.some(({ type }) => type !== "leave-out");
}

/**
 * Returns the objects that the index doesn't know, and the registered blocks that are missing or
 * quarantined (left out of compaction as faulty). The unknown objects have their
 * {@link presumedKind}.
 */
async function findDifferences(context: RebuildContext, { sinceMs }: RebuildOptions): Promise<BlockRef[]> {
  const { index, compaction } = context.deps.state();
  const { notes, tombstones } = compaction;
  const found = new Set<string>();
  const unknown: BlockRef[] = [];
  const oldSegments: BlockRef[] = [];
  const tombstoned: BlockRef[] = [];
  let lastTenant = "";
  for await (const { key, sizeBytes, modifiedUnixMs } of listBlockObjects(context.deps, context.signal)) {
    context.report.listed++;
    const parts = parseBlockKey(key);
    if (!parts && sinceMs === 0)
      context.noteProblem({ key, kind: "foreign", reason: "it is not the key of a block" });
    if (!parts) continue;
    // A slice of a string keeps the whole string alive, here perhaps a page of the listing.
    const id = Buffer.from(parts.id).toString();
    if (lastTenant !== parts.tenant) lastTenant = Buffer.from(parts.tenant ?? "").toString();
    const block = { id, tenant: lastTenant, shard: parts.shard, kind: presumedKind(lastTenant), sizeBytes };
    const registered = index.blockRef(id);
    if (registered?.shard === block.shard && registered.tenant === block.tenant) found.add(id);
    else if (tombstones.isPresent(id)) tombstoned.push(tombstones.get(id)!);
    else (block.kind.type === "segment" && modifiedUnixMs < sinceMs ? oldSegments : unknown).push(block);
  }
  // A block may have been registered after the listing had passed its key.
  const unlisted = await context.compute(index.findRefs(0, ({ id }) => !found.has(id)));
  const missing = await missingBlocks(context.deps.objectStore, unlisted, context.signal);
  const quarantined = notes
    .all()
    .flatMap(([id]) => (notes.isQuarantined(id) && found.has(id) && index.blockRef(id)) || []);
  const differences = unknown
    .filter(({ id }) => !index.has(id))
    .concat(missing, quarantined, missing.length > 0 ? oldSegments : []);
  // A segment cannot make us restore other segments, so an ordinary start need not read those.
  if (sinceMs > 0 && differences.every(({ kind }) => kind.type === "segment")) return differences;
  // A segment may be registered for only some tenants. Its partial tombstone says so, unless a
  // rebuild was interrupted before it could record that.
  const mayBePartial = ({ id, kind }: BlockRef): boolean =>
    kind.type === "segment" &&
    found.has(id) &&
    !notes.isQuarantined(id) &&
    (sinceMs === 0 || tombstones.getPartial(id) !== undefined);
  return differences.concat(
    await context.compute(index.findRefs(0, mayBePartial)),
    tombstoned.filter(
      ({ id }) => tombstones.get(id)?.cause === "replaced" && !isUnwanted({ index, compaction }, id),
    ),
  );
}

/** Yields the items in order, and takes each out of the list. */
function* drain<Item>(items: Item[]): Generator<Item> {
  items.reverse();
  while (items.length > 0) yield items.pop()!;
}

async function register(context: RebuildContext, additions: Iterable<Addition>): Promise<void> {
  const pack = async ({ block, tenants }: Addition): Promise<Uint8Array> => {
    const { meta } = await context.readAgain(block);
    context.release(block);
    return packBlockMeta({
      ...meta,
      datasets: meta.datasets.filter(({ tenant }) => tenants?.includes(tenant) ?? true),
    });
  };
  for await (const packedBlocks of inCommands(mapUnordered(additions, CONCURRENT_META_READS, pack))) {
    context.expectSameTerm();
    const [rejection] = await context.deps.registry.register(
      { packedBlocks, isRestored: true },
      context.signal,
    );
    if (rejection)
      throw new UnavailableError(`cannot register a block: ${rejection.reason}: block=${rejection.block}`);
    context.report.added += packedBlocks.length;
  }
}
