/*
 * The queries that the query frontend reads for an analysis, and the decoders of the backends'
 * reports. The frontend shares them with the findings service. Code that merge threads load imports
 * `@hearth/analysis/selections` instead, which leaves out the rest of this library.
 */
export { type ComparisonInputs, type ComparisonQuery } from "./comparison-query.ts";
export { decodeAggregates, decodeSides, type EncodedAggregates } from "./decode-aggregates.ts";
export { decodeRecordings, decodeUsage, type UsageReports } from "./decode-usage.ts";
export {
  analyzeFunctions,
  applicationIn,
  decodeReduced,
  functionBuffers,
  type FunctionData,
  largestFunctions,
  type Overview,
  overviewOf,
  type ReducedFunctions,
  totalsByService,
} from "./function-data.ts";
export {
  defaultSelector,
  HAS_STACK_TRACES,
  type Matcher,
  PROFILE_TYPE_LABEL,
  type Proration,
  type QueryRange,
  type RequestedSelection,
  type RequestedTimes,
  type SampleSelection,
  type SampleSelector,
  selectsIds,
  selectsSpans,
  SERVICE_NAME_LABEL,
} from "./selections.ts";
export { gridOver, oneStep, type RateDuration, TOTALS_DIVISOR_MS, type UsageQuery } from "./usage-query.ts";
