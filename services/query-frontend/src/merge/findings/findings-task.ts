import type { TimeGrid } from "@hearth/analysis/usage";
import type { Acceptance, ChangeOptions, DueCheck, Scan, SidesQuestion, Subject } from "@hearth/findings";
import type { Encoding } from "@hearth/runtime";
import type { FindingEntry } from "@hearth/tenant-store";

import type { Matcher } from "../../request/selectors.ts";
import type { EncodedCells } from "../cells/decode-cells.ts";
import type { ComparisonInputs } from "../cells/decode-comparison.ts";
import type { UsageReports } from "../usage/decode-usage.ts";

/** A stored check or regression of a service, as JSON. */
export interface KnownRecord {
  readonly serviceName: string;
  readonly profileTypeId: string;
  readonly json: string;
}

/** A stored regression, with the releases of its service whose cost users have accepted. */
export interface KnownRegression extends KnownRecord {
  readonly acceptances: readonly Acceptance[];
}

/** The part of a stored entry that the analysis thread writes and reads. */
export type EncodedRecord = Omit<FindingEntry, "lastDeletion" | "createdMs" | "ownCode">;

/** Plans the regression checks of all services, and reports the results that are known. */
export interface ReviewTask {
  readonly usage: UsageReports;
  /** The totals over time of exactly the requested range, by service and profile type. */
  readonly shown?: UsageReports & { readonly divisorMs: number };
  /** See `SourcePreference.replaced`. */
  readonly replaced?: ReadonlyMap<string, string>;
  readonly options: Omit<ChangeOptions, "grid">;
  /** An outdated record is a regression whose frames would now have other names. */
  readonly known: readonly (KnownRecord & { readonly isOutdated: boolean })[];
  readonly acceptances: readonly Acceptance[];
  /** Identifies the current setting that tells the application's own code from libraries. */
  readonly ownCode: string;
  /** The encoding of the `ListChanges` response. Without it, the regressions are returned. */
  readonly format: Encoding | undefined;
}

export interface Review {
  readonly response: Uint8Array<ArrayBuffer>;
  /** The most urgent of the checks that are due, and the number of all of them. */
  readonly due: readonly DueCheck[];
  readonly dueCount: number;
  readonly serviceCount: number;
  /** The time of the latest release of any reported service, or 0. */
  readonly latestReleaseMs: number;
  /** Whether any reported service has a regression that still lasts. */
  readonly hasRegression: boolean;
  readonly regressions: readonly (Subject & { readonly records: readonly EncodedRecord[] })[];
}

/** A planned comparison, and the usage of each side by instance. */
export interface SidesTask {
  readonly question: SidesQuestion;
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
  readonly cells: EncodedCells;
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
