import { type IdSelector, type Proration, selectsIds } from "@hearth/analysis/selections";
import { type TimeSpan, DOWNSAMPLED_KINDS, kindOfLevel } from "@hearth/block";
import { MAX_EFFECTIVE_DURATION_MS, NEIGHBOR_MS } from "@hearth/profile/cadence";
import type { SectionKind } from "@hearth/proto/hearth/block/v1";

import type { PlanBounds, QueryLeaf } from "./plan-query.ts";
import type { Matcher } from "../request/selectors.ts";
import type { QueryRange } from "../request/time-range.ts";
import type { PlannedBlock } from "./planned-blocks.ts";

/** Selects the profiles that a query reads. */
export interface QueryScope {
  /** The tenants to query, in sorted order. There is always at least one. */
  readonly tenants: readonly string[];
  readonly range: QueryRange;
  /** The label matchers. A profile is selected only if it satisfies all of them. */
  readonly matchers: readonly Matcher[];
  /** The sections that the query reads from each dataset. */
  readonly sections: readonly SectionKind[];
  /** Says which coarser data may be read to meet the query's time budget. By default, none. */
  readonly allowedDownsampling?: AllowedDownsampling | undefined;
  /** A lower limit than usual on the leaves (backend calls), for a query with large results. */
  readonly maxLeaves?: number;
  /**
   * Whether a row that sums the profiles of an interval, such as an hour, is read if that interval
   * overlaps the range, even if the row's timestamp is outside it.
   */
  readonly wholeSums?: boolean;
  /** If unset, profiles count whole, by their timestamp. */
  readonly proration?: Proration | undefined;
  /** Whether to skip the datasets whose metadata shows that they have no sums by endpoint. */
  readonly onlyEndpoints?: boolean;
  /** Whether backends probably buffer all rows of a leaf, to infer their durations. */
  readonly keepsRows?: boolean;
}

/**
 * Describes the downsampled data that a query may read in place of all rows and samples. It does so
 * if reading everything is predicted to exceed its budget: the CPU time that the setting
 * `-querier.time-budget` gives to each query.
 */
export interface AllowedDownsampling {
  /** Whether the query needs only the totals of rows, which stay exact, or their samples. */
  readonly reads: "totals" | "samples";
  /**
   * Whether the query can use rows that were summed by minute, and by hour. The subsamples (subsets
   * of the samples) in a rollup (a downsampled copy of blocks) belong to rows of an hour, so a
   * query for samples can use rollups only with `hours`.
   */
  readonly minutes?: boolean;
  readonly hours: boolean;
  /** The share of the budget that an exact result may be predicted to take. By default, all. */
  readonly exactShare?: number;
  /**
   * The share of the budget that reading subsamples may take, by default half. A query that does
   * more with the data than a flame graph sets a lower one.
   */
  readonly share?: number;
  /** How many samples to read from the subsamples, if fewer than usual will do. */
  readonly retainedCount?: number;
  /** With fewer samples the result is of no use, so a small budget is extended to get them. */
  readonly minRetainedCount?: number;
  /** If above 0, the result keeps only this many of the largest series. */
  readonly maxSeries?: number;
  /** If the result is a time series, its steps. They start at multiples of their length. */
  readonly steps?: TimeSpan & { readonly stepMs: number };
}

/**
 * Lets a query for samples be estimated. A lookup by ID must be exact, because subsamples have no
 * IDs, so it gets undefined.
 */
export function allowSubsamples(
  selector: IdSelector | undefined,
  more: Partial<AllowedDownsampling> = {},
): AllowedDownsampling | undefined {
  return selectsIds(selector) ? undefined : { reads: "samples", hours: true, ...more };
}

/** Leaves that buffer their rows are this many times smaller. */
const LEAF_SIZE_DIVISOR = 8;

export function boundsOf(
  { maxLeaves = Infinity, keepsRows, proration }: QueryScope,
  usual: PlanBounds,
): PlanBounds {
  const divisor = keepsRows ? LEAF_SIZE_DIVISOR : 1;
  return {
    ...usual,
    maxLeaves: Math.min(usual.maxLeaves, maxLeaves),
    leafBytes: usual.leafBytes / divisor,
    blockCostBytes: usual.blockCostBytes / divisor,
    ...(proration && { minLeafMs: 2 * NEIGHBOR_MS }),
  };
}

/**
 * Returns the range of timestamps to read, which can be wider than the query's range.
 * `blockResolutionMs` is the interval over which a block's rows were summed, or 0 if they are
 * single profiles. The default is the longest such interval.
 */
export function outerRange(
  { range, wholeSums, proration }: QueryScope,
  blockResolutionMs = DOWNSAMPLED_KINDS.at(-1)!.resolutionMs,
): QueryRange {
  if (proration) return withMargins(range);
  const resolutionMs = wholeSums && blockResolutionMs;
  if (!resolutionMs) return range;
  const floor = (timeMs: number): number => Math.floor(timeMs / resolutionMs) * resolutionMs;
  return { startMs: floor(range.startMs), endMs: floor(range.endMs) + resolutionMs - 1 };
}

/**
 * Returns the timestamps that can matter for a prorated range. Earlier profiles can reach into it, and
 * have neighbors of their own. Later sums can too, because they have the time of their last profile.
 * The metadata of the blocks in this time then tells which of them do.
 */
export function withMargins({ startMs, endMs }: QueryRange): QueryRange {
  return {
    startMs: startMs - MAX_EFFECTIVE_DURATION_MS - NEIGHBOR_MS,
    endMs: endMs + MAX_EFFECTIVE_DURATION_MS,
  };
}

/** Tells whether a block that the metastore has found in the {@link outerRange} is of interest. */
export function isInScope({ meta, minTimeMs, maxTimeMs }: PlannedBlock, scope: QueryScope): boolean {
  const { startMs, endMs } = outerRange(scope, kindOfLevel(meta.level).resolutionMs ?? 0);
  return !scope.wholeSums || (minTimeMs <= endMs && maxTimeMs >= startMs);
}

/** Returns the intersection of the query's time range and the leaf's time range. */
export function leafRange(
  scope: QueryScope,
  { blocks, fromMs, beforeMs }: QueryLeaf<PlannedBlock>,
): { startTimeMs: bigint; endTimeMs: bigint; wholeEndMs: true } {
  const resolutionMs = blocks.reduce(
    (coarsest, { meta }) => Math.max(coarsest, kindOfLevel(meta.level).resolutionMs ?? 0),
    0,
  );
  const { startMs, endMs } = outerRange(scope, resolutionMs);
  const range = { startMs: Math.max(startMs, fromMs), endMs: Math.min(endMs, beforeMs - 1) };
  return { ...wireRange(range), wholeEndMs: true };
}

/** Returns the fields of a leaf's request that say which times it reads, and how they count. */
export function leafTimes(
  { proration, ...plain }: QueryScope,
  leaf: QueryLeaf<PlannedBlock>,
): ReturnType<typeof leafRange> & { proration?: Proration & Record<"readStartMs" | "readEndMs", bigint> } {
  if (!proration) return leafRange(plain, leaf);
  const { startTimeMs: readStartMs, endTimeMs: readEndMs } = leafRange({ ...plain, proration }, leaf);
  return { ...leafRange(plain, leaf), proration: { ...proration, readStartMs, readEndMs } };
}

export function wireRange({ startMs, endMs }: QueryRange): { startTimeMs: bigint; endTimeMs: bigint } {
  return { startTimeMs: BigInt(startMs), endTimeMs: BigInt(endMs) };
}
