import { ulidTimeMs } from "@hearth/runtime";
import type { BlockPlace } from "../block-index/block-place.ts";
import type { TouchedBlock, TouchedBlocks } from "../deletions/touched-blocks.ts";
import type { JobTable } from "./job-table.ts";
import type { BlockNotes } from "./block-notes.ts";

/** The state from which rewrites are planned. */
export interface RewriteView {
  readonly touched: TouchedBlocks;
  readonly jobs: JobTable;
  readonly notes: BlockNotes;
  /** Log time. */
  readonly nowMs: number;
  readonly rewriteDelayMs: number;
}

/** Maximum number of covered blocks that a command removes, so that applying it stays fast. */
const COVERED_BATCH = 500;

/**
 * Returns the blocks that still contain deleted rows because no merge picked them up in time. Each
 * is rewritten by itself. Low levels come first, then older blocks. Most blocks of low levels are
 * merged before they are due.
 */
export function dueRewrites(view: RewriteView): BlockPlace[] {
  const { touched } = view;
  if (touched.count === 0) return [];
  const busy = view.jobs.blockIds();
  const due: BlockPlace[] = [];
  for (const block of touched.all()) {
    if (isDue(block, view) && !busy.has(block.place.id)) due.push(block.place);
  }
  return due.sort((a, b) => a.level - b.level || (a.id < b.id ? -1 : 1));
}

export function hasDueRewrite(view: RewriteView): boolean {
  return view.touched.count > 0 && dueRewrites(view).length > 0;
}

/** Returns up to {@link COVERED_BATCH} blocks that contain only deleted rows, sorted by id. */
export function coveredBlocks(touched: TouchedBlocks): BlockPlace[] {
  if (touched.coveredCount === 0) return [];
  const covered = [...touched.all()].filter(({ isCovered }) => isCovered).map(({ place }) => place);
  return covered.sort((a, b) => (a.id < b.id ? -1 : 1)).slice(0, COVERED_BATCH);
}

function isDue({ place, sinceMs }: TouchedBlock, { notes, nowMs, rewriteDelayMs }: RewriteView): boolean {
  if (notes.isQuarantined(place.id) || nowMs - sinceMs < rewriteDelayMs) return false;
  // Late blocks also get time to be merged first, unless the id shows that the writer's clock was
  // ahead.
  const ageMs = nowMs - ulidTimeMs(place.id);
  return ageMs < 0 || ageMs >= rewriteDelayMs;
}
