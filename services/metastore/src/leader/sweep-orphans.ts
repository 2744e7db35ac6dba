import { commandForThisServer } from "@hearth/config";
import { type Clock, mapAhead, type Random, TimeSlicer, ulidTimeMs } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";
import type { MetastoreMetrics } from "../metrics/metrics.ts";
import type { Cutoffs } from "./retention/cutoffs.ts";
import { invariant } from "@hearth/errors";
import {
  DEAD_LETTERS_PREFIX,
  parseObjectKey,
  REJECTED_LETTERS_PREFIX,
  type ObjectStore,
} from "@hearth/object-store";
import { mayHaveReplaced, type BlockMeta } from "@hearth/block";
import type { CommandProposer } from "./proposals/command-proposer.ts";
import { type BlockRef, presumedKind } from "../block-index/block-ref.ts";
import { encodeNoteOrphans } from "../state/command-codec.ts";
import type { MetastoreState } from "../state/metastore-state.ts";
import { parseBlockKey, readBlock, type ReadOutcome } from "../bucket/read-block.ts";
import { listBlockObjects, missingBlocks } from "../bucket/find-objects.ts";
import type { StateReader } from "../state-reader.ts";
import { type OrphansNoted, MAX_CANDIDATES, MAX_STEP_MS } from "../compaction/orphan-watch.ts";

export interface SweepLoopDeps extends SweepDeps {
  /** Returns whether this node is the leader and the metastore still owns the bucket. */
  readonly mayCleanUp: (signal: AbortSignal) => Promise<boolean>;
  readonly clock: Clock;
  readonly cutoffs: Pick<Cutoffs, "waitMs">;
  readonly metrics: MetastoreMetrics;
  readonly logger: Logger;
}

export interface SweepLoopSettings extends SweepSettings {
  /** The time between sweeps, which must be greater than 0. */
  readonly orphanSweepIntervalMs: number;
}

/**
 * Periodically sweeps the bucket for orphans (objects that the index doesn't know) while this node
 * is the leader. The first sweep runs after one full interval.
 */
export async function sweepUntil(
  deps: SweepLoopDeps,
  settings: SweepLoopSettings,
  stop: AbortSignal,
): Promise<void> {
  const { clock, logger, mayCleanUp, metrics } = deps;
  let oldCount = 0;
  for (;;) {
    await clock.sleep(settings.orphanSweepIntervalMs, stop);
    if (!(await mayCleanUp(stop))) continue;
    const startMs = clock.monotonicMs();
    try {
      const orphanGraceMs = deps.cutoffs.waitMs("orphan_grace_period");
      const outcome = await sweepOrphans(deps, { ...settings, orphanGraceMs }, stop);
      report(outcome, settings, deps);
      if (outcome.type !== "complete") continue;
      metrics.orphanSweepSeconds.observe((clock.monotonicMs() - startMs) / 1000);
      if (outcome.old > oldCount) warnOfOld(outcome.old, logger);
      oldCount = outcome.old;
    } catch (error) {
      if (stop.aborted) return;
      metrics.orphanSweeps.inc({ outcome: "error" });
      logger.warn("searching the bucket for orphans failed; will retry", { error });
    }
  }
}

export interface SweepDeps {
  readonly objectStore: Pick<ObjectStore, "list" | "getRange" | "head">;
  readonly proposer: Pick<CommandProposer, "propose" | "record">;
  readonly reader: Pick<StateReader, "read">;
  /** Returns this node's local copy of the metastore state. */
  readonly state: () => MetastoreState;
  readonly clock: Clock;
  readonly random: Random;
}

export interface SweepSettings {
  readonly orphanGraceMs: number;
  readonly orphanMaxShare: number;
  readonly orphanIncludesOld: boolean;
}

/** The result of sweeping the bucket for orphaned objects. */
export type SweepOutcome =
  | ({
      readonly type: "complete";
      /** The total number of block objects in the bucket. */
      readonly objectCount: number;
      /**
       * These count the unregistered objects that were left alone, by the reason. See `isOld`,
       * `withoutNeeded` and, for the last two, `classifyOutput`.
       */
      readonly old: number;
      readonly needed: number;
      readonly unfinished: number;
      readonly unreadable: number;
    } & OrphansNoted)
  /**
   * The sweep found suspiciously many unregistered objects, so it recorded none of them as orphans.
   */
  | { readonly type: "refused"; readonly objectCount: number; readonly unknownCount: number };

/** An object that is not in the index, along with the fields parsed from its key. */
interface Unknown extends BlockRef {
  readonly key: string;
}

/** The maximum number of objects in one command. The limit keeps each command quick to apply. */
const BATCH = 500;
const CONCURRENT_READS = 8;

/**
 * Compares the bucket with the index, and writes a list of the unregistered objects to the Raft
 * log. This must be called on the leader.
 *
 * To avoid mistaking a live block for an orphan, we list the blocks first, then list the dead
 * letters (pending registrations), and read the index last. A dead letter is deleted only after its
 * block is registered, so if we miss the letter, we find the block in the index. Likewise, if we
 * list the output of a running job, the job's source blocks are already in the index when we read
 * it. Blocks that are registered after we read the index are filtered out when the command is
 * applied.
 *
 * @throws {UnavailableError} if the bucket or the log fails. Some objects may already have been
 *   recorded by then.
 */
export async function sweepOrphans(
  deps: SweepDeps,
  settings: SweepSettings,
  signal: AbortSignal,
): Promise<SweepOutcome> {
  // An empty command updates the state's time, and makes it notice if the clock has jumped.
  await deps.proposer.record([], signal);
  const { logMs: sweepStartMs, wallMs } = deps.state().now;
  const predatesWatch = (id: string): boolean => isOld(id, deps.state().compaction.orphans.sinceMs, wallMs);
  const { found, objectCount, beyond } = await listUnknown(deps, predatesWatch, signal);
  await dropLetters(deps, found, signal);
  await deps.reader.read(signal, (state) => {
    for (const id of found.keys()) if (state.compaction.isKnown(id)) found.delete(id);
  });
  const { orphanIncludesOld: includesOld } = settings;
  const unknown = [...found.values()].filter(({ id }) => includesOld || !predatesWatch(id));
  const old = includesOld ? 0 : found.size - unknown.length + beyond;
  const unknownCount =
    unknown.filter(({ id, kind }) => kind.type !== "segment" || predatesWatch(id)).length +
    (includesOld ? beyond : 0);
  if (hasTooManyUnknown({ objectCount, unknownCount }, settings.orphanMaxShare)) {
    return { type: "refused", objectCount, unknownCount };
  }
  const { orphans, ...left } = await classify(deps, unknown, signal);
  const objects = await withoutNeeded(deps, orphans, signal);
  const noted = await note(deps, { objects, sweepStartMs }, settings, signal);
  return { type: "complete", objectCount, old, needed: orphans.length - objects.length, ...left, ...noted };
}

/**
 * A sweep can find up to this many unregistered objects without being considered suspicious, even
 * if they make up most of the bucket.
 */
const MAX_PLAUSIBLE_ORPHANS = 100;

/**
 * Returns whether an object may predate the watch (the time in which the index has seen every
 * registration), so that the index may have lost its registration. An ID from the future comes from
 * a wrong clock, and says nothing.
 *
 * @param sinceMs - the start of the watch, see `OrphanWatch`.
 */
export function isOld(id: string, sinceMs: number | undefined, wallMs: number): boolean {
  const createdMs = ulidTimeMs(id);
  return createdMs < (sinceMs ?? Infinity) || createdMs > wallMs + MAX_STEP_MS;
}

/**
 * Returns whether a sweep found suspiciously many unregistered objects. If so, the index has
 * probably lost track of valid blocks, and none of the objects can safely be removed.
 *
 * @param sweep.unknownCount - the unregistered objects, without the segments that are not
 *   {@link isOld}. No client was told that those were stored, and a bucket that hangs for a minute
 *   leaves hundreds of them.
 * @param sweep.objectCount - the total number of block objects in the bucket.
 */
export function hasTooManyUnknown(
  { objectCount, unknownCount }: { readonly objectCount: number; readonly unknownCount: number },
  maxShare: number,
): boolean {
  return unknownCount > MAX_PLAUSIBLE_ORPHANS && unknownCount > objectCount * maxShare;
}

/**
 * Decides whether an unregistered compaction output is an orphan. The result is one of:
 *
 * - `unfinished`: all of the output's source blocks are still registered, so the job may yet
 *   register the output.
 * - `orphan`: at least one source is no longer registered, so the job can never complete. A rollup
 *   (a downsampled copy) is always an orphan, because a repeated job gives its output another ID.
 * - `unreadable`: the sources cannot be determined, so the object is left alone.
 *
 * @param isRegistered - looks up a block in the index. The lookup must reflect every registration
 *   that was made before the object was found.
 */
export function classifyOutput(
  meta: Pick<BlockMeta, "kind" | "origin"> | undefined,
  isRegistered: (id: string) => boolean,
): "orphan" | "unfinished" | "unreadable" {
  if (meta?.kind.type === "rollup") return "orphan";
  if (!meta?.origin) return "unreadable";
  return meta.origin.sources.every((id) => isRegistered(id)) ? "unfinished" : "orphan";
}

/**
 * Warns about unregistered blocks that were created before the metastore started watching for
 * orphans. We warn whenever a sweep finds more such blocks than the previous sweep did.
 */
function warnOfOld(blockCount: number, logger: Logger): void {
  logger.warn(
    "the bucket has blocks that the index does not know, so queries may miss profiles: rebuild the index, unless a rebuild left them out",
    { blockCount, command: commandForThisServer("rebuild-index") },
  );
}

function report(
  outcome: SweepOutcome,
  { orphanMaxShare }: SweepLoopSettings,
  { clock, logger, metrics }: SweepLoopDeps,
): void {
  metrics.orphanSweeps.inc({ outcome: outcome.type });
  if (outcome.type === "refused") {
    const { objectCount, unknownCount } = outcome;
    logger.error(
      "many objects in the bucket are missing from the index, so no orphan was noted: rebuild the index, and if they remain, raise -metastore.index.orphan-max-share for two days",
      { objectCount, unknownCount, maxShare: orphanMaxShare, command: commandForThisServer("rebuild-index") },
    );
    return;
  }
  const { type: _, ...counts } = outcome;
  metrics.notedOrphans.inc(counts.noted);
  metrics.removedOrphans.inc(counts.removed);
  for (const reason of ["old", "needed", "unfinished", "unreadable"] as const)
    metrics.leftOrphans.set({ reason }, counts[reason]);
  metrics.orphanSweepTime.set(clock.nowMs() / 1000);
  const isNews = counts.noted + counts.removed > 0;
  logger[isNews ? "info" : "debug"]("the bucket was searched for orphans", counts);
}

/**
 * Leaves out the objects that may be the last copy of their profiles. If the bucket was restored
 * from an older copy, it has blocks that the index dropped when they were merged, and lacks the
 * results of those merges. So we spare an orphan if a missing or quarantined block may have
 * replaced it.
 */
async function withoutNeeded(
  { clock, objectStore, state }: SweepDeps,
  orphans: readonly BlockRef[],
  signal: AbortSignal,
): Promise<BlockRef[]> {
  const needed = new Set<BlockRef>();
  for (const [shard, own] of Map.groupBy(orphans, (orphan) => orphan.shard)) {
    const sinceMs = Math.min(...own.map(({ id }) => ulidTimeMs(id)));
    const later = await new TimeSlicer(clock).finish(
      state().index.findRefs(sinceMs, (block) => block.shard === shard),
      signal,
    );
    const merged = later.filter(({ kind }) => kind.type !== "segment" && kind.type !== "rollup");
    const quarantined = merged.filter(({ id }) => state().compaction.notes.isQuarantined(id));
    const faulty = quarantined.concat(await missingBlocks(objectStore, merged, signal));
    for (const orphan of own) if (faulty.some((block) => mayHaveReplaced(block, orphan))) needed.add(orphan);
  }
  return orphans.filter((orphan) => !needed.has(orphan));
}

/**
 * Lists the unregistered block objects in the bucket. Up to {@link MAX_CANDIDATES} old ones (see
 * `isOld`) and as many new ones are returned in `found`, keyed by ID. `beyond` counts the remaining
 * old ones.
 */
async function listUnknown(
  deps: SweepDeps,
  predatesWatch: (id: string) => boolean,
  signal: AbortSignal,
): Promise<{ found: Map<string, Unknown>; objectCount: number; beyond: number }> {
  const found = new Map<string, Unknown>();
  let objectCount = 0;
  const counts = { old: 0, new: 0 };
  for await (const { key, sizeBytes } of listBlockObjects(deps, signal)) {
    const keyParts = parseBlockKey(key);
    if (!keyParts) continue;
    objectCount++;
    const { id, shard, tenant = "" } = keyParts;
    if (deps.state().compaction.isKnown(id)) continue;
    if (counts[predatesWatch(id) ? "old" : "new"]++ < MAX_CANDIDATES)
      found.set(id, { key, id, shard, tenant, kind: presumedKind(tenant), sizeBytes });
  }
  return { found, objectCount, beyond: Math.max(0, counts.old - MAX_CANDIDATES) };
}

/**
 * Removes from `found` every block that has a dead letter. Such a block is not an orphan, because
 * it will either be registered later or be inspected by an operator.
 */
async function dropLetters(
  { objectStore }: SweepDeps,
  found: Map<string, Unknown>,
  signal: AbortSignal,
): Promise<void> {
  // List the pending dead letters before the rejected ones. That way, a letter that moves from
  // pending to rejected in the meantime still appears in at least one listing.
  for (const prefix of [DEAD_LETTERS_PREFIX, REJECTED_LETTERS_PREFIX]) {
    for await (const entry of objectStore.list(prefix, {}, signal)) {
      const parsed = entry.type === "object" ? parseObjectKey(entry.key) : undefined;
      if (parsed?.type === "deadLetter" || parsed?.type === "rejectedLetter") found.delete(parsed.id);
    }
  }
}

/**
 * Determines which of the unregistered objects are orphans. A compaction output is not an orphan as
 * long as a job may still register it. Candidates from an earlier sweep are not read again, because
 * they have already passed this check and the result cannot change.
 */
async function classify(
  deps: SweepDeps,
  unknown: readonly Unknown[],
  signal: AbortSignal,
): Promise<{ orphans: BlockRef[]; unfinished: number; unreadable: number }> {
  const { orphans: watch } = deps.state().compaction;
  const isSure = ({ id }: Unknown): boolean => watch.has(id);
  const orphans: BlockRef[] = unknown.filter(isSure);
  const counts = { unfinished: 0, unreadable: 0 };
  const doubtful = unknown.filter((object) => !isSure(object));
  const read = async (object: Unknown) => ({ object, outcome: await readBlock(deps, object, signal) });
  for await (const { object, outcome } of mapAhead(doubtful, CONCURRENT_READS, read)) {
    if (outcome.type === "gone") continue;
    const meta = outcome.type === "read" ? outcome.meta : undefined;
    const { index } = deps.state();
    const verdict =
      object.kind.type === "segment" ? classifySegment(outcome) : classifyOutput(meta, (id) => index.has(id));
    if (verdict === "orphan") orphans.push(object);
    else counts[verdict]++;
  }
  return { orphans, ...counts };
}

/** A segment is an orphan even if it is corrupt, but not if it may have another format. */
function classifySegment(outcome: ReadOutcome): "orphan" | "unreadable" {
  const kind = outcome.type === "rejected" ? outcome.rejection.kind : undefined;
  return kind === "unsupported" || kind === "unreadable" ? "unreadable" : "orphan";
}

/**
 * Records the orphans in the log, using as many commands as needed. The last command marks the end
 * of the sweep, so we send one command even if there are no orphans.
 */
async function note(
  { proposer }: SweepDeps,
  { objects, sweepStartMs }: { objects: readonly BlockRef[]; sweepStartMs: number },
  { orphanGraceMs: graceMs }: SweepSettings,
  signal: AbortSignal,
): Promise<OrphansNoted> {
  const sum = { noted: 0, removed: 0 };
  for (let start = 0; start === 0 || start < objects.length; start += BATCH) {
    const batch = objects.slice(start, start + BATCH);
    const isLast = start + BATCH >= objects.length;
    const notes = { objects: batch, sweepStartMs, isLast, graceMs };
    const result = await proposer.propose((envelope) => encodeNoteOrphans(notes, envelope), signal);
    invariant(result.type === "orphans-noted", `unexpected result of noting orphans: type=${result.type}`);
    sum.noted += result.noted;
    sum.removed += result.removed;
  }
  return sum;
}
