import type { NoteOrphansCommand } from "@hearth/proto/hearth/metastore/v1";
import { isUlid } from "@hearth/runtime";
import { type BlockRef, presumedKind } from "../../block-index/block-ref.ts";
import { isTenant } from "../../block-index/check-block.ts";

/**
 * The unregistered objects that a sweep found in the bucket. The results of one sweep may be split
 * across several commands.
 */
export interface OrphanNotes {
  /** The objects that were found, as parsed from their keys. See {@link presumedKind}. */
  readonly objects: readonly BlockRef[];
  /** The time at which the sweep started, according to the timestamps in the replicated log. */
  readonly sweepStartMs: number;
  /** Whether this command completes the sweep. */
  readonly isLast: boolean;
  /**
   * The grace period, measured in log time (see `Now`). An object is removed only if it was first
   * seen at least this long before the current sweep started.
   */
  readonly graceMs: number;
}

/** Result of a `NoteOrphans` command. */
export interface OrphansNoted {
  /** The number of unregistered objects that were seen for the first time. */
  readonly noted: number;
  /** The number of objects that this command scheduled for removal. */
  readonly removed: number;
}

const MAX_SHARD = 0xffff_ffff;

/**
 * Decodes and validates a `NoteOrphans` command.
 *
 * @returns the decoded notes, or an error message if the command is invalid.
 */
export function orphanNotesFromWire(wire: NoteOrphansCommand): OrphanNotes | string {
  const objects: BlockRef[] = [];
  for (const { block: id, tenant, shard, sizeBytes: bytes } of wire.objects) {
    const sizeBytes = Number(bytes);
    const isValid =
      isUlid(id) &&
      (tenant === "" || isTenant(tenant)) &&
      shard >= 1 &&
      shard <= MAX_SHARD &&
      Number.isSafeInteger(sizeBytes);
    if (!isValid) return "an orphan's place is invalid";
    objects.push({ id, tenant, shard, kind: presumedKind(tenant), sizeBytes });
  }
  const { isLast } = wire;
  const sweepStartMs = Number(wire.sweepBeganMs);
  const graceMs = Number(wire.graceMs);
  const areTimes = [sweepStartMs, graceMs].every((ms) => Number.isSafeInteger(ms) && ms >= 0);
  return areTimes ? { objects, sweepStartMs, isLast, graceMs } : "a time of a sweep is invalid";
}
