import type { TimeGrid } from "@hearth/analysis/usage";
import type { ChangeOptions, Scan, SidesRequest } from "@hearth/findings";
import type { KnownResults } from "@hearth/findings/service-contract";
import type { Encoding } from "@hearth/runtime";

import type { Matcher } from "../../request/selectors.ts";
import type { EncodedAggregates } from "../aggregates/decode-aggregates.ts";
import type { ComparisonInputs } from "../aggregates/decode-comparison.ts";
import type { UsageReports } from "../usage/decode-usage.ts";

/** Plans the regression checks of all services, and reports the results that are known. */
export interface DetectionTask extends KnownResults {
  readonly usage: UsageReports;
  /** The totals over time of exactly the requested range, by service and profile type. */
  readonly displayed?: UsageReports & { readonly divisorMs: number };
  /** See `SourcePreference.replaced`. */
  readonly replaced?: ReadonlyMap<string, string>;
  readonly options: Omit<ChangeOptions, "grid">;
  /** The encoding of the `ListChanges` response. Without it, the regressions are returned. */
  readonly format: Encoding | undefined;
}

/** A planned comparison, and the usage of each side by instance. */
export interface SidesTask {
  readonly request: SidesRequest;
  readonly a: UsageReports;
  readonly b: UsageReports;
}

export interface MeasureTask {
  readonly inputs: ComparisonInputs;
  readonly prefixes: readonly string[];
  /** The version that the finding's summary names. */
  readonly version: string | undefined;
}

export interface ScanTask {
  readonly scan: Scan;
  readonly aggregates: EncodedAggregates;
  readonly profileTypeId: string;
  readonly prefixes: readonly string[];
}

export interface OutliersTask {
  /** Encoded `TimeSeriesReport` messages, with a series for each instance and profile type. */
  readonly reports: readonly Uint8Array[];
  readonly grid: TimeGrid;
  /** The start of the requested range. The grid may start before or after it. */
  readonly fromMs: number;
  /** Only instances with these label values are reported. */
  readonly picked: readonly Matcher[];
}
