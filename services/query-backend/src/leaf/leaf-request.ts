import type { LineSums, PairRules, ProfileSample } from "@hearth/analysis";
import type { LabeledUsage, LabelTally, Recording, TimeGrid } from "@hearth/analysis/usage";
import type { BlockMeta, TimeSpan } from "@hearth/block";
import type { CompiledDeletion } from "@hearth/block/deletions";
import type { LabelMatcher } from "@hearth/labels";
import type { EncodedSketch, Pins } from "@hearth/tree";

/**
 * A request to execute one leaf of a query plan. The request may contain several queries, which all
 * run over the same rows.
 */
export interface LeafRequest {
  /**
   * The tenants being queried. The request is rejected if it includes a dataset that belongs to any
   * other tenant.
   */
  readonly tenants: readonly string[];
  /**
   * The time range to query, in Unix milliseconds, with both ends inclusive. Rows have nanosecond
   * timestamps, so an integer `endMs` covers only the very start of the final millisecond. To
   * include that whole millisecond, give `endMs` a fractional part.
   */
  readonly startMs: number;
  readonly endMs: number;
  /** The label matchers. A series is selected only if it satisfies all of them. */
  readonly matchers: readonly LabelMatcher[];
  readonly queries: readonly LeafQuery[];
  readonly blocks: readonly BlockMeta[];
  /**
   * The deletions that apply to each block, keyed by the block's index in `blocks`. Queries skip
   * any row that a deletion covers.
   */
  readonly deletions: ReadonlyMap<number, readonly CompiledDeletion[]>;
  /**
   * Which kinds of unreadable data the leaf may skip. If any other data cannot be read, the leaf
   * fails.
   */
  readonly omit: "nothing" | "damaged" | "damaged-or-missing";
  readonly downsampling?: Downsampling | undefined;
  readonly weighting?: Weighting | undefined;
}

/** See `Weighting` in `query.proto`. */
export interface Weighting extends TimeSpan {
  readonly gaugeUnitMs: number;
  readonly nowMs?: number | undefined;
  readonly includesEnd?: boolean;
}

/** See `Downsampling` in `query.proto`. */
export interface Downsampling {
  readonly maxQuantum: number;
  readonly minutes: boolean;
  readonly hours: boolean;
  readonly rolledUp?: readonly (TimeSpan & { readonly tenant?: string })[];
}

/** See `SurveyReport` in `query.proto`. */
export interface Survey {
  firstMs: number;
  lastMs: number;
  services: string[];
  exactCostMs: number;
  costsMs: number[];
  finestQuantum: number;
}

/** A dataset that is missing from the reports because it could not be read. */
export interface Omission {
  /** Position of the block in the request. */
  readonly block: number;
  /** Position of the dataset in the block. */
  readonly dataset: number;
  /** True if the object does not exist, false if its content is damaged. */
  readonly isMissing: boolean;
  readonly reason: string;
}

export type LeafQuery =
  | { readonly type: "labelNames" }
  | { readonly type: "survey" }
  | { readonly type: "labelValues"; readonly name: string }
  | { readonly type: "series"; readonly labelNames: readonly string[] }
  | TimeSeriesQuery
  | HeatmapQuery
  | TreeQuery
  | UsageQuery
  | ProfilesQuery
  | PprofQuery
  | CellsQuery
  | LinesQuery;

export interface TimeSeriesQuery {
  readonly type: "timeSeries";
  /**
   * The origin to which the time buckets are aligned. Bucket `k` ends at `originMs + k · stepMs`,
   * inclusive.
   */
  readonly originMs: number;
  readonly stepMs: number;
  readonly groupBy: readonly string[];
  readonly callSite: readonly string[];
  readonly frameFilter?: FrameFilter | undefined;
  readonly exemplars: ObservationKind | false;
  /**
   * The maximum number of series to report, or 0 for no limit. The series with the largest sums are
   * kept, and labels break ties.
   */
  readonly maxSeries: number;
  /** Saves the work of counting profiles, which only averages need. All counts are then 0. */
  readonly sumsOnly?: boolean;
  /** Replaces `callSite` and `frameFilter`. Profiles without selected samples then count as 0. */
  readonly selector?: SampleSelector;
  /** The functions that get sums of their own. See {@link TimeSeries.functionSums}. */
  readonly functions?: readonly string[];
  /** With these, a stack counts only toward the function of its call pair. */
  readonly rules?: PairRules | undefined;
}

export interface ProfilesQuery {
  readonly type: "profiles";
  readonly selector: SampleSelector;
  readonly maxProfiles: number;
}

/** See `ProfilesReport` in `query.proto`. */
export interface ProfilesReport {
  readonly profiles: readonly FoundProfile[];
  readonly profileCount: number;
}

export interface FoundProfile {
  readonly profileId: Uint8Array;
  readonly timeMs: number;
  readonly value: number;
  readonly labels: LabelSet;
  readonly summedCount: number;
}

export type ObservationKind = "profile" | "span";

/** See `HeatmapQuery` in `query.proto`. */
export interface HeatmapQuery extends Pick<TimeSeriesQuery, "originMs" | "stepMs" | "groupBy"> {
  readonly type: "heatmap";
  readonly kind: ObservationKind;
  readonly exemplars: boolean;
  readonly lowerBounds: readonly number[];
}

/** See `TreeQuery` in `query.proto`. */
export interface TreeQuery {
  readonly type: "tree";
  readonly selector: SampleSelector;
  readonly view?: "names" | "named" | "frames" | "functions" | "callees" | "callers" | "none";
  readonly path?: readonly string[];
  readonly maxNodes?: number;
  readonly reportNodes?: number;
  readonly pins?: Pins | undefined;
  readonly byService?: boolean;
  readonly totals?: TotalsQuery | undefined;
}

export interface TotalsQuery {
  readonly rules: ReadonlyMap<string, PairRules>;
  readonly prefixes: readonly string[];
  readonly search: string;
}

export interface UsageQuery {
  readonly type: "usage";
  readonly grid: TimeGrid;
  readonly groupBy: readonly string[];
  /** The ID of the profile type whose label values are tallied, or an empty string for none. */
  readonly talliedType: string;
  readonly byInstance?: boolean;
  /** If set, only the selected samples are measured, in the profiles that have any. */
  readonly selector?: SampleSelector;
  /** If set, the report has nothing but `recordings`. */
  readonly asRecordings?: boolean;
}

export interface UsageReport {
  readonly recordings?: Recording[];
  readonly groups: readonly LabeledUsage[];
  readonly tallies: readonly LabelTally[];
  readonly valueCount: number;
}

/** See `PprofQuery` in `query.proto`. */
export interface PprofQuery {
  readonly type: "pprof";
  readonly selector: SampleSelector;
  readonly maxStacks?: number;
  readonly shortening?:
    | { readonly case: "withinTree"; readonly value: Uint8Array }
    | { readonly case: "lastLocations"; readonly value: number }
    | { readonly case: "binaries" | undefined };
}

/** See `LinesQuery` in `query.proto`. */
export interface LinesQuery {
  readonly type: "lines";
  readonly selector: SampleSelector;
  readonly groupBy: readonly string[];
  readonly functionName: string;
}

/** See `CellsQuery` in `query.proto`. */
export interface CellsQuery {
  readonly type: "cells";
  readonly selector: SampleSelector;
  readonly sample?: ProfileSample | undefined;
  readonly optionalGroupBy: readonly string[];
  readonly maxOptionalValues: number;
  readonly bySlot: boolean;
  readonly stepMs: number;
  readonly maxCells: number;
  readonly maxSums: number;
}

/** See `CellsReport` in `query.proto`. */
export interface CellsReport {
  readonly columns: Uint8Array;
  readonly optionalValues: LabelSet;
  readonly cellCount: number;
  readonly sumCount: number;
}

/**
 * Filters that restrict a query to a subset of the samples. A filter with an empty list matches
 * every sample.
 */
export interface SampleSelector {
  /** The span IDs to match. Each ID is 8 bytes long. */
  readonly spanIds: readonly Uint8Array[];
  /** The trace IDs to match. Each ID is 16 bytes long. */
  readonly traceIds: readonly Uint8Array[];
  /** The profile IDs to match. Each ID is 16 bytes long. */
  readonly profileIds: readonly Uint8Array[];
  /**
   * A stack prefix, given as function names starting from the root. Only stacks that begin with
   * this prefix match.
   */
  readonly callSite: readonly string[];
  /** A stack matches if it contains all of `withFunctions` and none of `withoutFunctions`. */
  readonly withFunctions: readonly string[];
  readonly withoutFunctions: readonly string[];
  /** Whether an ID also matches all samples of a series that has the ID as a label. */
  readonly idsInLabels?: boolean;
  readonly frameFilter?: FrameFilter | undefined;
}

/** See `StackFrameFilter` in `types.proto`. At least one list has an entry. */
export interface FrameFilter {
  readonly includeFunctionNames: readonly string[];
  readonly excludeFunctionNames: readonly string[];
  readonly includeFunctionNameRegexes: readonly string[];
  readonly excludeFunctionNameRegexes: readonly string[];
}

export type LeafReport =
  /**
   * The distinct label names. `byBlock` records which names occur in which block: each block is
   * encoded as a count, followed by that many indexes into `names`.
   */
  | { readonly type: "labelNames"; readonly names: readonly string[]; readonly byBlock: readonly number[] }
  | { readonly type: "labelValues"; readonly values: readonly string[]; readonly byBlock: readonly number[] }
  | { readonly type: "series"; readonly labelSets: readonly LabelSet[] }
  /** The series may be built one at a time, while they are encoded. */
  | { readonly type: "timeSeries"; readonly series: Iterable<TimeSeries> }
  | { readonly type: "valueRange"; readonly min: number; readonly max: number }
  /** See `TreeReport` in `query.proto`. */
  | ({ readonly type: "tree"; readonly totals: Uint8Array } & EncodedSketch)
  | { readonly type: "usage"; readonly usage: UsageReport }
  | { readonly type: "survey"; readonly survey: Survey }
  | ({ readonly type: "profiles" } & ProfilesReport)
  | { readonly type: "cells"; readonly cells: CellsReport }
  | { readonly type: "lines"; readonly groups: readonly LineSums[] }
  /** See `PprofReport` in `query.proto`. */
  | { readonly type: "pprof"; readonly columns: Uint8Array; readonly exceededStacks: number };

export type LabelSet = readonly { readonly name: string; readonly value: string }[];

export interface TimeSeries {
  /** The labels that identify this series, in the same order as the query's `groupBy`. */
  readonly labels: LabelSet;
  /**
   * The points of the series, stored as three parallel arrays and sorted by time bucket. Time
   * bucket `buckets[i]` has `counts[i]` profiles, whose values add up to `sums[i]`.
   */
  readonly buckets: readonly number[];
  readonly sums: readonly number[];
  readonly counts: readonly number[];
  readonly exemplars: readonly Exemplar[];
  /** For each point in turn, the sum of the stacks that contain each of the query's functions. */
  readonly functionSums?: readonly number[];
  /** Only weighted gauges have these. See `TimeSeries` in `query.proto`. */
  readonly presentMs?: readonly number[];
}

export interface Exemplar {
  readonly bucket: number;
  readonly timeMs: number;
  /** An exemplar has either a profile ID, or a span ID and possibly a trace ID. */
  readonly profileId?: Uint8Array;
  readonly spanId?: Uint8Array;
  readonly traceId?: Uint8Array;
  readonly value: number;
  /** The profile's labels, excluding the labels that the query groups by. */
  readonly labels: LabelSet;
}

/** See `Usage` in `query.proto`. */
export interface LeafUsage {
  fetchedBytes: number;
  profileCount: number;
  sampleCount: number;
  total: number;
  quantum: number;
  readonly datasets: Record<string, number>;
  readonly shown?: ShownSum[];
}

/** See `ShownSum` in `query.proto`. */
export interface ShownSum {
  readonly total: number;
  readonly key?: number;
  readonly firstBucket?: number;
  readonly lastBucket?: number;
  readonly rowCount?: number;
}
