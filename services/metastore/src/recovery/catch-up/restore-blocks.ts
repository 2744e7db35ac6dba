import { isDerived, maySucceed } from "@hearth/block";
import { UnavailableError } from "@hearth/errors";
import { blockObjectKey, type ObjectStore } from "@hearth/object-store";
import { mapAhead, type Clock, type Random } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";
import { commandForThisServer } from "@hearth/config";
import { parseBlockKey, type Refusal } from "../../bucket/judge-object.ts";
import { listBlockObjects, type ListedObject } from "../../bucket/list-blocks.ts";
import { readBlock, type ReadBlock } from "../../bucket/read-block.ts";
import type { MetastoreState } from "../../state/metastore-state.ts";
import { BlockRegistration } from "../rebuild/block-registration.ts";
import { defaultRebuildSettings, rebuildIndex, type RebuildDeps } from "../rebuild/rebuild-index.ts";
import { judgeRecent, type RecentBlock } from "./judge-recent.ts";
import { expectSupported } from "../../bucket/check-formats.ts";
import { isThere, missingOf } from "../../bucket/look-up.ts";
import { type BlockPlace, placeOf } from "../../block-index/block-place.ts";
import { successorsOf } from "../../planning/successors.ts";

export interface RestoreBlocksDeps extends Pick<RebuildDeps, "index"> {
  readonly pruning: NonNullable<RebuildDeps["pruning"]>;
  readonly objectStore: Pick<ObjectStore, "getRange" | "head" | "list">;
  readonly state: () => MetastoreState;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/**
 * How long before its registration an object may have been stored. This also allows for a
 * difference between our clock and the bucket's.
 */
const MARGIN_MS = 5 * 60_000;

interface RecentObject extends ListedObject {
  readonly id: string;
  readonly isSegment: boolean;
}

/**
 * Adds the blocks to the index that were stored after it was last known to be complete. Call this
 * on the leader, while compaction is paused. For a current index, it costs one listing, and reading
 * the metadata of the blocks that were compacted in the last minutes.
 *
 * @throws if the bucket or the log fails. The call can be repeated.
 */
export async function restoreBlocks(
  deps: RestoreBlocksDeps,
  completeUntilMs: number,
  signal: AbortSignal,
): Promise<void> {
  const { objectStore, state } = deps;
  const objects: RecentObject[] = [];
  for await (const object of listBlockObjects(deps, signal)) {
    const place = object.modifiedUnixMs >= completeUntilMs - MARGIN_MS && parseBlockKey(object.key);
    if (place) objects.push({ ...object, id: place.id, isSegment: place.tenant === undefined });
  }
  const segments = objects.filter(({ isSegment }) => isSegment);
  const recent: RecentBlock[] = segments.map(({ id }) => ({ id, sources: undefined }));
  const outputs = objects.filter(({ isSegment }) => !isSegment);
  /** Registering a rollup is safe too: if it is unknown, that gets it removed. */
  const rollups = new Set<string>();
  const unknown: BlockPlace[] = [];
  for await (const { meta } of readAll(deps, outputs, signal)) {
    recent.push({ id: meta.id, sources: meta.origin?.sources });
    if (isDerived(meta)) rollups.add(meta.id);
    else if (!state().compaction.isKnown(meta.id)) unknown.push(placeOf(meta));
  }
  const verdict = await judgeRecent(recent, {
    isRegistered: (id) => state().index.has(id),
    isBuried: (id) => state().compaction.tombstones.has(id),
    async isStored(id) {
      const block = state().index.get(id);
      return block !== undefined && (await isThere(objectStore, blockObjectKey(block), signal));
    },
  });
  if (verdict.type === "rebuild") {
    if (!(await isOlderCopy(deps, unknown, signal))) return rebuild(deps, signal);
    // Giving up the newer blocks is left to the operator, who may have mounted the wrong disk.
    deps.logger.error(
      "the bucket seems to be an older copy: put the current one back, or finish the restore",
      { command: commandForThisServer("rebuild-index", "-after-restore") },
    );
    return;
  }
  const wanted = new Set(verdict.segments);
  if (wanted.size > 0)
    await register(
      deps,
      objects.filter(({ id, isSegment }) => wanted.has(id) && (isSegment || rollups.has(id))),
      signal,
    );
}

/**
 * Returns whether the index has long merged the `unknown` blocks, into some that the bucket lacks.
 */
async function isOlderCopy(
  { objectStore, state }: RestoreBlocksDeps,
  unknown: readonly BlockPlace[],
  signal: AbortSignal,
): Promise<boolean> {
  const { compaction, index } = state();
  if (!unknown.every((block) => compaction.tombstones.watermarks.covers(block))) return false;
  const missing = await missingOf(objectStore, successorsOf(index, unknown), signal);
  // A missing block of the same level may instead be the source of an unknown rewrite.
  return missing.some((block) =>
    unknown.some((source) => block.level > source.level && maySucceed(block, source)),
  );
}

async function register(
  deps: RestoreBlocksDeps,
  objects: readonly RecentObject[],
  signal: AbortSignal,
): Promise<void> {
  const { maxBatchBlocks: maxCount, maxBatchBytes: maxBytes } = defaultRebuildSettings;
  let blockCount = 0;
  const onAnswer = ({ key }: ReadBlock, reason: string | undefined): void => {
    if (reason === undefined) blockCount++;
    else warnOf({ key, kind: "refused", reason }, deps.logger);
  };
  const registration = new BlockRegistration({ maxCount, maxBytes }, { ...deps, onAnswer });
  for await (const block of readAll(deps, objects, signal)) await registration.add(block, signal);
  await registration.flush(signal);
  deps.logger.info("registered recent segments that the index did not know", { blockCount });
}

async function rebuild(deps: RestoreBlocksDeps, signal: AbortSignal): Promise<void> {
  const { logger } = deps;
  logger.warn("the index does not match the bucket, and is being rebuilt; queries carry a warning meanwhile");
  const observer = {
    onRefusal: (refusal: Refusal) => warnOf(refusal, logger),
    onDoubt: (key: string) => logger.warn("queries may count the profiles of a block twice", { key }),
    onProgress() {},
  };
  const settings = { ...defaultRebuildSettings, removesMissing: true };
  const { counts, outdatedCount, droppedCount } = await rebuildIndex({ ...deps, observer }, settings, signal);
  signal.throwIfAborted();
  if (counts.refused.has("unreadable")) throw new UnavailableError("some blocks could not be read");
  logger.info("the index has caught up with the bucket", {
    registered: counts.registered,
    outdatedCount,
    droppedCount,
  });
}

/** Reads the metadata of blocks. Damaged ones are skipped, since trying again would not help. */
async function* readAll(
  deps: RestoreBlocksDeps,
  objects: readonly RecentObject[],
  signal: AbortSignal,
): AsyncGenerator<ReadBlock> {
  const read = (object: RecentObject) => readBlock(deps, object, signal);
  for await (const outcome of mapAhead(objects, defaultRebuildSettings.readConcurrency, read)) {
    expectSupported(outcome);
    if (outcome.type === "read") yield outcome;
    if (outcome.type !== "refused") continue;
    const { key, kind, reason } = outcome.refusal;
    if (kind === "unreadable") throw new UnavailableError(`${reason}: key=${key}`);
    warnOf(outcome.refusal, deps.logger);
  }
}

function warnOf(refusal: Refusal, logger: Logger): void {
  logger.warn("an object in the bucket cannot be registered", { ...refusal });
}
