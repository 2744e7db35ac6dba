/**
 * Decides which of a tenant's blocks belong in the index.
 *
 * Besides those, a bucket has the sources of recent merges, and the outputs of jobs that were never
 * completed. Each block lists the segments (the blocks in which profiles were first stored) that it
 * stems from (its lineage), so the task is to choose blocks that have every segment exactly once.
 * We take the output of the latest job first, and skip whatever overlaps an earlier choice. That is
 * right because a job only reads registered blocks: an older block that overlaps its output is
 * either part of it, or was never registered.
 *
 * Say that a worker stored {a, b} and died, and the next job merged {b, c}. We choose {b, c}, skip
 * {a, b}, and choose the segment a.
 */
import { type BlockMeta, SegmentSet, compareKinds } from "@hearth/block";
import { type Stepwise, ulidTimeMs } from "@hearth/runtime";

export interface Candidate extends Pick<BlockMeta, "id" | "kind" | "origin"> {
  /**
   * A `suspect` block, such as one that was found faulty, is chosen only if it has segments that no
   * other has. A `barred` one may overlap an unreadable block. It is never chosen, but we want to
   * know whether others replace it.
   */
  readonly trust: "sound" | "suspect" | "barred";
}

/** A candidate that is neither chosen nor replaced has segments that no chosen block has. */
export interface Choice {
  readonly chosen: ReadonlySet<string>;
  /** Maps each block that is not needed to the chosen ones that have its segments. */
  readonly replaced: ReadonlyMap<string, readonly string[]>;
}

interface Traced extends Candidate {
  readonly segments: SegmentSet;
}

/** The result does not depend on the order of the candidates. */
export function* chooseBlocks(candidates: readonly Candidate[]): Stepwise<Choice> {
  const all = yield* trace(candidates.toSorted(latestFirst));
  const eligible = ["sound", "suspect"].flatMap((wanted) => all.filter(({ trust }) => trust === wanted));
  let best = yield* selectDisjoint(eligible);
  // If objects were lost or are corrupt, a skipped block may have more than those that we chose.
  for (const block of eligible) {
    yield;
    if (best.covered.contains(block.segments)) continue;
    const other = yield* selectDisjoint([block, ...best.selected, ...eligible]);
    if (other.covered.contains(best.covered)) best = other;
  }
  const { selected, covered } = best;
  const chosen = new Set(selected.map(({ id }) => id));
  const merged = selected.filter(({ kind }) => kind.type !== "segment");
  const replaced = new Map<string, string[]>();
  for (const { id, kind, segments } of all) {
    yield;
    if (chosen.has(id) || !covered.contains(segments)) continue;
    const replacements = (kind.type === "segment" ? merged : selected).filter((other) =>
      other.segments.overlaps(segments),
    );
    replaced.set(
      id,
      replacements.map((other) => other.id),
    );
  }
  return { chosen, replaced };
}

/** Returns the earliest time in the ID of any segment that the block stems from. */
export function oldestMsOf({ id, origin }: Pick<BlockMeta, "id" | "origin">): number {
  return origin?.lineage?.oldestMs ?? ulidTimeMs(id);
}

function* selectDisjoint(blocks: readonly Traced[]): Stepwise<{ selected: Traced[]; covered: SegmentSet }> {
  const selected: Traced[] = [];
  const covered = new SegmentSet();
  for (const block of blocks) {
    yield;
    if (covered.overlaps(block.segments)) continue;
    selected.push(block);
    covered.add(block.segments);
  }
  return { selected, covered };
}

/**
 * Finds the segments of each block. A block without a lineage stands for itself, as it does in the
 * lineages of later merges. It is a segment, or a script has generated it.
 */
function* trace(candidates: readonly Candidate[]): Stepwise<Traced[]> {
  const traced: Traced[] = [];
  for (const candidate of candidates) {
    yield;
    const lineage = candidate.origin?.lineage;
    const segments = lineage ? SegmentSet.parse(lineage.segments) : SegmentSet.of([candidate.id]);
    traced.push({ ...candidate, segments });
  }
  return traced;
}

/** Sorts by the fencing token of the job that wrote each block, so segments come last. */
function latestFirst(a: Candidate, b: Candidate): number {
  return (
    (b.origin?.lineage?.token ?? 0) - (a.origin?.lineage?.token ?? 0) ||
    compareKinds(b.kind, a.kind) ||
    (a.id < b.id ? 1 : -1)
  );
}
