import type { AnalysisOptions, Application } from "../index.ts";
import type { EncodedAggregates } from "./decode-aggregates.ts";
import type { UsageReports } from "./decode-usage.ts";
import type { ReducedFunctions } from "./function-data.ts";
import type { SampleSelection } from "./selections.ts";

export interface ComparisonQuery {
  readonly profileTypeId: string;
  /** The matchers of each side must select the profile type. */
  readonly a: SampleSelection;
  readonly b: SampleSelection;
  /** Asks for lists and graphs. A caller that needs only the `Finding` leaves it out. */
  readonly options?: AnalysisOptions;
}

/** One compared selection: its aggregates and totals over time. */
interface AggregatesAndUsage {
  readonly aggregates: EncodedAggregates;
  readonly usage: UsageReports;
  /** The same usage in one step, grouped by the labels that describe a build. */
  readonly builds: UsageReports;
  /**
   * If the aggregates cover only a random choice of the selected profiles, the total of all
   * selected samples (after any sample filter), to which they are scaled.
   */
  readonly sampledTotal: number | undefined;
  /**
   * If the aggregates are estimated from some samples of each profile, the largest value that one
   * such sample stands for.
   */
  readonly samplingInterval?: number;
}

export interface ComparisonInputs {
  readonly profileTypeId: string;
  /** The length of the time buckets that was asked for. The aggregates may have longer ones. */
  readonly stepMs: number;
  /** The sums of all profiles, if a side is large and the caller needs them. */
  readonly whole: ReducedFunctions | undefined;
  /** The application of the service, if both sides select the same one. */
  readonly application?: Application | undefined;
  /** The time that each side's rates are divided by. By default, it is the profiled time. */
  readonly divisorsMs?: readonly (number | undefined)[];
  /** Whether these divisors make each level equal to its total, as for a span or trace. */
  readonly levelsAreTotals?: boolean;
  readonly a: AggregatesAndUsage;
  readonly b: AggregatesAndUsage;
}
