/**
 * Divides a range between rollups (downsampled copies of blocks) and blocks. Rollups serve whole
 * hours, and blocks all the time before, between and after them. Every leaf (one backend's share)
 * is told which times the rollups serve, so no profile counts twice.
 */
import { rollupPeriodOf, type TimeSpan, SAMPLING_INTERVALS, kindOfLevel } from "@hearth/block";
import { type Dataset, SectionKind } from "@hearth/proto/hearth/block/v1";
import type { Stepwise } from "@hearth/runtime";
import { HOUR_MS } from "@hearth/runtime/time-units";
import { BlockRoles } from "./block-roles.ts";
import { planBlocks, type PlanBounds, planQuery, type QueryLeaf, readBytesOf } from "./plan-query.ts";
import { type PlannedBlock, TIME_SERIES_SECTIONS, sectionBytes } from "./planned-blocks.ts";
import { type QueryScope, boundsOf, leafRange } from "./query-scope.ts";
import { sum } from "./choose-sampling-interval.ts";

export interface PlannedLeaf extends QueryLeaf<PlannedBlock> {
  /**
   * Lowers this leaf's sampling interval (the most that one retained sample stands for) below the
   * query's, by this many entries of `SAMPLING_INTERVALS`.
   */
  readonly refinement?: number;
  /** See `neighbor_blocks` in `query.proto`. */
  readonly neighbors?: readonly PlannedBlock[];
}

export interface Layout {
  readonly leaves: readonly PlannedLeaf[];
  readonly readBytes: number;
  /** The times that are read from rollups instead of blocks. */
  readonly rolledUp?: (TimeSpan & { readonly tenant: string })[];
}

/**
 * A dataset stores several subsamples (subsets of its samples), and leaves are sized before one is
 * chosen. The chosen one usually has about this share of their bytes.
 */
const USUAL_RETAINED_SHARE = 1 / 16;

/**
 * A step that lies only partly in the range gets a proportionally smaller sampling interval. We
 * treat it as at least this share of a whole step, which limits how fine its data can get.
 */
const MIN_STEP_SHARE = 1 / 64;

/**
 * The last profiles of an hour usually last at most this far into the next. If the range ends
 * within that time, we cannot tell how much of the hour's sum lies in the range.
 */
const USUAL_REACH_MS = 2 * 60_000;

/** Returns the whole hours, or the whole steps of a series, that rollups may serve. */
export function rollupWindowOf({ range, allowedDownsampling, proration }: QueryScope): TimeSpan | undefined {
  if (!allowedDownsampling?.hours && !allowedDownsampling?.minutes) return undefined;
  const untilMs = range.endMs + 1 - (proration ? USUAL_REACH_MS : 0);
  const { startMs, endMs, stepMs } = allowedDownsampling.steps ?? {
    ...range,
    endMs: untilMs,
    stepMs: HOUR_MS,
  };
  const window = {
    startMs: Math.ceil(Math.max(0, startMs) / stepMs) * stepMs,
    endMs: Math.floor(endMs / stepMs) * stepMs,
  };
  return window.startMs < window.endMs ? window : undefined;
}

/** Plans a query that reads every row of blocks, none of which may be a rollup. */
export function* layOutExact(
  blocks: readonly PlannedBlock[],
  scope: QueryScope,
  bounds: PlanBounds,
): Stepwise<Layout> {
  const roles = yield* BlockRoles.of(blocks, scope);
  const { leaves, readBytes } = yield* planQuery(
    roles.counted.map((block) => withLikelyBytes(block, scope)),
    boundsOf(scope, bounds),
  );
  return { leaves: yield* completed(leaves, roles, scope), readBytes };
}

/**
 * Plans a query that reads downsampled data. Any rollups must be those for {@link rollupWindowOf}.
 */
export function* layOutDownsampled(
  found: readonly PlannedBlock[],
  scope: QueryScope,
  bounds: PlanBounds,
): Stepwise<Layout> {
  const [rollups, others]: [PlannedBlock[], PlannedBlock[]] = [[], []];
  for (const block of found) {
    const readBytes = sum(block.meta.datasets.map((dataset) => downsampledBytes(dataset, scope)));
    (kindOfLevel(block.meta.level).type === "rollup" ? rollups : others).push({ ...block, readBytes });
    yield;
  }
  const window = rollupWindowOf(scope);
  if (!window || rollups.length === 0) return yield* layOutExact(others, scope, bounds);

  const roles = yield* BlockRoles.of(others, scope);
  const blocks = roles.counted;
  const own = boundsOf(scope, bounds);
  const leaves: PlannedLeaf[] = (yield* planBlocks(rollups, own)).leaves.map((leaf) => clipped(leaf, window));
  for (const { refinement, ...span } of spansOf(window, scope)) {
    const inSpan = blocks.filter(
      ({ minTimeMs, maxTimeMs }) => minTimeMs < span.endMs && maxTimeMs >= span.startMs,
    );
    for (const leaf of (yield* planQuery(inSpan, own)).leaves)
      leaves.push({ ...clipped(leaf, span), refinement });
  }
  const rolledUp = rollups
    .map(({ meta, minTimeMs }) => ({ meta, ...rollupPeriodOf(kindOfLevel(meta.level), minTimeMs)! }))
    .map(({ meta, startMs, endMs }) => ({
      tenant: meta.stringTable[meta.tenant] ?? "",
      startMs: Math.max(startMs, window.startMs),
      endMs: Math.min(endMs, window.endMs),
    }));
  const all = [...rollups, ...blocks];
  const readBytes = readBytesOf(all, bounds);
  // Each leaf works through the names of all its functions, so one is much cheaper than several.
  const fitsOneLeaf =
    !scope.allowedDownsampling?.steps && readBytes + all.length * own.blockCostBytes <= own.leafBytes;
  const chosen = fitsOneLeaf ? [{ blocks: all, fromMs: -Infinity, beforeMs: Infinity }] : leaves;
  return { leaves: yield* completed(chosen, roles, scope), readBytes, rolledUp };
}

/** Returns the blocks of a leaf in the order of its request, in which the neighbors come last. */
export function requestedBlocks({ blocks, neighbors = [] }: PlannedLeaf): readonly PlannedBlock[] {
  return neighbors.length === 0 ? blocks : [...blocks, ...neighbors];
}

/** Drops the leaves that have no time within the range, and gives the others their neighbors. */
function* completed(
  leaves: readonly PlannedLeaf[],
  roles: BlockRoles,
  scope: QueryScope,
): Stepwise<PlannedLeaf[]> {
  const kept: PlannedLeaf[] = [];
  for (const leaf of leaves.filter((each) => hasTime(each, scope))) {
    const neighbors = yield* roles.neighborsOf(leaf);
    kept.push(neighbors.length === 0 ? leaf : { ...leaf, neighbors });
  }
  return kept;
}

/**
 * Splits off a chart's partial first and last steps. They need as many samples as a whole step but
 * have less data, so they are read with a finer sampling interval.
 */
function spansOf(
  window: TimeSpan,
  { allowedDownsampling }: QueryScope,
): (TimeSpan & { refinement: number })[] {
  const steps = allowedDownsampling?.steps;
  if (!steps) return [{ startMs: -Infinity, endMs: Infinity, refinement: 0 }];
  const refinementOf = (lengthMs: number): number =>
    lengthMs &&
    SAMPLING_INTERVALS.findIndex((factor) => factor * Math.max(MIN_STEP_SHARE, lengthMs / steps.stepMs) >= 1);
  return [
    { startMs: -Infinity, endMs: window.startMs, refinement: refinementOf(window.startMs - steps.startMs) },
    { ...window, refinement: 0 },
    { startMs: window.endMs, endMs: Infinity, refinement: refinementOf(steps.endMs - window.endMs) },
  ];
}

function downsampledBytes(dataset: Dataset, { allowedDownsampling, sections }: QueryScope): number {
  const bytesOf = (wanted: SectionKind): number =>
    Number(dataset.optionalSections.find(({ kind }) => kind === wanted)?.sizeBytes ?? 0);
  const rowBytes = bytesOf(SectionKind.HOURS) + sectionBytes(dataset, TIME_SERIES_SECTIONS);
  if (allowedDownsampling?.reads === "totals")
    return (allowedDownsampling.minutes && bytesOf(SectionKind.MINUTES)) || rowBytes;
  const retainedBytes = Math.ceil(USUAL_RETAINED_SHARE * bytesOf(SectionKind.RETAINED));
  return retainedBytes > 0 ? rowBytes + retainedBytes : sectionBytes(dataset, sections);
}

/**
 * Lowers the predicted read size of a block whose timestamps are outside the range. Few of its
 * profiles last into the range, so we rarely need its samples.
 */
function withLikelyBytes(block: PlannedBlock, { proration }: QueryScope): PlannedBlock {
  if (!proration || (block.maxTimeMs >= proration.startMs && block.minTimeMs < proration.endMs)) return block;
  const rowBytes = sum(block.meta.datasets.map((dataset) => sectionBytes(dataset, TIME_SERIES_SECTIONS)));
  return { ...block, readBytes: Math.min(block.readBytes, rowBytes) };
}

function clipped(leaf: PlannedLeaf, { startMs, endMs }: TimeSpan): PlannedLeaf {
  return { ...leaf, fromMs: Math.max(leaf.fromMs, startMs), beforeMs: Math.min(leaf.beforeMs, endMs) };
}

/** Blocks can extend beyond the range, so dividing them by time can give leaves outside it. */
function hasTime(leaf: PlannedLeaf, scope: QueryScope): boolean {
  const { startTimeMs, endTimeMs } = leafRange(scope, leaf);
  return startTimeMs <= endTimeMs;
}
