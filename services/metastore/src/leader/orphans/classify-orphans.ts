import type { BlockMeta } from "@hearth/block";
import { ulidTimeMs } from "@hearth/runtime";
import { MAX_STEP_MS } from "../../compaction/orphans/orphan-watch.ts";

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
 * @param sweep.unknownCount - leaves out the segments from within the watch. None of those was
 *   acknowledged, and a bucket that hangs for a minute leaves hundreds of them.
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
