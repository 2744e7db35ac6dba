import { compareKinds } from "@hearth/block";
import { ulidTimeMs } from "@hearth/runtime";
import type { BlockRef } from "../block-index/block-ref.ts";
import type { AffectedBlock, AffectedBlocks } from "../deletions/deletion-scopes.ts";
import type { JobTable } from "../compaction/job-table.ts";
import type { BlockNotes } from "../compaction/block-notes.ts";

/** The state from which rewrites are planned. */
export interface RewriteView {
  readonly affected: AffectedBlocks;
  readonly jobs: JobTable;
  readonly notes: BlockNotes;
  /** The time on the wall clock. */
  readonly nowMs: number;
  readonly rewriteDelayMs: number;
}

/**
 * The maximum number of fully deleted blocks that one command removes. The limit keeps each command
 * quick to apply.
 */
const COVERED_BATCH = 500;

/**
 * Returns the blocks that must be rewritten to drop their deleted rows, sorted by kind and then
 * oldest first. Each block gets its own job.
 *
 * Normal merges also drop deleted rows, so we rewrite a block only if it has not been merged within
 * the rewrite delay. Low-level blocks are merged quickly and rarely need a rewrite.
 */
export function dueRewrites(view: RewriteView): BlockRef[] {
  const { affected } = view;
  if (affected.count === 0) return [];
  const due: BlockRef[] = [];
  for (const block of affected.all()) {
    if (isDue(block, view) && !view.jobs.ofBlock(block.ref.id)) due.push(block.ref);
  }
  return due.sort((a, b) => compareKinds(a.kind, b.kind) || (a.id < b.id ? -1 : 1));
}

/** Returns up to {@link COVERED_BATCH} blocks that contain only deleted rows, sorted by ID. */
export function coveredBlocks(affected: AffectedBlocks): BlockRef[] {
  if (affected.coveredCount === 0) return [];
  const covered = [...affected.all()].filter(({ isCovered }) => isCovered).map(({ ref }) => ref);
  return covered.sort((a, b) => (a.id < b.id ? -1 : 1)).slice(0, COVERED_BATCH);
}

function isDue({ ref, sinceMs }: AffectedBlock, { notes, nowMs, rewriteDelayMs }: RewriteView): boolean {
  // A time in the future comes from a clock that was ahead, and we do not wait for it.
  const isOver = (startMs: number): boolean => startMs > nowMs || nowMs - startMs >= rewriteDelayMs;
  // The block itself must be old enough too, so that a normal merge can pick it up first.
  return !notes.isQuarantined(ref.id) && isOver(sinceMs) && isOver(ulidTimeMs(ref.id));
}
