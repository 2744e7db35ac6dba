import type { TimeGrid } from "../usage/index.ts";
import type { Matcher, Proration, QueryRange, SampleSelector } from "./selections.ts";

/** Asks for the usage, which is the totals of profiles over time. */
export interface UsageQuery {
  /** Undefined if there is nothing to read. */
  readonly range: QueryRange | undefined;
  readonly matchers: readonly Matcher[];
  /** If unset, profiles count whole, by their timestamp. */
  readonly proration?: Proration | undefined;
  /** Whether a sum of an interval is read if only a part of that interval is in the range. */
  readonly wholeSums?: boolean;
  /** The time steps. The default steps are short enough to reveal periods without profiles. */
  readonly grid?: TimeGrid;
  readonly groupBy?: readonly string[];
  /** The profile type whose totals are also reported for each label value. */
  readonly talliedType?: string;
  /** Whether to group by instance. See `UsageQuery` in `query.proto`. */
  readonly byInstance?: boolean;
  /** Whether to count the stored sample values, which rules out reading summed rows. */
  readonly countsValues?: boolean;
  /** If set, only the selected samples are measured, in the profiles that have any. */
  readonly selector?: Partial<SampleSelector> | undefined;
  /**
   * Whether to leave out idle threads, from the types that measure waiting. Rows and their sums
   * store their idle part, so this reads no samples. A profile still counts if all of it is idle.
   */
  readonly withoutIdle?: boolean;
  /**
   * Whether only the groups with one of the `ENDPOINT_LABELS` matter. Most data without endpoints,
   * or with far too many, is then skipped by its metadata, so the other groups are incomplete.
   */
  readonly onlyEndpoints?: boolean;
}

/** Levels are per second, so with this divisor, a level equals its total. */
export const TOTALS_DIVISOR_MS = 1000;

/** The start and the length of the time that rates are divided by. */
export type RateDuration = Record<"ratesFromMs" | "divisorMs", number>;

const DEFAULT_STEP_COUNT = 720;

/** Returns a grid with a single step, for callers that need only totals, times and intervals. */
export function oneStep(range: QueryRange | undefined): TimeGrid {
  return gridOver(range, 1);
}

export function gridOver(
  { startMs, endMs }: QueryRange = { startMs: 0, endMs: 0 },
  stepCount = DEFAULT_STEP_COUNT,
): TimeGrid {
  return { startMs, stepMs: (endMs + 1 - startMs) / stepCount, stepCount };
}
