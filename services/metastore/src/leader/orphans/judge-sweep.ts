import type { BlockMeta } from "@hearth/block";

/**
 * Up to this many unknown objects never raise suspicion, even if they make up most of the bucket.
 */
const MAX_BELIEVED = 100;

/**
 * Whether so many objects are unknown that the index has probably lost them. Then nothing may be
 * removed.
 *
 * @param sweep.objectCount - all objects of blocks in the bucket.
 */
export function hasTooManyUnknown(
  { objectCount, unknownCount }: { readonly objectCount: number; readonly unknownCount: number },
  maxShare: number,
): boolean {
  return unknownCount > MAX_BELIEVED && unknownCount > objectCount * maxShare;
}

/**
 * Classifies an unknown output of a compaction job:
 *
 * - `unfinished`: all sources are still registered, so the job may yet register this output. Once a
 *   source is gone, it never will.
 * - `orphan`: a source is no longer registered.
 * - `unreadable`: the sources are unknown, so the object is left alone.
 *
 * @param isRegistered - must include everything registered before the object was found.
 */
export function judgeOutput(
  origin: BlockMeta["origin"],
  isRegistered: (id: string) => boolean,
): "orphan" | "unfinished" | "unreadable" {
  if (!origin) return "unreadable";
  return origin.sources.every((id) => isRegistered(id)) ? "unfinished" : "orphan";
}
