import type { BlockMeta } from "@hearth/block";
import type { CompiledDeletion } from "@hearth/deletions";
import type { LabelMatcher } from "@hearth/series-index";

/** The queries of one leaf of a plan. All of them use the same rows. */
export interface LeafRequest {
  /** Tenants that own the datasets in the request. A dataset of any other tenant is refused. */
  readonly tenants: readonly string[];
  /**
   * Unix milliseconds; both ends are inclusive. If `endMs` has a fraction, all rows of its
   * millisecond are included.
   */
  readonly startMs: number;
  readonly endMs: number;
  /** Series must satisfy all matchers. */
  readonly matchers: readonly LabelMatcher[];
  readonly queries: readonly LeafQuery[];
  readonly blocks: readonly BlockMeta[];
  /** Deletions by position of the block. Rows covered by them are ignored. */
  readonly deletions: ReadonlyMap<number, readonly CompiledDeletion[]>;
  /** Which unreadable data may be omitted. Any other unreadable data fails the leaf. */
  readonly omit: "nothing" | "damaged" | "damaged-or-missing";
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
  | { readonly type: "labelValues"; readonly name: string }
  | { readonly type: "series"; readonly labelNames: readonly string[] }
  | TimeSeriesQuery
  | TreeQuery
  | PprofQuery;

export interface TimeSeriesQuery {
  readonly type: "timeSeries";
  /** Bucket `k` ends at `originMs + k · stepMs`, inclusive. */
  readonly originMs: number;
  readonly stepMs: number;
  readonly groupBy: readonly string[];
  readonly callSite: readonly string[];
  readonly exemplars: boolean;
  /** Reports only this many series, those with the largest sums. 0 reports all. */
  readonly maxSeries: number;
}

export interface TreeQuery {
  readonly type: "tree";
  readonly selector: SampleSelector;
}

export interface PprofQuery {
  readonly type: "pprof";
  readonly selector: SampleSelector;
}

/** Narrows a query to some samples. An empty list selects everything. */
export interface SampleSelector {
  /** 8 bytes each. */
  readonly spanIds: readonly Uint8Array[];
  /** 16 bytes each. */
  readonly traceIds: readonly Uint8Array[];
  /** 16 bytes each. */
  readonly profileIds: readonly Uint8Array[];
  /** Function names, root first, with which a stack must start. */
  readonly callSite: readonly string[];
}

export type LeafReport =
  /** `byBlock` holds, for each block, the number of its names and then their indexes. */
  | { readonly type: "labelNames"; readonly names: readonly string[]; readonly byBlock: readonly number[] }
  | { readonly type: "labelValues"; readonly values: readonly string[]; readonly byBlock: readonly number[] }
  | { readonly type: "series"; readonly labelSets: readonly LabelSet[] }
  | { readonly type: "timeSeries"; readonly series: readonly TimeSeries[] }
  /** A tree encoded by `@hearth/tree`. */
  | { readonly type: "tree"; readonly tree: Uint8Array }
  /** Profile columns with one row, encoded by `@hearth/profile`; empty if no series matched. */
  | { readonly type: "pprof"; readonly columns: Uint8Array };

export type LabelSet = readonly { readonly name: string; readonly value: string }[];

export interface TimeSeries {
  /** In the order of `groupBy`. */
  readonly labels: LabelSet;
  /**
   * `buckets`, `sums` and `counts` are parallel arrays, sorted by bucket. Bucket `buckets[i]` has
   * `counts[i]` profiles, whose values add up to `sums[i]`.
   */
  readonly buckets: readonly number[];
  readonly sums: readonly number[];
  readonly counts: readonly number[];
  readonly exemplars: readonly Exemplar[];
}

export interface Exemplar {
  readonly bucket: number;
  readonly timeMs: number;
  /** 16 bytes. */
  readonly profileId: Uint8Array;
  readonly value: number;
  /** Labels of the series that are not in `groupBy`. */
  readonly labels: LabelSet;
}

/** Resources used by a leaf. */
export interface LeafUsage {
  readonly fetchedBytes: number;
  readonly profileCount: number;
  readonly sampleCount: number;
}
